package dev.ottla;

/** The options of {@link Ottla#waitForIdle(Idle)}: {@code new Idle().ignoreGroups("audit")}. */
public final class Idle extends IdleScope<Idle> {
    /** Waits for all running groups. */
    public Idle() {
        super(Idle::new);
    }

    /** Lets the wait succeed even if the test's messages have reached no topic of the groups. */
    public Idle allowNoInput() {
        return with("allowNoInput", true);
    }
}
