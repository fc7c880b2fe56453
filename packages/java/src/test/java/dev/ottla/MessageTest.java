package dev.ottla;

import static dev.ottla.ProcessTest.assertSays;
import static org.junit.jupiter.api.Assertions.*;

import java.math.*;
import java.time.Instant;
import java.util.*;
import org.junit.jupiter.api.Test;

/** What only Java's types add to the shared scenarios. */
@OttlaTest
class MessageTest {
    Ottla kafka;

    record Payment(long id, BigDecimal amount, Instant at) {}

    private Message written(Object value) {
        kafka.produce("t", NewMessage.of(value));
        var all = kafka.messages("t");
        return all.get(all.size() - 1);
    }

    @Test
    void aRecordKeepsAllDigits() {
        var payment = new Payment(Long.MAX_VALUE, new BigDecimal("1234567890.12345678901234567890"), Instant.EPOCH);
        var message = written(payment);
        assertEquals(payment, message.valueAs(Payment.class));
        assertEquals(
                Map.of("id", payment.id, "amount", payment.amount, "at", "1970-01-01T00:00:00Z"),
                message.valueFields());
        assertEquals(1, kafka.messages("t", new Where().value(payment)).size());
        assertEquals(List.of(), kafka.messages("t", new Where().value(Map.of("id", Long.MAX_VALUE - 1))));
        assertEquals(BigInteger.TWO.pow(63), written("9223372036854775808").valueAs(Object.class));
    }

    @Test
    void bytesOfAnotherFormFailInsteadOfBeingGuessed() {
        assertSays(AssertionError.class, written(new byte[] {-1})::valueText, "not UTF-8");
        for (String text : List.of("", "{a: 1}", "{} {}", "[]")) {
            assertSays(AssertionError.class, written(text)::valueFields, "Cannot read the value");
        }
        assertSays(AssertionError.class, () -> written("{\"id\": 1.5}").valueAs(Payment.class), "1.5");
    }

    @Test
    void anArgumentNeverTurnsIntoNullSilently() {
        assertSays(IllegalArgumentException.class, () -> NewMessage.of(new Object() {}), "record or a Map");
        assertSays(IllegalArgumentException.class, () -> new Requests().topic(null), "topic");
    }

    @Test
    void aResetCanDeleteOnlyTheNewTopics() {
        kafka.createTopics("old");
        kafka.startTest();
        kafka.createTopics("new");
        kafka.reset(Ottla.Delete.NEW_TOPICS);
        assertEquals(List.of(), kafka.messages("old"));
        assertSays(AssertionError.class, () -> kafka.messages("new"), "does not exist");
    }

    @Test
    void extendingAFilterLeavesItUnchanged() {
        written("tea");
        var tea = new Where().value("tea");
        assertEquals(List.of(), kafka.messages("t", tea.key("alice")));
        assertEquals(1, kafka.messages("t", tea).size());
    }
}
