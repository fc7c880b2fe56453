package dev.ottla;

import java.util.function.Supplier;

/**
 * What {@link Ottla#waitForIdle(Idle)} and {@link Ottla#expectMessages} wait for. Other helpers reject these options.
 *
 * @param <T> the subclass
 */
public abstract class IdleScope<T extends IdleScope<T>> extends Options<T> {
    IdleScope(Supplier<T> create) {
        super(create);
    }

    /**
     * Waits only for these groups, even if they are not running, instead of those that the broker names. A name can
     * contain {@code *}, and must match a group. Without arguments, it turns the wait off.
     */
    public T groups(String... groups) {
        return with("groups", groups);
    }

    /** Does not wait for these groups, in addition to those that the broker ignores. A name can contain {@code *}. */
    public T ignoreGroups(String... groups) {
        return with("ignoreGroups", groups);
    }

    /** The same for the records of these topics. */
    public T ignoreTopics(String... topics) {
        return with("ignoreTopics", topics);
    }
}
