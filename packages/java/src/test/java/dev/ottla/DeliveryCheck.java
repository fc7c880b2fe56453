package dev.ottla;

import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.spring.EmbeddedOttla;
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Checks a real service, and gives it each record twice. It is slow, so only `mvn test -Dtest=DeliveryCheck` runs it. */
class DeliveryCheck {
    private static final String NOTHING = "(?s).*ottla: delivered no record twice. Check that a consumer group reads.*";
    private static final Guarantee GUARANTEE = Guarantee.atLeastOnce("billing").outputs("invoices");

    /** Passes orders on to invoices at least once. */
    private static final class Billing implements AutoCloseable {
        private final Future<?> running;
        private volatile boolean isOver;

        Billing(Ottla kafka) {
            kafka.createTopics("orders", "invoices");
            Map<String, Object> settings = Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "billing",
                    "enable.auto.commit", false, "heartbeat.interval.ms", 100);
            running = CompletableFuture.runAsync(() -> run(settings), task -> new Thread(task).start());
            kafka.waitForGroup("billing");
        }

        private void run(Map<String, Object> settings) {
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                consumer.subscribe(List.of("orders"));
                while (!isOver) {
                    for (var order : consumer.poll(Duration.ofMillis(50))) {
                        var isWritten = new CompletableFuture<Boolean>();
                        producer.send(new ProducerRecord<>("invoices", order.value()), (place, error) -> isWritten.complete(error == null));
                        if (!isWritten.join()) return;
                        consumer.commitSync();
                    }
                }
            }
        }

        @Override
        public void close() throws Exception {
            isOver = true;
            running.get();
        }
    }

    private static int invoicesForOneOrder(Ottla kafka) throws Exception {
        try (var billing = new Billing(kafka)) {
            kafka.produce("orders", NewMessage.of("tea"));
            kafka.waitForIdle("billing");
            return kafka.messages("invoices").size();
        }
    }

    private final PrintStream systemErr = System.err;
    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

    @BeforeEach
    void readSystemErr() {
        System.setErr(new PrintStream(printed));
    }

    @AfterEach
    void restoreTheSystem() {
        System.setErr(systemErr);
        System.clearProperty("ottla.redeliver");
    }

    private List<String> lastLines() {
        return printed.toString().lines().filter(line -> line.startsWith("ottla: ")).toList();
    }

    @Test
    void aCorrectServicePassesTheCheckAfterAnErrorOfTheInput() throws Exception {
        try (var kafka = Ottla.builder().start(); var billing = new Billing(kafka)) {
            assertThrows(IOException.class, () -> kafka.checkGuarantee(GUARANTEE, round -> { throw new IOException(); }));
            var report = kafka.checkGuarantee(GUARANTEE, round -> kafka.produce("orders", NewMessage.of(round)));
            assertTrue(report.summary().startsWith("billing kept its guarantee"), report.summary());
        }
    }

    @Test
    void aServiceWithoutTransactionsFailsTheCheckOfExactlyOnce() throws Exception {
        try (var kafka = Ottla.builder().start(); var billing = new Billing(kafka)) {
            var guarantee = Guarantee.exactlyOnce("billing").outputs("invoices").deadLetters("failed");
            var error = assertThrows(AssertionError.class,
                    () -> kafka.checkGuarantee(guarantee, round -> kafka.produce("orders", NewMessage.of(round))));
            assertTrue(error.getMessage().startsWith("billing repeats messages"), error.getMessage());
        }
    }

    @Test
    void aHoldEndsWithItsBlock() throws Exception {
        try (var kafka = Ottla.builder().start(); var billing = new Billing(kafka)) {
            try (var hold = kafka.hold(new HoldFilter().api("Produce"))) {
                kafka.produce("orders", NewMessage.of("tea"));
                hold.waitForRequests(1);
            }
            kafka.waitForMessages("invoices", 1);
        }
    }

    @Test
    void aHoldThatHasEndedCanLeaveItsBlock() throws Exception {
        try (var kafka = Ottla.builder().start(); var billing = new Billing(kafka)) {
            try (var hold = kafka.hold(new HoldFilter().api("Produce"))) {
                kafka.produce("orders", NewMessage.of("tea"));
                hold.waitForRequests(1);
                hold.drop();
            }
            kafka.waitForIdle("billing");
            try (var hold = kafka.hold(new HoldFilter().api("Produce").optional())) {
                kafka.reset();
            }
            kafka.produce("orders", NewMessage.of("cake"));
            kafka.waitForMessages("invoices", 1, new Where().value("cake"));
        }
    }

    @Test
    void aBrokerOfTheBuilderIsJudgedWhenItCloses() throws Exception {
        try (var kafka = Ottla.builder().redeliver().start()) {
            assertEquals(2, invoicesForOneOrder(kafka));
        }
        assertEquals(List.of("ottla: delivered 1 record twice: billing 1."), lastLines());
        var idle = Ottla.builder().redeliver("biling").start();
        assertTrue(assertThrows(AssertionError.class, idle::close).getMessage().contains("No record was redelivered to biling."));
        assertFalse(idle.process().process.isAlive());
        assertThrows(IllegalArgumentException.class, () -> Ottla.builder().arguments("--redeliver"));
    }

    abstract static class Twice {
        @Test
        void test(@Autowired Ottla kafka) throws Exception {
            assertEquals(2, invoicesForOneOrder(kafka));
        }
    }

    @OttlaTest
    static class Unchanged extends Twice {}

    @OttlaTest(redeliverGroups = "billing")
    static class Chosen extends Twice {}

    @EmbeddedOttla
    static class WithoutContext extends Twice {}

    @EmbeddedOttla(redeliver = true)
    @SpringJUnitConfig(Object.class)
    @DirtiesContext
    static class WithContext extends Twice {}

    @OttlaTest(redeliver = true)
    static class Idle {
        @Test
        void test(Ottla kafka) {}
    }

    @Test
    void theClassesOfAllAnnotationsAreJudgedTogether() {
        assertEquals(List.of(), ExtensionTest.run(false, 3, Idle.class, Chosen.class, WithContext.class));
        assertEquals(List.of("ottla: delivered 2 records twice: billing 2."), lastLines());
        assertLinesMatch(List.of(NOTHING), ExtensionTest.run(false, 1, Idle.class));
    }

    @Test
    void thePropertyAppliesToUnchangedClasses() {
        System.setProperty("ottla.redeliver", "billing,typo");
        assertLinesMatch(List.of("(?s).*2 records twice: billing 2. No record was redelivered to typo.*"),
                ExtensionTest.run(false, 2, Unchanged.class, WithoutContext.class));
    }

    @Test
    void withoutJupiterEachClassIsJudged() {
        var manager = new TestContextManager(WithContext.class);
        manager.getTestContext().getApplicationContext();
        assertLinesMatch(List.of(NOTHING), List.of(assertThrows(AssertionError.class, manager::afterTestClass).getMessage()));
        // The context has closed after that judgment, and its last report must not reach another test.
        assertThrows(AssertionError.class, RedeliveryRun::afterClass);
    }
}
