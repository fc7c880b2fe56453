package dev.ottla;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.*;

import com.google.gson.*;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs packages/scenarios.json with the public helpers. packages/README.md describes that file. */
@OttlaTest(registry = true)
class ScenariosTest {
    /** Reads the file and writes results without the package's own conversions, which are under test. */
    private static final Gson GSON = new GsonBuilder()
            .serializeNulls()
            .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
            .registerTypeAdapter(Instant.class, (JsonSerializer<Instant>)
                    (time, type, context) -> new JsonPrimitive(time.toEpochMilli()))
            .create();

    record Step(
            String call,
            Map<String, Object> with,
            JsonElement returns,
            String fails,
            String says,
            Map<String, String> saysIn) {}

    record Scenario(String name, List<Step> steps) {}

    Ottla broker;
    private final List<Future<?>> consumers = new ArrayList<>();
    private volatile boolean isOver;
    private Ottla.InjectedFault fault;
    private Ottla.Hold hold;
    private Results.Snapshot snapshot;

    static Stream<Named<Scenario>> scenarios() throws IOException {
        var all = GSON.fromJson(Files.readString(Path.of("../scenarios.json")), Scenario[].class);
        return Stream.of(all).map(scenario -> Named.of(scenario.name, scenario));
    }

    @AfterEach
    void stopConsumers() throws Exception {
        isOver = true;
        for (var consumer : consumers) consumer.get();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("scenarios")
    void theHelpersDoWhatTheScenarioSays(Scenario scenario) throws Exception {
        for (Step step : scenario.steps) {
            var with = new LinkedHashMap<>(step.with == null ? Map.of() : step.with);
            if (step.fails == null) {
                var result = GSON.toJsonTree(call(step.call, with));
                if (step.returns != null) assertTrue(matches(step.returns, result), step + " has returned " + result);
                assertEquals(Map.of(), with, "The runner has not used these arguments of " + step.call);
            } else {
                var type = step.fails.equals("argument") ? IllegalArgumentException.class : AssertionError.class;
                String message = assertThrowsExactly(type, () -> call(step.call, with), step.toString())
                        .getMessage();
                String says = step.saysIn == null ? step.says : step.saysIn.getOrDefault("java", step.says);
                if (says != null) assertTrue(message.contains(says), message);
            }
        }
    }

    /** Removes each argument that it uses. */
    private Object call(String method, Map<String, Object> with) throws Exception {
        Duration timeout = with.containsKey("timeout") ? millis(with.remove("timeout")) : Duration.ofMinutes(1);
        Ottla kafka = broker.withTimeout(timeout);
        switch (method) {
            case "produce":
                var messages = ((List<?>) with.remove("messages"))
                        .stream().map(ScenariosTest::message).toList();
                return kafka.produce(
                        text(with, "topic"), messages, schema(with.remove("schema")), schema(with.remove("keySchema")));
            case "registerSchema":
                var type = Ottla.SchemaType.valueOf(Objects.requireNonNullElse(text(with, "type"), "AVRO"));
                return kafka.registerSchema(text(with, "subject"), type, text(with, "schema"));
            case "messages", "waitForMessages", "expectMessages":
                return read(kafka, method, with);
            case "requests":
                return kafka.requests(set(new Requests(), with));
            case "inject":
                fault = kafka.inject(set(new Fault(), with));
                return Map.of("id", fault.id());
            case "faultHits":
                return fault.hits();
            case "waitForHeld":
                int count = number(with.remove("count"));
                return hold.waitForRequests(count, timeout);
            case "checkGuarantee":
                assertEquals("at-least-once", text(with, "guarantee"));
                var guarantee = Guarantee.atLeastOnce(text(with, "group")).outputs(texts(with, "outputs"));
                String input = text(with, "input");
                return kafka.checkGuarantee(guarantee, n -> kafka.produce(input, NewMessage.of(n)));
            case "moveCoordinator":
                return kafka.moveCoordinator(set(Coordinator.ofGroup(text(with, "group")), with));
            case "snapshot":
                return snapshot = kafka.snapshot();
            default:
                return act(kafka, method, with);
        }
    }

    private Object act(Ottla kafka, String method, Map<String, Object> with) throws Exception {
        switch (method) {
            case "createTopics" -> {
                for (Object topic : (List<?>) with.remove("topics")) {
                    if (topic instanceof String text) kafka.createTopics(text);
                    else kafka.createTopics(List.of(topic(fields(topic))));
                }
            }
            case "waitForIdle" -> {
                if (with.isEmpty()) kafka.waitForIdle();
                else if (with.keySet().equals(Set.of("groups"))) kafka.waitForIdle(texts(with, "groups"));
                else kafka.waitForIdle(set(new Idle(), with));
            }
            case "reset" -> {
                var delete = Stream.of(Ottla.Delete.TOPICS, Ottla.Delete.SUBJECTS)
                        .filter(what -> Boolean.TRUE.equals(
                                with.remove(what == Ottla.Delete.TOPICS ? "deleteTopics" : "deleteSubjects")))
                        .toArray(Ottla.Delete[]::new);
                if (with.isEmpty()) kafka.reset(delete);
                else kafka.reset(millis(with.remove("quietPeriod")), delete);
            }
            case "restore" -> kafka.restore(snapshot);
            case "advanceTime" ->
                kafka.advanceTime(millis(with.remove("duration")), Boolean.TRUE.equals(with.remove("sessions")));
            case "hold" -> hold = kafka.hold(set(new HoldFilter(), with));
            case "release" -> {
                if (Boolean.TRUE.equals(with.remove("drop"))) hold.drop();
                else hold.release();
            }
            case "consumer" ->
                consume(
                        text(with, "topic"),
                        text(with, "group"),
                        text(with, "output"),
                        !Boolean.FALSE.equals(with.remove("commits")));
            case "send" -> {
                Map<String, Object> settings = Map.of("bootstrap.servers", kafka.bootstrapServers());
                try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                    producer.send(new ProducerRecord<>(text(with, "topic"), text(with, "value")))
                            .get();
                }
            }
            default -> {
                return callByName(kafka, method, with);
            }
        }
        return null;
    }

    /** Calls a helper with plain parameters. The scenario lists the arguments in their order. */
    private static Object callByName(Ottla kafka, String name, Map<String, Object> with) throws Exception {
        var values = new ArrayList<>(with.values());
        with.clear();
        var overloads = Stream.of(Ottla.class.getDeclaredMethods())
                .filter(method -> method.getName().equals(name) && method.getParameterCount() == values.size())
                .toList();
        assertEquals(1, overloads.size(), "The runner needs exactly one method " + name + " for " + values);

        var helper = overloads.get(0);
        Object[] arguments = new Object[values.size()];
        Arrays.setAll(arguments, index -> toArgument(helper.getParameterTypes()[index], values.get(index)));
        try {
            return helper.invoke(kafka, arguments);
        } catch (InvocationTargetException wrapper) {
            if (wrapper.getCause() instanceof Error error) throw error;
            throw (Exception) wrapper.getCause();
        }
    }

    private static Object toArgument(Class<?> type, Object value) {
        return switch (type.getSimpleName()) {
            case "int" -> number(value);
            case "String[]" -> ((List<?>) value).toArray(String[]::new);
            case "Duration" -> millis(value);
            case "Instant" -> Instant.ofEpochMilli((Long) value);
            default -> content(value);
        };
    }

    private void consume(String topic, String group, String output, boolean commits) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                broker.bootstrapServers(),
                "group.id",
                group,
                "auto.offset.reset",
                "earliest",
                "heartbeat.interval.ms",
                100,
                "fetch.max.wait.ms",
                50,
                "enable.auto.commit",
                false);
        consumers.add(CompletableFuture.runAsync(
                () -> {
                    try (var consumer =
                                    new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                            var producer =
                                    new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                        consumer.subscribe(List.of(topic));
                        while (!isOver) {
                            var records = consumer.poll(Duration.ofMillis(50));
                            if (output != null)
                                records.forEach(record -> producer.send(new ProducerRecord<>(output, record.value())));
                            if (commits && !records.isEmpty()) consumer.commitSync();
                        }
                    }
                },
                task -> new Thread(task).start()));
    }

    private static List<?> read(Ottla kafka, String method, Map<String, Object> with) throws Exception {
        boolean isJson = "json".equals(with.remove("as"));
        String topic = text(with, "topic");
        Integer count = number(with.remove("count"));
        var pattern = fields(with.remove("where"));
        var where = "read_uncommitted".equals(with.remove("isolation")) ? new Where().readUncommitted() : new Where();
        for (var header : fields(pattern.remove("headers")).entrySet())
            where = where.header(header.getKey(), content(header.getValue()));
        for (var from : fields(with.remove("from")).entrySet())
            where = where.from(Integer.parseInt(from.getKey()), (Long) from.getValue());
        where = set(set(where, pattern), with);
        var messages = switch (method) {
            case "messages" -> kafka.messages(topic, where);
            case "waitForMessages" -> kafka.waitForMessages(topic, count, where);
            default -> kafka.expectMessages(topic, count, where);
        };
        return messages.stream().map(message -> plain(message, isJson)).toList();
    }

    private static Map<String, Object> plain(Message message, boolean isJson) {
        var headers = new HashMap<String, Object>();
        message.headers()
                .forEach((name, values) -> headers.put(
                        name,
                        values.size() == 1
                                ? plain(values.get(0))
                                : values.stream().map(ScenariosTest::plain).toList()));
        var plain = new HashMap<String, Object>(Map.of(
                "headers",
                headers,
                "partition",
                message.partition(),
                "offset",
                message.offset(),
                "timestamp",
                message.timestamp()));
        plain.put("key", plain(message.key()));
        plain.put("value", isJson ? message.valueAs(Object.class) : plain(message.value()));
        return plain;
    }

    private static Object plain(byte[] bytes) {
        if (bytes == null) return null;
        String text = new String(bytes, UTF_8);
        return text.contains("\uFFFD") ? Map.of("$base64", Base64.getEncoder().encodeToString(bytes)) : text;
    }

    private static NewMessage message(Object given) {
        var fields = fields(given);
        var message = NewMessage.of(content(fields.remove("key")), content(fields.remove("value")));
        for (var header : fields(fields.remove("headers")).entrySet())
            message = message.header(header.getKey(), content(header.getValue()));
        return set(message, fields);
    }

    private static Topic topic(Map<String, Object> fields) {
        var topic = Topic.named(text(fields, "topic"));
        for (var setting : fields(fields.remove("settings")).entrySet())
            topic = topic.setting(setting.getKey(), setting.getValue());
        return set(topic, fields);
    }

    private static SchemaChoice schema(Object given) {
        return given == null ? null : set(new SchemaChoice(), fields(given instanceof Map ? given : null));
    }

    /** Calls the public method of each name, with the value in the type that it takes. */
    @SuppressWarnings("unchecked")
    private static <T> T set(T options, Map<String, Object> values) {
        for (String name : List.copyOf(values.keySet())) {
            Object value = values.remove(name);
            var method = Stream.of(options.getClass().getMethods())
                    .filter(each -> each.getName().equals(name))
                    .findFirst()
                    .orElseThrow();
            Object[] arguments = Stream.of(method.getParameterTypes())
                    .map(type -> toArgument(type, value))
                    .toArray();
            try {
                options = (T) method.invoke(options, arguments);
            } catch (ReflectiveOperationException error) {
                throw new IllegalStateException(error);
            }
        }
        return options;
    }

    /** Turns each {"$base64": …} into a byte[]. */
    private static Object content(Object value) {
        if (value instanceof List<?> list)
            return list.stream().map(ScenariosTest::content).toList();
        if (!(value instanceof Map)) return value;
        var fields = fields(value);
        if (fields.containsKey("$base64")) return Base64.getDecoder().decode(text(fields, "$base64"));
        fields.replaceAll((name, field) -> content(field));
        return fields;
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> fields(Object map) {
        return new LinkedHashMap<>(map == null ? Map.of() : (Map<String, Object>) map);
    }

    private static String text(Map<String, Object> with, String name) {
        return (String) with.remove(name);
    }

    private static String[] texts(Map<String, Object> with, String name) {
        return ((List<?>) with.remove(name)).toArray(String[]::new);
    }

    private static Integer number(Object value) {
        return value == null ? null : Math.toIntExact((Long) value);
    }

    private static Duration millis(Object value) {
        return Duration.ofMillis((Long) value);
    }

    private static boolean matches(JsonElement expected, JsonElement actual) {
        if (expected instanceof JsonObject fields && actual instanceof JsonObject found) {
            return fields.keySet().stream()
                    .allMatch(name -> found.has(name) && matches(fields.get(name), found.get(name)));
        }
        if (expected instanceof JsonArray items && actual instanceof JsonArray found && items.size() == found.size()) {
            return IntStream.range(0, items.size()).allMatch(at -> matches(items.get(at), found.get(at)));
        }
        // Gson would compare numbers as doubles.
        return expected.toString().equals(actual.toString());
    }
}
