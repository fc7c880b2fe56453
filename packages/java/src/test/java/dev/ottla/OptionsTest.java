package dev.ottla;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.spring.EmbeddedOttla;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.context.EmbeddedKafka;

/** Compares the builder and the annotations with packages/options.json. */
class OptionsTest {
    record Option(String name, String type, List<String> entryPoints) {}

    private static List<Option> readOptions(String entryPoint) throws IOException {
        return Arrays.stream(Json.RESULTS.fromJson(Files.readString(Path.of("../options.json")), Option[].class))
                .filter(option -> option.entryPoints.contains(entryPoint) && !option.name.equals("shared"))
                .toList();
    }

    private static Set<String> readNames(String entryPoint) throws IOException {
        return new HashSet<>(readOptions(entryPoint).stream().map(Option::name).toList());
    }

    private static Set<String> listMethods(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .filter(method -> method.getDeclaringClass() == type)
                .map(Method::getName)
                .collect(toSet());
    }

    @Test
    void theBuilderHasExactlyTheOptionsOfTheCommand() throws IOException {
        var expected = readNames("command");
        expected.addAll(List.of("setting", "start", "startFor"));
        assertEquals(expected, listMethods(OttlaBuilder.class));
    }

    @Test
    void theAnnotationsHaveExactlyTheOptionsOfRunners() throws Exception {
        var expected = readNames("runner");
        assertEquals(expected, listMethods(OttlaTest.class));
        for (String name : expected) {
            // Only in @OttlaTest does the default depend on another attribute.
            if (name.equals("resetBeforeEach")) continue;
            assertEquals(
                    OttlaTest.class.getMethod(name).getReturnType(),
                    EmbeddedOttla.class.getMethod(name).getReturnType());
        }
        expected.addAll(listMethods(EmbeddedKafka.class));
        assertEquals(expected, listMethods(EmbeddedOttla.class));
    }

    private record Sample(Class<?> type, Object argument, String json) {}

    @Test
    void eachMethodOfTheBuilderSendsOnlyItsOption() throws Exception {
        for (Option option : readOptions("command")) {
            Sample sample = switch (option.type) {
                case "boolean" -> new Sample(boolean.class, false, "false");
                case "integer" -> new Sample(option.name.equals("seed") ? long.class : int.class, 0, "0");
                case "duration" -> new Sample(Duration.class, Duration.ofSeconds(2), "2000");
                case "string" -> new Sample(String.class, "a", "\"a\"");
                case "path" -> new Sample(Path.class, Path.of("a"), "\"a\"");
                case "ports" -> new Sample(int[].class, new int[] {1, 2}, "[1,2]");
                case "settings" -> new Sample(Map.class, Map.of("a", 1), "{\"a\":\"1\"}");
                default -> new Sample(String[].class, new String[] {"a,b"}, "[\"a,b\"]");
            };
            var builder = Ottla.builder();
            OttlaBuilder.class.getMethod(option.name, sample.type).invoke(builder, sample.argument);
            assertEquals(
                    "{\"" + option.name + "\":" + sample.json + "}",
                    Json.tree(builder.options).toString());
        }
    }

    @OttlaTest(
            groups = {},
            acls = {},
            nodeId = 0,
            port = 0,
            settings = "a = b=c")
    static class EmptyValues {}

    @Test
    void anEmptyListAndZeroDifferFromUnset() {
        var expected = Map.of(
                "groups",
                List.of(),
                "acls",
                List.of(),
                "nodeId",
                0,
                "port",
                List.of(0),
                "settings",
                Map.of("a", "b=c"));
        assertEquals(
                expected, RunnerSupport.readAttributes(EmptyValues.class.getAnnotation(OttlaTest.class), text -> text));
        assertEquals(Map.of("groups", List.of()), Ottla.builder().groups().options);
    }

    @Test
    void aRunnerShowsWhyTheCommandRefusesAnOption() {
        ProcessTest.assertSays(
                IllegalStateException.class, () -> Ottla.builder().nodes(0).startFor("quarkus"), "nodes must be");
    }

    @Test
    void aClientLogsInWithTheClientProperties() throws Exception {
        String password = "a\"b\\c\u20ac";
        var builder =
                Ottla.builder().users("alice=" + password).tls(true).topics("a").topics(List.of(Topic.named("b")));
        try (var kafka = builder.start();
                var admin = Admin.create(kafka.clientProperties())) {
            assertEquals(Map.of("alice", password), kafka.info().security().users());
            assertEquals(Set.of("a", "b"), admin.listTopics().names().get());
        }
    }
}
