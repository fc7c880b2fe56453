package dev.ottla;

import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Starts the broker of an annotation. It is public only for the package {@code dev.ottla.spring}, so use
 * {@link OttlaBuilder#startFor} instead. Its maps have the form of the variable OTTLA_OPTIONS.
 */
public final class RunnerSupport {
    static final String OUTERMOST_SUITE = "";

    private RunnerSupport() {}

    /** Returns the attributes that differ from their defaults. {@code resolve} replaces placeholders in strings. */
    public static Map<String, Object> readAttributes(Annotation annotation, UnaryOperator<String> resolve) {
        var options = new HashMap<String, Object>();
        for (Method attribute : annotation.annotationType().getDeclaredMethods()) {
            Object value = readAttribute(annotation, attribute);
            if (Objects.deepEquals(value, attribute.getDefaultValue())) continue;
            options.put(attribute.getName(), encode(attribute.getName(), value, resolve));
        }
        return options;
    }

    /** The command merges the options with those of {@code ottla exec}. */
    public static Ottla start(String runner, Map<String, Object> options) {
        Ottla broker = BrokerProcess.start(List.of("--runner=" + runner), options);
        // A data directory can hold what the tests of an earlier run have left.
        if (!options.containsKey("dataDir")) broker.lastSetup = OUTERMOST_SUITE;
        return broker;
    }

    /** Tells the broker that the {@code @BeforeAll} methods of a class run next. */
    public static void startSetup(Ottla broker, Class<?> testClass) {
        broker.startSetup(listSuites(testClass).get(0));
    }

    /** Like {@link #startSetup}, but first checks the outer setups, and resets unless one of them has just run. */
    public static void prepareSetup(Ottla broker, Class<?> testClass) {
        var suites = listSuites(testClass);
        var outerSuites = suites.subList(1, suites.size());
        broker.checkSetup(outerSuites);
        // If the last setup is not an outer one, its class has ended, and its teardown may have run.
        if (!outerSuites.contains(broker.lastSetup)) TestLifecycle.beforeTest(broker, true);
        startSetup(broker, testClass);
    }

    /** Fails a test if the reset would remove messages that its class or an outer one has produced for all tests. */
    public static void checkSetup(Ottla broker, Class<?> testClass) {
        broker.checkSetup(listSuites(testClass));
    }

    /** The ids of a class and of those around it. The outermost has the id with which a new broker starts. */
    private static List<String> listSuites(Class<?> testClass) {
        var suites = new ArrayList<String>();
        Class<?> type = testClass;
        for (; type.isMemberClass() && !Modifier.isStatic(type.getModifiers()); type = type.getEnclosingClass()) {
            suites.add(type.getName());
        }
        suites.add(OUTERMOST_SUITE);
        return suites;
    }

    private static Object readAttribute(Annotation annotation, Method attribute) {
        try {
            return attribute.invoke(annotation);
        } catch (ReflectiveOperationException error) {
            throw new IllegalStateException("Cannot read " + attribute + ".", error);
        }
    }

    private static Object encode(String name, Object value, UnaryOperator<String> resolve) {
        if (value instanceof int[] ports) return Arrays.stream(ports).boxed().toList();
        if (value instanceof String text) return resolve.apply(text);
        if (!(value instanceof String[] texts)) return value;
        List<String> items = Arrays.stream(texts).map(resolve).toList();
        return name.equals("settings") ? parseSettings(items) : items;
    }

    private static Map<String, String> parseSettings(List<String> lines) {
        var settings = new HashMap<String, String>();
        for (String line : lines) {
            String[] parts = line.split("=", 2);
            if (parts.length != 2)
                throw new IllegalArgumentException("The option settings needs name=value, not '" + line + "'.");
            settings.put(parts[0].strip(), parts[1].strip());
        }
        return settings;
    }
}
