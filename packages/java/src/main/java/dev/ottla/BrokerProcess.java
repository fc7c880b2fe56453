package dev.ottla;

import static java.lang.System.Logger.Level.DEBUG;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.gson.JsonParser;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/**
 * {@code ottla start --test} as a child process. It exits when its standard input is closed, which the system does even
 * if this JVM is killed. So it needs no shutdown hook, and is still there for the hooks that stop its clients.
 */
final class BrokerProcess {
    /** Build tools capture System.err, and Gradle does not show it by default. They do show this stream. */
    static final PrintStream UNCAPTURED_ERR = new PrintStream(new FileOutputStream(FileDescriptor.err), true);

    private static final int KEPT_LINES = 100;
    private static List<String> command;

    final Process process;
    private final ConcurrentLinkedDeque<String> log = new ConcurrentLinkedDeque<>();
    /** Null if the output ends without that line. */
    private final CompletableFuture<String> readyLine = new CompletableFuture<>();

    private final CompletableFuture<Void> endOfOutput = new CompletableFuture<>();
    private volatile boolean isStopped;

    private BrokerProcess(List<String> flags, Map<String, Object> options) throws IOException {
        var arguments = new ArrayList<>(command());
        arguments.addAll(flags);
        Map<String, Object> defaults = Log.LOGGER.isLoggable(DEBUG) ? Map.of("logLevel", "debug") : Map.of();
        var variables = Map.of("OTTLA_OPTIONS", toAsciiJson(options), "OTTLA_DEFAULT_OPTIONS", toAsciiJson(defaults));
        process = NodeJs.launch(arguments, variables);
        var reader = new Thread(this::readOutput, "ottla-" + process.pid());
        reader.setDaemon(true);
        reader.start();
    }

    /** Java encodes variables with the charset of the locale, which is often ASCII in CI. */
    private static String toAsciiJson(Map<String, Object> options) {
        var json = new StringBuilder();
        for (char character : Json.tree(options).toString().toCharArray()) {
            if (character < 128) json.append(character);
            else json.append(String.format("\\u%04x", (int) character));
        }
        return json.toString();
    }

    static Ottla start(List<String> flags, Map<String, Object> options) {
        try {
            var broker = new BrokerProcess(flags, options);
            // This prepares Gson while Node.js starts.
            Json.RESULTS.getAdapter(Results.Info.class);
            String line = broker.awaitReadyLine();
            if (line == null) {
                String state = broker.describe();
                broker.stop();
                throw new IllegalStateException("ottla did not become ready. " + state);
            }
            var ready = JsonParser.parseString(line).getAsJsonObject();
            if (!ready.get("ready").getAsBoolean()) {
                broker.stop();
                throw new IllegalStateException(
                        "ottla cannot start. " + ready.get("error").getAsString());
            }
            var control = new Control(
                    ready.get("controlUrl").getAsString(),
                    ready.get("controlToken").getAsString(),
                    broker,
                    ready);
            return new Ottla(control, null);
        } catch (IOException error) {
            throw new IllegalStateException("ottla cannot start. " + error.getMessage(), error);
        }
    }

    /** Returns null if the broker exits or hangs instead. */
    private String awaitReadyLine() throws IOException {
        try {
            return readyLine.completeOnTimeout(null, 120, SECONDS).get();
        } catch (ExecutionException | InterruptedException error) {
            // The future never fails, so this is an interrupt.
            process.destroy();
            Thread.currentThread().interrupt();
            throw new IOException("The thread that starts the broker was interrupted.", error);
        }
    }

    private static synchronized List<String> command() throws IOException {
        if (command == null) {
            var cache = new Cache(BrokerProcess::setting);
            // Verifying the files takes about as long as finding Node.js, so both run at once.
            var node = new FutureTask<>(() -> new NodeJs(BrokerProcess::setting, cache).find());
            new Thread(node, "ottla-node").start();
            // An unusable cache also fails the download of Node.js, so its error comes first.
            var files = cache.ottla();
            try {
                command = List.of(node.get(), files.resolve("dist/ottla.js").toString(), "start", "--test");
            } catch (ExecutionException error) {
                throw new IOException(error.getCause().getMessage(), error.getCause());
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
                throw new IOException("The thread that starts the broker was interrupted.", error);
            }
        }
        return command;
    }

    /**
     * The system property with this name, or else its environment variable: OTTLA_NODE for ottla.node. Empty means
     * null.
     */
    static String setting(String name) {
        String variable = name.toUpperCase(Locale.ROOT).replace('.', '_');
        return Stream.of(System.getProperty(name), System.getenv(name), System.getenv(variable))
                .filter(value -> value != null && !value.isEmpty())
                .findFirst()
                .orElse(null);
    }

    private void readOutput() {
        try (var lines = process.inputReader(UTF_8)) {
            for (String line; (line = lines.readLine()) != null; ) {
                if (line.startsWith("{\"ready\":") && readyLine.complete(line)) continue;
                log.add(line);
                if (log.size() > KEPT_LINES) log.remove();
                // Such a line is advice for the author of the tests, even if they pass.
                if (line.startsWith("ottla: ")) UNCAPTURED_ERR.println(line);
                else forward(line);
            }
        } catch (IOException error) {
            log.add("The rest of the log cannot be read: " + error);
        } finally {
            readyLine.complete(null);
            endOfOutput.complete(null);
        }
    }

    /** An exception from the user's logging framework must not end the thread that reads the broker's output. */
    private static void forward(String line) {
        try {
            Log.forward(line);
        } catch (RuntimeException error) {
            UNCAPTURED_ERR.println("ottla: The logger dev.ottla threw " + error + " for this line: " + line);
        }
    }

    /** For error messages. Waits briefly for the exit code and the log of an exiting process. */
    String describe() {
        if (isStopped) return "The broker has been closed.";
        CompletableFuture.allOf(process.onExit(), endOfOutput)
                .completeOnTimeout(null, 2, SECONDS)
                .join();
        String state =
                process.isAlive() ? "Its process is running." : "It exited with code " + process.exitValue() + ".";
        return state + (log.isEmpty() ? " Its log is empty." : " Its log ends with:\n" + String.join("\n", log));
    }

    void stop() {
        isStopped = true;
        try {
            process.getOutputStream().close();
            // The broker's last lines must be printed before the JVM exits.
            CompletableFuture.allOf(process.onExit(), endOfOutput)
                    .completeOnTimeout(null, 10, SECONDS)
                    .join();
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        } finally {
            if (process.isAlive()) process.destroyForcibly().onExit().join();
        }
    }
}
