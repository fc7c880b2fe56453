package dev.ottla;

/** The schema of the registry with which {@link Ottla#produce} encodes values or keys. */
public final class SchemaChoice extends Options<SchemaChoice> {
    /** The latest version of the subject TOPIC-value or TOPIC-key. */
    public SchemaChoice() {
        super(SchemaChoice::new);
    }

    /** Another subject. */
    public SchemaChoice subject(String subject) {
        return with("subject", subject);
    }

    /** Another version. */
    public SchemaChoice version(int version) {
        return with("version", version);
    }

    /** The Protobuf message type. By default it is the first one in the file. */
    public SchemaChoice message(String name) {
        return with("message", name);
    }
}
