package dev.ottla;

/** What {@link Ottla#moveCoordinator} moves, and where to. */
public final class Coordinator extends Options<Coordinator> {
    private Coordinator() {
        super(Coordinator::new);
    }

    /** The coordinator of a group. */
    public static Coordinator ofGroup(String group) {
        return new Coordinator().with("group", group);
    }

    /** The coordinator of a transactional id. */
    public static Coordinator ofTransactionalId(String id) {
        return new Coordinator().with("transactionalId", id);
    }

    /** The id of the new node. By default it is the next in-sync replica. */
    public Coordinator to(int node) {
        return with("to", node);
    }
}
