package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.ottla.Results.Info;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** The client of the control port. It avoids java.net.http, which prepares TLS and so starts slowly. */
final class Control {
    private static final int API_VERSION = 1;
    /** How much longer than its own timeout a method may take before we give up on the broker. */
    private static final int GRACE_PERIOD_MS = 60_000;
    /** These continue as long as a service makes progress, for example with its second deliveries. */
    private static final Set<String> WITHOUT_TIMEOUT = Set.of(
            "messages",
            "waitForMessages",
            "expectMessages",
            "waitForIdle",
            "prepareAssertion",
            "checkFaults",
            "redeliver",
            "rebalance",
            "startCheck",
            "continueCheck");

    /** Null if another process started the broker. */
    final BrokerProcess process;

    final Info info;
    private final String url;
    private final String token;

    Control(String url, String token, BrokerProcess process, JsonObject readyLine) {
        if (url == null || token == null || !url.matches("https?://.+")) {
            throw new IllegalArgumentException("connect needs the http:// URL and the token of a control port. "
                    + "`ottla exec` puts them into OTTLA_URL and OTTLA_TOKEN. The URL is " + url + ".");
        }
        this.url = url.replaceAll("/+$", "");
        this.token = token;
        this.process = process;
        info = Json.RESULTS.fromJson(readyLine == null ? call("info", Json.object()) : readyLine, Info.class);
        if (info.apiVersion() != API_VERSION) {
            throw new IllegalStateException("This jar needs version " + API_VERSION + " of the control API, but " + url
                    + " has version " + info.apiVersion() + ". Use the same version of ottla for both.");
        }
    }

    /** Throws IllegalStateException at an interrupt, which it keeps. The broker still finishes the call. */
    JsonElement call(String method, JsonObject arguments) {
        try {
            return callInterruptibly(method, arguments);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(method + " was interrupted.", error);
        }
    }

    /** Reading a socket ignores the interrupt of JUnit's {@code @Timeout}, so another thread does it. */
    JsonElement callInterruptibly(String method, JsonObject arguments) throws InterruptedException {
        var response = new FutureTask<>(() -> callUninterruptibly(method, arguments));
        var thread = new Thread(response, "ottla-" + method);
        thread.setDaemon(true);
        thread.start();
        try {
            return response.get();
        } catch (ExecutionException wrapper) {
            // The stack trace must lead to the test.
            Throwable cause = wrapper.getCause().fillInStackTrace();
            if (cause instanceof Error error) throw error;
            throw (RuntimeException) cause;
        }
    }

    /** For cleanups, which must finish in an interrupted thread too. */
    JsonElement callUninterruptibly(String method, JsonObject arguments) {
        try {
            var http = post(method, arguments);
            int status = http.getResponseCode();
            try (var stream = status == 200 ? http.getInputStream() : http.getErrorStream()) {
                String body = stream == null ? "" : new String(stream.readAllBytes(), UTF_8);
                if (status == 200) return JsonParser.parseString(body);
                String error = body.startsWith("{\"error\":")
                        ? JsonParser.parseString(body)
                                .getAsJsonObject()
                                .get("error")
                                .getAsString()
                        : body;
                switch (status) {
                    case 400, 413 -> throw new IllegalArgumentException(error);
                    case 401 -> throw new IllegalArgumentException(url + " rejected the token.");
                    case 409, 504 -> throw new AssertionError(error);
                    default ->
                        throw new IllegalStateException(
                                method + ": " + url + " returned HTTP " + status + ". " + error);
                }
            }
        } catch (IOException error) {
            String state = process == null ? "" : " " + process.describe();
            throw new IllegalStateException(
                    method + ": ottla does not respond at " + url + " (" + error + ")." + state, error);
        }
    }

    private HttpURLConnection post(String method, JsonObject arguments) throws IOException {
        byte[] body = arguments.toString().getBytes(UTF_8);
        var http = (HttpURLConnection) URI.create(url + "/" + method).toURL().openConnection(Proxy.NO_PROXY);
        long waits = (info == null ? 0 : info.waitTimeout()) + millis(arguments, "timeout");
        http.setConnectTimeout(GRACE_PERIOD_MS);
        http.setReadTimeout(
                WITHOUT_TIMEOUT.contains(method) ? 0 : (int) Math.min(waits + GRACE_PERIOD_MS, Integer.MAX_VALUE));
        http.setRequestProperty("Authorization", "Bearer " + token);
        http.setRequestProperty("Ottla-Language", "java");
        // Without a fixed length, Java silently repeats a POST whose connection breaks. Since it now
        // repeats nothing, it must not reuse a connection that the broker may be closing.
        http.setFixedLengthStreamingMode(body.length);
        http.setRequestProperty("Connection", "close");
        http.setDoOutput(true);
        try (var out = http.getOutputStream()) {
            out.write(body);
        }
        return http;
    }

    private static long millis(JsonObject arguments, String name) {
        return arguments.get(name) instanceof JsonPrimitive number ? Math.max(0, number.getAsLong()) : 0;
    }
}
