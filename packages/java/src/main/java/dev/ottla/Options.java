package dev.ottla;

import com.google.gson.JsonObject;
import java.util.function.Supplier;

/**
 * Immutable arguments of a helper. Each method returns a changed copy, so you can share and extend them.
 *
 * @param <T> the subclass
 */
public abstract class Options<T extends Options<T>> {
    private final Supplier<T> create;
    JsonObject fields = new JsonObject();

    Options(Supplier<T> create) {
        this.create = create;
    }

    T copy() {
        T copy = create.get();
        copy.fields = fields.deepCopy();
        return copy;
    }

    /** A copy with this value at a path of the control API, such as {@code where/headers}, under a name. */
    T with(String path, String name, Object value) {
        T copy = copy();
        var parent = copy.fields;
        for (String step : path.isEmpty() ? new String[0] : path.split("/")) {
            if (!parent.has(step)) parent.add(step, new JsonObject());
            parent = parent.getAsJsonObject(step);
        }
        parent.add(name, Json.tree(value));
        return copy;
    }

    /** The broker treats null as a missing option, so a filter would silently match everything. */
    T with(String name, Object value) {
        if (value == null) throw new IllegalArgumentException(name + " must not be null.");
        return with("", name, value);
    }

    JsonObject addTo(JsonObject arguments) {
        arguments.asMap().putAll(fields.asMap());
        return arguments;
    }

    @Override
    public String toString() {
        return fields.toString();
    }
}
