package dev.ottla;

/** When {@link Ottla#waitForLag(String, Lag)} ends. */
public final class Lag extends Options<Lag> {
    /** No message may be unread or skipped. */
    public Lag() { super(Lag::new); }

    /** This many messages may be unread or skipped. */
    public Lag max(long messages) { return with("maxLag", messages); }

    /** Lets the wait succeed even if the test's messages never reached the group's topics. */
    public Lag allowIdle() { return with("allowIdle", true); }
}
