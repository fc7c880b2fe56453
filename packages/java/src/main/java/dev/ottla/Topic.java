package dev.ottla;

/** A topic to create: {@code Topic.named("prices").setting("cleanup.policy", "compact")}. */
public final class Topic extends Options<Topic> {
    private Topic() {
        super(Topic::new);
    }

    /** A topic with the broker's defaults. */
    public static Topic named(String name) {
        return new Topic().with("topic", name);
    }

    /** The number of partitions. */
    public Topic partitions(int count) {
        return with("partitions", count);
    }

    /** The number of replicas of each partition. */
    public Topic replicationFactor(int count) {
        return with("replicationFactor", count);
    }

    /** A setting of Kafka's topics, as a String, a number or a boolean. */
    public Topic setting(String name, Object value) {
        return with("settings", name, value);
    }

    /** Leaves the topic as it is if it exists, and does not fail. */
    public Topic ifNotExists() {
        return with("ifNotExists", true);
    }
}
