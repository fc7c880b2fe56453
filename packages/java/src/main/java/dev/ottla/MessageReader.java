package dev.ottla;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.stream.Collectors.joining;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.function.Predicate;

/**
 * One call of a helper that reads messages. The broker cannot run a predicate, so with one the waiting happens here.
 */
final class MessageReader {
    private static final int POLL_INTERVAL_MS = 25;
    private static final int DEFAULT_DURING_MS = 500;
    private static final int MIN_DURING_MS = 10;
    private static final int SHOWN_MESSAGES = 5;
    private static final List<String> IDLE_OPTIONS = List.of("groups", "ignoreGroups", "ignoreTopics");

    private final Control control;
    private final JsonObject arguments;
    /** Can be null. */
    private final Predicate<Message> predicate;

    MessageReader(Control control, JsonObject arguments, Predicate<Message> predicate) {
        this.control = control;
        this.arguments = arguments;
        this.predicate = predicate;
    }

    List<Message> messages() {
        return matching(read("messages", arguments));
    }

    List<Message> waitFor(int count) {
        // The broker rejects an invalid count.
        if (predicate == null || count < 1) return read("waitForMessages", withCount(count));
        return poll(describeCall("waitForMessages", count), count);
    }

    List<Message> expect(int count) {
        if (predicate == null || count < 0) return read("expectMessages", withCount(count));
        String call = describeCall("expectMessages", count);
        long duringMs = arguments.has("during") ? arguments.remove("during").getAsLong() : DEFAULT_DURING_MS;
        if (duringMs != 0 && duringMs < MIN_DURING_MS) {
            throw new IllegalArgumentException("during must be 0, or at least " + MIN_DURING_MS + " ms.");
        }
        var idle = Json.object("call", call, "timeout", timeoutMs());
        for (String name : IDLE_OPTIONS) idle.add(name, arguments.remove(name));

        if (count > 0) poll(call, count);
        sleep(duringMs);
        try {
            control.call("prepareAssertion", idle);
        } catch (AssertionError notIdle) {
            // An unexpected message says more than a group that is still busy.
            var found = messages();
            throw found.size() > count ? wrongCount(count, found) : notIdle;
        }
        var found = messages();
        if (found.size() != count) throw wrongCount(count, found);
        return found;
    }

    private List<Message> poll(String call, int count) {
        long start = System.nanoTime();
        while (true) {
            boolean isLast = NANOSECONDS.toMillis(System.nanoTime() - start) >= timeoutMs();
            var candidates = waitForCandidates(call);
            var found = matching(candidates);
            if (found.size() >= count) return found;
            if (isLast) {
                throw new AssertionError(call + " timed out after " + timeoutMs() + " ms: the predicate matches "
                        + found.size() + " of " + candidates.size() + " messages. The last messages are:"
                        + lastLines(candidates) + likelyCauses());
            }
            sleep(POLL_INTERVAL_MS);
        }
    }

    /** Unlike {@code messages}, this also waits for a topic that does not exist yet. */
    private List<Message> waitForCandidates(String call) {
        try {
            return read("waitForMessages", withCount(1));
        } catch (AssertionError none) {
            throw new AssertionError(call + " got no message for its predicate, because " + none.getMessage());
        }
    }

    private String likelyCauses() {
        var text = new StringBuilder();
        for (var line : control.call("diagnose", Json.object()).getAsJsonArray()) {
            text.append('\n').append(line.getAsString());
        }
        return text.toString();
    }

    private static AssertionError wrongCount(int count, List<Message> found) {
        return new AssertionError(
                "Expected " + count + " matching messages, but found " + found.size() + ":" + lastLines(found));
    }

    private static String lastLines(List<Message> messages) {
        return messages.stream()
                .skip(Math.max(0, messages.size() - SHOWN_MESSAGES))
                .map("\n  %.500s"::formatted)
                .collect(joining());
    }

    private String describeCall(String method, int count) {
        return method + "(" + arguments.get("topic") + ", " + count + ")";
    }

    private long timeoutMs() {
        return arguments.get("timeout") instanceof JsonPrimitive given ? given.getAsLong() : control.info.waitTimeout();
    }

    private JsonObject withCount(int count) {
        var copy = arguments.deepCopy();
        copy.addProperty("count", count);
        return copy;
    }

    private List<Message> read(String method, JsonObject body) {
        var messages = control.call(method, body).getAsJsonArray().asList();
        return messages.stream()
                .map(json -> new Message(json.getAsJsonObject()))
                .toList();
    }

    private List<Message> matching(List<Message> messages) {
        return predicate == null
                ? messages
                : messages.stream().filter(this::matches).toList();
    }

    private boolean matches(Message message) {
        try {
            return predicate.test(message);
        } catch (RuntimeException error) {
            throw new AssertionError(
                    "The predicate threw " + error + " for this message:" + lastLines(List.of(message)), error);
        }
    }

    private static void sleep(long milliseconds) {
        try {
            Thread.sleep(milliseconds);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("The wait for messages was interrupted.", error);
        }
    }
}
