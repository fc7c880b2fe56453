package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A message in a topic. A missing key and the value of a tombstone are null in each form. A method throws an
 * {@link AssertionError} if the bytes do not have the form that it returns.
 */
public final class Message {
    private final JsonObject fields;

    Message(JsonObject fields) {
        this.fields = fields;
    }

    /** The partition that has the message. */
    public int partition() {
        return fields.get("partition").getAsInt();
    }

    /** The offset in that partition. */
    public long offset() {
        return fields.get("offset").getAsLong();
    }

    /** The timestamp, to the millisecond. */
    public Instant timestamp() {
        return Instant.ofEpochMilli(fields.get("timestamp").getAsLong());
    }

    /** The bytes of the key. */
    public byte[] key() {
        return bytes(fields.get("key"));
    }

    /** The key as UTF-8. */
    public String keyText() {
        return text("key", fields.get("key"));
    }

    /** The key as {@link #valueAs} reads the value. */
    public <T> T keyAs(Class<T> type) {
        return parse("key", type);
    }

    /** The bytes of the value. */
    public byte[] value() {
        return bytes(fields.get("value"));
    }

    /** The value as UTF-8. */
    public String valueText() {
        return text("value", fields.get("value"));
    }

    /**
     * The JSON of the value, or the fields of its schema, as a record or another class. Fields that the class lacks are
     * ignored, and those that the message lacks are null, 0 or false.
     */
    public <T> T valueAs(Class<T> type) {
        return parse("value", type);
    }

    /**
     * The same as a map. Integers are Long, or BigInteger if they need more bits, and all others BigDecimal. The
     * decimals and times of a schema are strings, and its bytes are {"$base64": "…"}.
     */
    @SuppressWarnings("unchecked")
    public Map<String, Object> valueFields() {
        return parse("value", Map.class);
    }

    /** The last value of a header as UTF-8, or null if the message has none. */
    public String header(String name) {
        var values = headerValues(name);
        return values.isEmpty() ? null : text("header " + name, values.get(values.size() - 1));
    }

    /** The bytes of all values of each header. */
    public Map<String, List<byte[]>> headers() {
        var headers = new LinkedHashMap<String, List<byte[]>>();
        for (String name : fields.getAsJsonObject("headers").keySet()) {
            headers.put(name, headerValues(name).stream().map(Message::bytes).toList());
        }
        return headers;
    }

    @Override
    public String toString() {
        return fields.toString();
    }

    private List<JsonElement> headerValues(String name) {
        var found = fields.getAsJsonObject("headers").get(name);
        if (found == null) return List.of();
        return found.isJsonArray() ? found.getAsJsonArray().asList() : List.of(found);
    }

    private static byte[] bytes(JsonElement content) {
        return content.isJsonPrimitive()
                ? content.getAsString().getBytes(UTF_8)
                : Json.VALUES.fromJson(content, byte[].class);
    }

    private String text(String part, JsonElement content) {
        if (content.isJsonObject()) throw new AssertionError("The " + part + " is not UTF-8 in " + this);
        return content.isJsonNull() ? null : content.getAsString();
    }

    private <T> T parse(String part, Class<T> type) {
        var decoded = fields.has("decoded") ? fields.getAsJsonObject("decoded").getAsJsonObject(part) : null;
        if (decoded != null && decoded.has("problem")) {
            throw new AssertionError("The " + part + " cannot be decoded. "
                    + decoded.get("problem").getAsString());
        }
        String json = text(part, decoded == null ? fields.get(part) : decoded.get("json"));
        try {
            // Gson would return null, which stands for a tombstone.
            if (json != null && json.isBlank()) throw new JsonParseException("The content is empty.");
            // It would also take a list of pairs, or an empty list, for a map.
            if (json != null && type == Map.class && json.strip().startsWith("["))
                throw new JsonParseException("The content is a JSON array.");
            return Json.VALUES.fromJson(json, type);
        } catch (RuntimeException error) {
            throw new AssertionError(
                    "Cannot read the " + part + " as " + type.getName() + " in " + this + ": " + error.getMessage(),
                    error);
        }
    }
}
