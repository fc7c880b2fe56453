package dev.ottla;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Predicate;

/**
 * Which messages a helper reads: {@code new Where().key("alice").value(Map.of("cents", 250))}.
 *
 * <p>A String is compared with the text, and a byte[] with the bytes. Numbers, lists, maps and records are compared
 * with the JSON or with the fields of a schema, and the message may have more fields. Null matches only null, also as a
 * component of a record.
 */
public final class Where extends IdleScope<Where> {
    /** Null if the broker can apply the whole filter. */
    Predicate<Message> predicate;

    /** Matches all committed messages. */
    public Where() {
        super(Where::new);
    }

    /** The key must match. */
    public Where key(Object key) {
        return with("where", "key", key);
    }

    /** The value must match. Null finds tombstones. */
    public Where value(Object value) {
        return with("where", "value", value);
    }

    /** One value of this header must match, or a list must match all of them. */
    public Where header(String name, Object value) {
        return with("where/headers", name, value);
    }

    /** The message must be in this partition. */
    public Where partition(int partition) {
        return with("where", "partition", partition);
    }

    /** The message must have this offset. */
    public Where offset(long offset) {
        return with("where", "offset", offset);
    }

    /** The message must have this timestamp, to the millisecond. */
    public Where timestamp(Instant timestamp) {
        return with("where", "timestamp", timestamp.toEpochMilli());
    }

    /**
     * The predicate must accept the message: {@code matching(message -> message.valueAs(Bill.class).cents() > 100)}. It
     * gets only messages that meet the other conditions, and can get them several times. If it throws, the helper
     * fails.
     */
    public Where matching(Predicate<Message> predicate) {
        if (predicate == null) throw new IllegalArgumentException("predicate must not be null.");
        Where copy = copy();
        copy.predicate = this.predicate == null ? predicate : this.predicate.and(predicate);
        return copy;
    }

    /** Starts to read this partition at this offset. Other partitions are read completely. */
    public Where from(int partition, long offset) {
        return with("from", String.valueOf(partition), offset);
    }

    /** Includes open and aborted transactions. */
    public Where readUncommitted() {
        return with("isolation", "read_uncommitted");
    }

    /** How long {@link Ottla#expectMessages} watches at least. Other helpers reject it. */
    public Where during(Duration duration) {
        return with("during", duration);
    }

    @Override
    Where copy() {
        Where copy = super.copy();
        copy.predicate = predicate;
        return copy;
    }
}
