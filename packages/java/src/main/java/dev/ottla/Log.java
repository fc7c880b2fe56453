package dev.ottla;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.lang.System.Logger.Level;

/** The logger of this jar and of its brokers. */
final class Log {
    static final System.Logger LOGGER = System.getLogger("dev.ottla");

    private Log() {}

    /** Logs a line of a broker at its own level. What is not JSON, such as a stack trace of Node.js, is a warning. */
    static void forward(String line) {
        JsonObject fields = parse(line);
        if (fields == null || !fields.has("event")) {
            LOGGER.log(Level.WARNING, line);
            return;
        }
        Level level = switch (fields.remove("level").getAsString()) {
            case "debug" -> Level.DEBUG;
            case "info" -> Level.INFO;
            case "error" -> Level.ERROR;
            default -> Level.WARNING;
        };
        // The logging framework adds its own time.
        fields.remove("time");
        String event = fields.remove("event").getAsString();
        LOGGER.log(level, fields.isEmpty() ? event : event + " " + fields);
    }

    private static JsonObject parse(String line) {
        try {
            return line.startsWith("{\"level\":\"")
                    ? JsonParser.parseString(line).getAsJsonObject()
                    : null;
        } catch (JsonParseException truncated) {
            // The broker was killed in the middle of the line.
            return null;
        }
    }
}
