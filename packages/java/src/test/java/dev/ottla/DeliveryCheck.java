package dev.ottla;

import static org.junit.jupiter.api.Assertions.*;

import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;

/** Checks a real service. It is slow, so only `mvn test -Dtest=DeliveryCheck` runs it. */
class DeliveryCheck {
    private static final Guarantee GUARANTEE =
            Guarantee.atLeastOnce("billing").outputs("invoices").failFor(Duration.ofMillis(300));

    /** Passes orders on to invoices at least once. */
    private static final class Billing implements AutoCloseable {
        private final Future<?> running;
        private volatile boolean isOver;

        Billing(Ottla kafka) {
            kafka.createTopics("orders", "invoices");
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers",
                    kafka.bootstrapServers(),
                    "group.id",
                    "billing",
                    "enable.auto.commit",
                    false,
                    "heartbeat.interval.ms",
                    100);
            running = CompletableFuture.runAsync(() -> run(settings), task -> new Thread(task).start());
            kafka.waitForGroup("billing");
        }

        private void run(Map<String, Object> settings) {
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                consumer.subscribe(List.of("orders"));
                while (!isOver) {
                    var orders = consumer.poll(Duration.ofMillis(50));
                    for (var order : orders) {
                        var isWritten = new CompletableFuture<Boolean>();
                        producer.send(
                                new ProducerRecord<>("invoices", order.value()),
                                (place, error) -> isWritten.complete(error == null));
                        if (!isWritten.join()) return;
                    }
                    if (!orders.isEmpty()) consumer.commitSync();
                }
            }
        }

        @Override
        public void close() throws Exception {
            isOver = true;
            running.get();
        }
    }

    @Test
    void aCorrectServicePassesTheCheckAfterAnErrorOfTheInput() throws Exception {
        try (var kafka = Ottla.builder().start();
                var billing = new Billing(kafka)) {
            assertThrows(
                    IOException.class,
                    () -> kafka.checkGuarantee(GUARANTEE, n -> {
                        throw new IOException();
                    }));
            var report = kafka.checkGuarantee(GUARANTEE, n -> kafka.produce("orders", NewMessage.of(n)));
            assertTrue(report.summary().startsWith("billing kept its guarantee"), report.summary());
        }
    }

    @Test
    void aServiceWithoutTransactionsFailsTheCheckOfExactlyOnce() throws Exception {
        try (var kafka = Ottla.builder().start();
                var billing = new Billing(kafka)) {
            var guarantee = Guarantee.exactlyOnce("billing").outputs("invoices").deadLetters("failed");
            var error = assertThrows(
                    AssertionError.class,
                    () -> kafka.checkGuarantee(guarantee, n -> kafka.produce("orders", NewMessage.of(n))));
            assertTrue(error.getMessage().startsWith("billing repeats messages"), error.getMessage());
        }
    }

    @Test
    void aHoldEndsWithItsBlock() throws Exception {
        try (var kafka = Ottla.builder().start();
                var billing = new Billing(kafka)) {
            try (var hold = kafka.hold(new HoldFilter().api("Produce"))) {
                kafka.produce("orders", NewMessage.of("tea"));
                hold.waitForRequests(1);
            }
            kafka.waitForMessages("invoices", 1);
        }
    }

    @Test
    void aHoldThatHasEndedCanLeaveItsBlock() throws Exception {
        try (var kafka = Ottla.builder().start();
                var billing = new Billing(kafka)) {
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
}
