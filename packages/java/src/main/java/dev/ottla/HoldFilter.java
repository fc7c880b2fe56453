package dev.ottla;

/** Which requests {@link Ottla#hold} holds: {@code new HoldFilter().api("Produce").topic("invoices")}. */
public final class HoldFilter extends RequestFilter<HoldFilter> {
    /** Matches all requests. */
    public HoldFilter() {
        super(HoldFilter::new);
    }

    /** Starts with the nth matching request from now on, where 1 is the next one. */
    public HoldFilter nth(int nth) {
        return with("nth", nth);
    }

    /** How many requests are held: by default one with {@link #nth}, and otherwise all. */
    public HoldFilter times(int times) {
        return with("times", times);
    }

    /** Lets the test pass even if no request is held. */
    public HoldFilter optional() {
        return with("optional", true);
    }
}
