package dev.ottla;

/** A filter for {@link Ottla#requests}: {@code new Requests().api("Produce").topic("invoices")}. */
public final class Requests extends RequestFilter<Requests> {
    /** Matches all requests. */
    public Requests() {
        super(Requests::new);
    }
}
