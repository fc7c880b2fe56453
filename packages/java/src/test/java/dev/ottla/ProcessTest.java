package dev.ottla;

import static org.junit.jupiter.api.Assertions.*;

import java.io.IOException;
import java.net.*;
import java.nio.file.Path;
import java.util.List;
import java.util.logging.Level;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.condition.*;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProcessTest {
    static void assertSays(Class<? extends Throwable> type, Executable action, String... parts) {
        String message = assertThrows(type, action).getMessage();
        for (String part : parts) assertTrue(message.contains(part), message);
    }

    /** The JVM that the next test kills. */
    public static void main(String[] arguments) throws IOException {
        System.out.println(Ottla.builder().start().env().get("OTTLA_URL"));
        System.in.read();
    }

    @Test
    void aBrokerEndsWhenItsJvmIsKilled() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder = new ProcessBuilder(
                java, "-cp", System.getProperty("java.class.path"), getClass().getName());
        // The broker would not start with it.
        builder.environment().put("NODE_OPTIONS", "--require=missing");
        var jvm = builder.start();
        try {
            var url = URI.create(jvm.inputReader().readLine());
            try (var socket = new Socket(url.getHost(), url.getPort())) {
                jvm.destroyForcibly();
                socket.getInputStream().readAllBytes();
            } catch (SocketException reset) {
                assertTrue(reset.getMessage().contains("reset"), reset.toString());
            }
            assertThrows(ConnectException.class, () -> {
                while (!Thread.interrupted()) new Socket(url.getHost(), url.getPort()).close();
            });
        } finally {
            jvm.destroyForcibly();
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void anUnsafeCacheIsNotReportedAsAMissingNodeJs(@TempDir Path cache) throws Exception {
        assertTrue(cache.toFile().setWritable(true, false));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder = new ProcessBuilder(
                java,
                "-Dottla.cache=" + cache,
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName());
        builder.environment().clear();
        var jvm = builder.redirectErrorStream(true).start();
        jvm.getOutputStream().close();
        String output = new String(jvm.getInputStream().readAllBytes());
        assertTrue(output.contains("ottla cannot start. There is no usable cache directory."), output);
    }

    @Test
    void aFailedStartShowsTheMessageOfTheBroker() {
        assertSays(
                IllegalStateException.class,
                Ottla.builder().setting("num.partitions", "many")::start,
                "exited with code",
                "num.partitions",
                "many");
    }

    @Test
    void aDeadBrokerIsNamedWithItsExitCodeAndItsLog() {
        try (var kafka = Ottla.builder().logLevel("info").start()) {
            kafka.process().process.toHandle().destroyForcibly();
            kafka.process().process.onExit().join();
            assertSays(IllegalStateException.class, kafka::reset, "exited with code", "Its log ends with");
        }
    }

    @Test
    void theBrokerLogsMoreThanWarningsOnlyIfItsLoggerHasTheLevelDebug() {
        try (var log = new CapturedLog()) {
            Ottla.builder().start().close();
            assertTrue(log.lines.stream().noneMatch(line -> line.startsWith("INFO ")), log.lines.toString());
            log.logger.setLevel(Level.FINE);
            Ottla.builder().start().close();
            assertTrue(log.lines.stream().anyMatch(line -> line.startsWith("INFO ")), log.lines.toString());
        }
    }

    @Test
    void theLogContinuesAfterTheLoggerHasThrown() {
        try (var log = new CapturedLog()) {
            log.logger.setLevel(Level.FINE);
            log.logger.setFilter(record -> {
                if (!record.getLevel().equals(Level.INFO)) return false;
                log.lines.add(record.getMessage());
                if (log.lines.size() == 1) throw new IllegalStateException("a broken logger");
                return false;
            });
            Ottla.builder().start().close();
            assertTrue(log.lines.size() > 1, log.lines.toString());
        }
    }

    @Test
    void aLogLineKeepsItsLevelAndItsFieldsAndOtherOutputIsAWarning() {
        try (var log = new CapturedLog()) {
            Log.forward("{\"level\":\"error\",\"time\":\"now\",\"topic\":\"a\",\"event\":\"it failed\"}");
            Log.forward("{\"level\":\"err");
            assertEquals(List.of("SEVERE it failed {\"topic\":\"a\"}", "WARNING {\"level\":\"err"), log.lines);
        }
    }

    @Test
    void closeEndsOnlyABrokerThatItHasStarted() {
        var kafka = Ottla.builder().start();
        String url = kafka.env().get("OTTLA_URL");
        try (kafka) {
            assertSays(IllegalArgumentException.class, () -> Ottla.connect(url, "wrong"), "rejected the token");
            try (var connected = Ottla.connect(url, kafka.env().get("OTTLA_TOKEN"))) {
                connected.createTopics("orders");
            }
            assertEquals(List.of(), kafka.messages("orders"));
        }
        assertEquals(0, kafka.process().process.exitValue());
        assertSays(IllegalStateException.class, kafka::reset, "has been closed");
    }
}
