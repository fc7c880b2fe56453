package dev.ottla;

import java.util.function.Supplier;

/**
 * The conditions that {@link Requests}, {@link Fault} and {@link HoldFilter} share. A request must meet all of them.
 *
 * @param <T> the subclass
 */
public abstract class RequestFilter<T extends RequestFilter<T>> extends Options<T> {
    RequestFilter(Supplier<T> create) {
        super(create);
    }

    /** Kafka's name of the API, such as {@code "Produce"} or {@code "OffsetCommit"}. */
    public T api(String api) {
        return with("api", api);
    }

    /** The request names this topic. */
    public T topic(String topic) {
        return with("topic", topic);
    }

    /** The request names this group. A Fetch never does. */
    public T group(String group) {
        return with("group", group);
    }

    /** The request has this transactional id. */
    public T transactionalId(String id) {
        return with("transactionalId", id);
    }

    /** The request has this client id. */
    public T clientId(String id) {
        return with("clientId", id);
    }

    /** The node with this id receives the request. */
    public T node(int node) {
        return with("node", node);
    }
}
