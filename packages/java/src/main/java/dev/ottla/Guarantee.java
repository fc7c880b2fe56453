package dev.ottla;

import java.time.Duration;

/** What {@link Ottla#checkGuarantee} checks: {@code Guarantee.atLeastOnce("billing").outputs("invoices")}. */
public final class Guarantee extends Options<Guarantee> {
    private Guarantee() {
        super(Guarantee::new);
    }

    /** The service that reads in this group loses no message. For Kafka Streams, pass the {@code application.id}. */
    public static Guarantee atLeastOnce(String group) {
        return of("at-least-once", group);
    }

    /** The service neither loses nor duplicates messages. */
    public static Guarantee exactlyOnce(String group) {
        return of("exactly-once", group);
    }

    /** The topics to which the service writes its results. Without a {@link Sink}, the check needs at least one. */
    public Guarantee outputs(String... topics) {
        return with("outputs", topics);
    }

    /** Topics in which the service keeps what it could not process. Such a message is not lost. */
    public Guarantee deadLetters(String... topics) {
        return with("deadLetters", topics);
    }

    /** The client id of the service's producer, if other clients also write to the outputs. */
    public Guarantee clientId(String id) {
        return with("clientId", id);
    }

    /** How long writes keep failing: 30 seconds by default. A shorter time can miss a service that gives up later. */
    public Guarantee failFor(Duration duration) {
        return with("failFor", duration);
    }

    private static Guarantee of(String guarantee, String group) {
        return new Guarantee().with("guarantee", guarantee).with("group", group);
    }
}
