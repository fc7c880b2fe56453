package dev.ottla;

import static org.junit.jupiter.api.Assertions.*;

import java.sql.SQLException;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.*;

/** Checks a service that writes to a table. It is slow, so only `mvn test -Dtest=SinkCheck` runs it. */
@OttlaTest(topics = "deposits")
class SinkCheck {
    private static final Guarantee GUARANTEE = Guarantee.atLeastOnce("wallet");

    Ottla kafka;
    private final List<String> rows = new CopyOnWriteArrayList<>();
    private final Semaphore tableLock = new Semaphore(1);
    /** Each block, fail and undo. */
    private final List<String> calls = new ArrayList<>();

    private final Sink sink = new Sink(this::count, () -> lock("block"), () -> lock("fail"));
    private final CompletableFuture<Void> failedWrite = new CompletableFuture<>();
    private final FutureTask<Void> wallet = new FutureTask<>(this::consume, null);
    private volatile boolean isFailing;
    private volatile boolean ignoresErrors;
    private volatile boolean isOver;

    @BeforeEach
    void start() {
        new Thread(wallet).start();
        kafka.waitForGroup("wallet");
    }

    @AfterEach
    void stop() throws Exception {
        isOver = true;
        tableLock.release();
        wallet.get();
    }

    private void consume() {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                "wallet",
                "enable.auto.commit",
                false,
                "heartbeat.interval.ms",
                100,
                "fetch.max.wait.ms",
                50);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("deposits"));
            while (!isOver) {
                var deposits = consumer.poll(Duration.ofMillis(50));
                deposits.forEach(deposit -> insert(deposit.value()));
                if (!deposits.isEmpty()) consumer.commitSync();
            }
        }
    }

    /** After an error, waiting for the lock stands for the retries. */
    private void insert(String row) {
        if (isFailing) {
            failedWrite.complete(null);
            if (ignoresErrors) return;
        }
        tableLock.acquireUninterruptibly();
        rows.add(row);
        tableLock.release();
    }

    private void produce(int n) {
        kafka.produce("deposits", NewMessage.of(n));
    }

    private int count(int n) {
        return Collections.frequency(rows, "" + n);
    }

    private AutoCloseable lock(String action) throws InterruptedException {
        tableLock.acquire();
        isFailing = action.equals("fail");
        calls.add(action);
        return () -> {
            assertFalse(Thread.currentThread().isInterrupted());
            isFailing = false;
            tableLock.release();
            calls.add("undo");
        };
    }

    private void assertUndone(String last) {
        assertEquals(List.of(last, "undo"), calls.subList(calls.size() - 2, calls.size()));
        assertEquals(calls.size(), Collections.frequency(calls, "undo") * 2);
    }

    @Test
    void aCorrectServicePasses() throws Exception {
        var report = kafka.checkGuarantee(GUARANTEE.failFor(Duration.ofMillis(300)), this::produce, sink);
        assertTrue(report.summary().startsWith("wallet kept its guarantee"), report.summary());
        assertUndone("fail");
    }

    @Test
    void aSinkWithoutFailFindsARepeatedWrite() {
        var error = assertThrows(
                AssertionError.class,
                () -> kafka.checkGuarantee(
                        Guarantee.exactlyOnce("wallet"), this::produce, new Sink(this::count, sink.block())));
        assertTrue(error.getMessage().startsWith("wallet repeats messages"), error.getMessage());
        assertUndone("block");
    }

    @Test
    void aSinkFindsASwallowedError() {
        ignoresErrors = true;
        var error = assertThrows(AssertionError.class, () -> kafka.checkGuarantee(GUARANTEE, this::produce, sink));
        assertTrue(error.getMessage().startsWith("wallet loses messages"), error.getMessage());
        assertUndone("fail");
    }

    @Test
    void anErrorOfTheUndoDoesNotHideThatOfTheBroker() {
        var broken = new Sink(this::count, () -> {
            kafka.reset();
            return () -> {
                throw new SQLException();
            };
        });
        var error = assertThrows(AssertionError.class, () -> kafka.checkGuarantee(GUARANTEE, this::produce, broken));
        assertInstanceOf(SQLException.class, error.getSuppressed()[0]);
    }

    @Test
    void aBlockWithoutAnUndoIsRejected() {
        assertThrows(
                IllegalArgumentException.class,
                () -> kafka.checkGuarantee(GUARANTEE, this::produce, new Sink(this::count, () -> null)));
    }

    @Test
    void theInterruptOfATimeoutUndoesTheFailure() {
        failedWrite.thenRun(Thread.currentThread()::interrupt);
        assertThrows(
                InterruptedException.class,
                () -> kafka.checkGuarantee(GUARANTEE.failFor(Duration.ofMinutes(10)), this::produce, sink));
        assertUndone("fail");
    }

    @Test
    void anInterruptedFunctionUndoesTheBlockAndKeepsTheInterrupt() {
        Ottla.Input input = n -> {
            if (calls.contains("block")) {
                Thread.currentThread().interrupt();
                throw new SQLException();
            }
            produce(n);
        };
        assertThrows(SQLException.class, () -> kafka.checkGuarantee(GUARANTEE, input, sink));
        assertTrue(Thread.interrupted());
        assertUndone("block");
    }
}
