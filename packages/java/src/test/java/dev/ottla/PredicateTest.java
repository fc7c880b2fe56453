package dev.ottla;

import static dev.ottla.ProcessTest.assertSays;
import static org.junit.jupiter.api.Assertions.*;

import java.time.Duration;
import java.util.*;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.*;

@OttlaTest
class PredicateTest {
    static final Predicate<Message> LARGE = message -> message.valueAs(Integer.class) > 100;
    static final Where AT_ONCE = new Where().during(Duration.ZERO);
    Ottla kafka;

    @BeforeEach
    void produce() {
        kafka.produce("bills", NewMessage.of("alice", 50), NewMessage.of("alice", 250), NewMessage.of("bob", 300));
    }

    private static List<String> values(List<Message> messages) {
        return messages.stream().map(Message::valueText).toList();
    }

    @Test
    void aMessageMustMeetAllPredicatesAndOtherConditions() {
        var large = new Where().matching(LARGE);
        assertEquals(List.of("250"), values(kafka.messages("bills", large.key("alice"))));
        assertEquals(
                List.of("250"),
                values(kafka.messages(
                        "bills", large.matching(message -> message.keyText().equals("alice")))));
        assertEquals(List.of("250", "300"), values(kafka.messages("bills", large)));
        assertEquals(List.of("250", "300"), values(kafka.expectMessages("bills", 2, LARGE)));
    }

    @Test
    void aWaitFindsAMessageThatArrivesAfterItsFirstRead() {
        var found = kafka.waitForMessages("bills", 1, message -> {
            if (kafka.messages("bills").size() == 3) kafka.produce("bills", NewMessage.of("late"));
            return message.valueText().equals("late");
        });
        assertEquals(List.of("late"), values(found));
    }

    @Test
    void aWrongCountFailsAndShowsTheMessages() {
        var impatient = kafka.withTimeout(Duration.ofMillis(50));
        assertSays(
                AssertionError.class,
                () -> impatient.waitForMessages("bills", 3, LARGE),
                "timed out",
                "2 of 3",
                "records were sent to bills",
                "alice");
        assertSays(AssertionError.class, () -> impatient.expectMessages("bills", 3, LARGE), "expectMessages", "2 of 3");
        assertSays(
                AssertionError.class,
                () -> kafka.expectMessages("bills", 1, AT_ONCE.matching(LARGE)),
                "found 2",
                "bob");
    }

    @Test
    void aMistakeNeverCountsAsNoMatch() {
        var impatient = kafka.withTimeout(Duration.ofMillis(50));
        assertSays(
                AssertionError.class,
                () -> impatient.expectMessages("typo", 0, AT_ONCE.matching(LARGE)),
                "does not exist");
        assertSays(AssertionError.class, () -> impatient.waitForMessages("typo", 1, LARGE), "does not exist");
        assertSays(IllegalArgumentException.class, () -> kafka.waitForMessages("bills", 0, LARGE), "expectMessages");
        assertSays(IllegalArgumentException.class, () -> new Where().value(LARGE), "matching");
        assertSays(IllegalArgumentException.class, () -> new Where().matching(null), "null");
        var throwing = AT_ONCE.matching(message -> message.header("missing").isEmpty());
        assertSays(
                AssertionError.class,
                () -> kafka.expectMessages("bills", 0, throwing),
                "NullPointerException",
                "alice");
    }

    @Test
    void expectingNoMessageWaitsUntilTheGroupsAreIdle() {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                "audit",
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest",
                "fetch.max.wait.ms",
                10);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("bills"));
            assertFalse(consumer.poll(Duration.ofMinutes(1)).isEmpty());
            var none = AT_ONCE.matching(message -> false);
            var impatient = kafka.withTimeout(Duration.ofMillis(200));
            assertSays(AssertionError.class, () -> impatient.expectMessages("bills", 0, none), "audit");
            assertSays(
                    AssertionError.class,
                    () -> impatient.expectMessages("bills", 0, AT_ONCE.matching(LARGE)),
                    "found 2");
            kafka.expectMessages("bills", 0, none.ignoreGroups("audit"));
            consumer.commitSync();
            kafka.expectMessages("bills", 0, none);
            assertEquals(
                    1,
                    kafka.requests(request -> request.api().equals("OffsetCommit"))
                            .size());
        }
    }
}
