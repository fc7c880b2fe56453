package dev.ottla;

/**
 * The hooks that the annotations run before and after each test. Call them yourself only for a broker that you got from
 * {@link Ottla#builder()} or {@link Ottla#connect()}.
 */
public final class TestLifecycle {
    private TestLifecycle() {}

    /** Tells the broker that a test starts. With {@code reset}, it first resets the broker. */
    public static void beforeTest(Ottla broker, boolean reset) {
        if (reset) {
            // The reset would silently remove a fault that was injected before the test.
            broker.checkFaults();
            broker.reset();
        }
        broker.startTest();
    }

    /**
     * Fails a test that has injected a fault that never hit.
     *
     * @param failure what the test has thrown, or null
     */
    public static void afterTest(Ottla broker, Throwable failure) {
        try {
            broker.checkFaults();
        } catch (AssertionError unused) {
            if (failure == null) throw unused;
            // A test that was aborted by an assumption must stay aborted.
            failure.addSuppressed(unused);
        }
    }
}
