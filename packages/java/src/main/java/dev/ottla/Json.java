package dev.ottla;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonDeserializer;
import com.google.gson.JsonElement;
import com.google.gson.JsonIOException;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.google.gson.Strictness;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Base64;
import java.util.function.Function;

/** Converts between Java's values and the JSON of the control API. */
final class Json {
    /** For arguments, and for the contents of messages. */
    static final Gson VALUES = forValues();
    /** The results of helpers have their times in milliseconds since 1970. */
    static final Gson RESULTS = new GsonBuilder()
            .registerTypeAdapter(Instant.class, reader(json -> Instant.ofEpochMilli(json.getAsLong())))
            .create();

    private Json() {}

    static JsonObject object(Object... namesAndValues) {
        var object = new JsonObject();
        for (int at = 0; at < namesAndValues.length; at += 2) {
            object.add((String) namesAndValues[at], tree(namesAndValues[at + 1]));
        }
        return object;
    }

    static JsonElement tree(Object value) {
        // Gson would write {}, which as a filter matches every object.
        if (value != null && value.getClass().isSynthetic()) {
            throw new IllegalArgumentException(
                    "A lambda is not a value. To filter with it, use new Where().matching(...).");
        }
        try {
            // The control API takes durations in milliseconds.
            var tree = VALUES.toJsonTree(value instanceof Duration duration ? duration.toMillis() : value);
            // Gson writes null for an anonymous class, and null would mean a tombstone.
            if (value != null && tree.isJsonNull()) throw new JsonIOException("Use a record or a Map.");
            return tree;
        } catch (JsonIOException error) {
            throw new IllegalArgumentException(
                    "Cannot write " + value.getClass() + " as JSON. " + error.getMessage(), error);
        }
    }

    private static Gson forValues() {
        var gson = new GsonBuilder()
                .serializeNulls()
                .setStrictness(Strictness.STRICT)
                .setObjectToNumberStrategy(reader -> exactNumber(reader.nextString()))
                .registerTypeHierarchyAdapter(Options.class, Json.<Options<?>>writer(options -> options.fields))
                .registerTypeAdapter(
                        byte[].class,
                        Json.<byte[]>writer(
                                bytes -> object("$base64", Base64.getEncoder().encodeToString(bytes))))
                .registerTypeAdapter(
                        byte[].class,
                        reader(json -> Base64.getDecoder()
                                .decode((json.isJsonObject()
                                                ? json.getAsJsonObject().get("$base64")
                                                : json)
                                        .getAsString())));
        asText(gson, Instant.class, Instant::parse);
        asText(gson, LocalDate.class, LocalDate::parse);
        asText(gson, LocalTime.class, LocalTime::parse);
        asText(gson, LocalDateTime.class, LocalDateTime::parse);
        asText(gson, OffsetDateTime.class, OffsetDateTime::parse);
        asText(gson, ZonedDateTime.class, ZonedDateTime::parse);
        asText(gson, Duration.class, Duration::parse);
        return gson.create();
    }

    private static <T> void asText(GsonBuilder gson, Class<T> type, Function<String, T> parse) {
        gson.registerTypeAdapter(type, writer(value -> new JsonPrimitive(value.toString())));
        gson.registerTypeAdapter(type, reader(json -> parse.apply(json.getAsString())));
    }

    private static <T> JsonSerializer<T> writer(Function<T, JsonElement> write) {
        return (value, type, context) -> write.apply(value);
    }

    private static <T> JsonDeserializer<T> reader(Function<JsonElement, T> read) {
        return (json, type, context) -> read.apply(json);
    }

    private static Number exactNumber(String text) {
        if (!text.matches("-?\\d+")) return new BigDecimal(text);
        var whole = new BigInteger(text);
        return whole.bitLength() < Long.SIZE ? (Number) whole.longValue() : whole;
    }
}
