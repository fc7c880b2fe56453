package dev.ottla;

import java.util.concurrent.Callable;

/**
 * Where a service writes outside Kafka, such as a table. {@link Ottla#checkGuarantee} calls these functions in the
 * test's thread. It closes each result of {@code block} and {@code fail} once, also after an error or an interrupt, and
 * does not call {@code count} until then.
 *
 * @param count how many effects an input has had
 * @param block makes the service's writes wait until its result is closed
 * @param fail makes them fail until its result is closed. It can be null. The error must look like an outage, not like
 *     bad data. Stop only the effect, not the mark that deduplicates it.
 */
public record Sink(Count count, Callable<AutoCloseable> block, Callable<AutoCloseable> fail) {
    /** Rejects a missing function. */
    public Sink {
        if (count == null || block == null) throw new IllegalArgumentException("A sink needs count and block.");
    }

    /** Without {@code fail}, the check cannot find a service that swallows errors. */
    public Sink(Count count, Callable<AutoCloseable> block) {
        this(count, block, null);
    }

    /** Counts the effects of an input, such as its rows. */
    @FunctionalInterface
    public interface Count {
        /** Gets the same number as {@link Ottla.Input#produce}. */
        long effectsOf(int n) throws Exception;
    }
}
