package dev.ottla;

import java.time.Instant;

/**
 * A message for {@link Ottla#produce}. In keys, values and headers, a byte[] is written unchanged and a String as
 * UTF-8. Numbers, lists, maps, records and other objects are written as JSON, with the names of their fields. Jackson
 * annotations have no effect. Times are written as in ISO 8601.
 */
public final class NewMessage extends Options<NewMessage> {
    private NewMessage() {
        super(NewMessage::new);
    }

    /** A message without a key. */
    public static NewMessage of(Object value) {
        return of(null, value);
    }

    /** A message with a key. The value null is a tombstone. */
    public static NewMessage of(Object key, Object value) {
        return new NewMessage().with("", "key", key).with("", "value", value);
    }

    /** Sets a header. A list repeats the header for each of its items. */
    public NewMessage header(String name, Object value) {
        return with("headers", name, value);
    }

    /** By default, the partition is the one that Kafka's Java client chooses for the key. */
    public NewMessage partition(int partition) {
        return with("partition", partition);
    }

    /** By default, the timestamp is the time of the broker. */
    public NewMessage timestamp(Instant timestamp) {
        return with("timestamp", timestamp.toEpochMilli());
    }
}
