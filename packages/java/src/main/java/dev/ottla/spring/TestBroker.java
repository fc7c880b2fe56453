package dev.ottla.spring;

import static java.lang.System.Logger.Level.WARNING;

import dev.ottla.Ottla;
import dev.ottla.TestLifecycle;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/** The broker that an {@link EmbeddedOttla} describes. */
final class TestBroker {
    private static final String KAFKA_TEST = "org.springframework.kafka.test.";
    private static final String EMBEDDED_BROKERS = "spring.embedded.kafka.brokers";
    private static final System.Logger LOG = System.getLogger("dev.ottla");
    private static final String CONTROLLER_LISTENER = ",\\s*CONTROLLER:[^,]*|^CONTROLLER:[^,]*,";
    private static final List<String> LISTENERS = List.of("listeners", "advertised.listeners");
    private static final Pattern PORT = Pattern.compile(":(\\d+)\\s*(?=,|$)");
    private static final Pattern PORT_IN_USE = Pattern.compile("cannot use port (\\d+), because it is in use");
    private static final Set<TestBroker> RUNNING = ConcurrentHashMap.newKeySet();

    /** EmbeddedKafkaBroker and then its implementations, as far as the class path has them. */
    static final List<Class<?>> KAFKA_TYPES = Stream.of("Broker", "KraftBroker", "ZKBroker")
            .map(name -> KAFKA_TEST + "EmbeddedKafka" + name)
            .filter(name -> ClassUtils.isPresent(name, null))
            .<Class<?>>map(name -> ClassUtils.resolveClassName(name, null))
            // The classes, unlike the interface, cannot work without Kafka's server.
            .filter(type -> type.isInterface() || ClassUtils.isPresent("kafka.server.KafkaConfig", null))
            .toList();

    final EmbeddedOttla options;
    final Ottla ottla;
    final Set<String> topics = ConcurrentHashMap.newKeySet();
    /** What Spring's environment gets. */
    final Map<String, Object> properties = new HashMap<>();
    /** The fixed ports that the brokers could not take because of another program. */
    final List<Integer> foreignPorts = new ArrayList<>();
    private final String[] ignoredGroups;
    private final String[] ignoredTopics;
    private final Map<String, String> systemProperties = new HashMap<>();
    private ThreadLocal<Object> kafkaCondition = new ThreadLocal<>();

    /** Returns null if the class has none. */
    static EmbeddedOttla annotationOf(Class<?> testClass) {
        // Before Spring 5.3, nested classes inherit nothing from the enclosing class.
        return ClassUtils.isPresent("org.springframework.test.context.TestContextAnnotationUtils", null)
                ? TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedOttla.class)
                : AnnotatedElementUtils.findMergedAnnotation(testClass, EmbeddedOttla.class);
    }

    /** Starts the broker. `resolve` replaces placeholders. */
    TestBroker(EmbeddedOttla options, UnaryOperator<String> resolve, ResourceLoader files) {
        this.options = options;
        Arrays.stream(options.topics()).map(resolve).forEach(topics::add);
        ignoredGroups = Arrays.stream(options.ignoreGroups()).map(resolve).toArray(String[]::new);
        ignoredTopics = Arrays.stream(options.ignoreTopics()).map(resolve).toArray(String[]::new);
        try {
            ottla = start(settings(resolve, files));
        } catch (IOException cause) {
            throw new UncheckedIOException("@EmbeddedOttla cannot prepare the broker's settings: " + cause, cause);
        }
        RUNNING.add(this);
        String ownName = options.bootstrapServersProperty();
        String globalName = System.getProperty(EMBEDDED_BROKERS + ".property", "");
        Stream.of(EMBEDDED_BROKERS, "spring.kafka.bootstrap-servers", ownName, globalName)
                .filter(name -> !name.isBlank())
                .forEach(name -> systemProperties.put(name, ottla.bootstrapServers()));
        System.getProperties().putAll(systemProperties);
        properties.putAll(systemProperties);
        if (options.registry()) properties.put("spring.kafka.properties.schema.registry.url", ottla.registryUrl());
    }

    private Properties settings(UnaryOperator<String> resolve, ResourceLoader files) throws IOException {
        var settings = new Properties();
        settings.setProperty("num.partitions", String.valueOf(options.partitions()));
        settings.setProperty("default.replication.factor", String.valueOf(options.count()));
        if (!options.brokerPropertiesLocation().isBlank()) {
            var file = files.getResource(resolve.apply(options.brokerPropertiesLocation()));
            PropertiesLoaderUtils.loadProperties(file)
                    .forEach((name, text) -> settings.put(name, resolve.apply((String) text)));
        }
        for (String line : options.brokerProperties()) settings.load(new StringReader(resolve.apply(line)));
        if (!settings.containsKey("broker.id")) settings.putIfAbsent("node.id", "0");
        ignore(settings, "port", "Kafka 3.0 removed that setting. Use the attribute ports");
        ignore(settings, "(metadata\\.)?log\\.dirs?", "the data is in memory");
        ignore(settings, "zookeeper\\..*", "there is no ZooKeeper");
        if (options.zookeeperPort() != 0) LOG.log(WARNING, "@EmbeddedOttla ignores zookeeperPort, because there is no ZooKeeper.");
        ignore(settings, "process\\.roles|controller\\.(listener\\.names|quorum\\.(voters|bootstrap\\.servers))",
                "ottla configures its own controller");
        if (options.count() > 1) {
            // These stay in the file, so that the broker can reject a listener that would lose its security.
            warnOfIgnored(settings, ".*listener.*|security\\.inter\\.broker\\.protocol",
                    "each broker of a cluster has one PLAINTEXT listener on localhost. Only its port can be set");
        }
        // @EmbeddedKafka with KRaft wants a listener CONTROLLER, and knows the protocol of EXTERNAL.
        for (String name : LISTENERS) {
            settings.computeIfPresent(name, (key, list) -> list.toString().replaceAll(CONTROLLER_LISTENER, ""));
        }
        if (settings.getProperty("listeners", "").contains("EXTERNAL:")) {
            settings.putIfAbsent("listener.security.protocol.map", "EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT");
        }
        return settings;
    }

    /** Many tests have such settings without depending on them, so they are not errors. */
    private static void ignore(Properties settings, String pattern, String reason) {
        warnOfIgnored(settings, pattern, reason);
        settings.keySet().removeIf(name -> name.toString().matches(pattern));
    }

    private static void warnOfIgnored(Properties settings, String pattern, String reason) {
        var names = settings.stringPropertyNames().stream().filter(name -> name.matches(pattern)).sorted().toList();
        if (names.isEmpty()) return;
        LOG.log(WARNING, "@EmbeddedOttla ignores " + String.join(", ", names) + ", because " + reason + ".");
    }

    /** One port for each broker. */
    private int[] ports(Properties settings) {
        int[] ports = options.ports().clone();
        if (ports.length != 1) {
            if (ports.length == options.count()) return ports;
            throw new IllegalArgumentException("@EmbeddedOttla has count = " + options.count() + ", but ports = "
                    + Arrays.toString(ports) + ". Give each broker a port, or 0 for a free one.");
        }
        var listener = PORT.matcher(settings.getProperty("listeners", ""));
        int first = listener.find() ? Integer.parseInt(listener.group(1)) : ports[0];
        if (ports[0] != 0 && ports[0] != first) {
            LOG.log(WARNING, "@EmbeddedOttla ignores ports = " + ports[0] + ", because the setting listeners overrides it.");
        }
        return IntStream.range(0, options.count()).map(index -> first == 0 ? 0 : first + index).toArray();
    }

    /** With KRaft, @EmbeddedKafka ignores fixed ports. So cached contexts and parallel JVMs can ask for the same one. */
    private Ottla start(Properties settings) throws IOException {
        int[] ports = ports(settings);
        for (int port : ports) {
            if (RUNNING.stream().anyMatch(other -> (other.ottla.bootstrapServers() + ",").contains(":" + port + ","))) {
                replaceWithFreePort(port, settings, ports, "the broker of another test context uses that port");
            }
        }
        while (true) {
            try {
                return start(settings, ports);
            } catch (IllegalStateException failure) {
                var inUse = PORT_IN_USE.matcher(failure.getMessage());
                if (!inUse.find()) throw failure;
                // A single broker can have several listeners, which all move with its first one.
                int port = ports.length == 1 ? ports[0] : Integer.parseInt(inUse.group(1));
                if (port == 0 || IntStream.of(ports).noneMatch(fixed -> fixed == port)) throw failure;
                foreignPorts.add(port);
                replaceWithFreePort(port, settings, ports, "a port that it needs is in use");
            }
        }
    }

    private static void replaceWithFreePort(int port, Properties settings, int[] ports, String reason) {
        LOG.log(WARNING, "The broker takes a free port instead of " + port + ", because " + reason
                + ". A hard-coded address does not reach this broker, so use ${" + EMBEDDED_BROKERS + "}.");
        Arrays.setAll(ports, index -> ports[index] == port ? 0 : ports[index]);
        // The listeners keep their names, and with them their security.
        for (String name : LISTENERS) settings.computeIfPresent(name, (key, list) -> PORT.matcher("" + list).replaceAll(":0"));
    }

    private Ottla start(Properties settings, int[] ports) throws IOException {
        var builder = Ottla.builder().nodes(options.count()).registry(options.registry()).strict(options.strict());
        builder.ignoreGroups(ignoredGroups).ignoreTopics(ignoredTopics);
        if (options.resetQuietPeriod() != -1) builder.resetQuietPeriod(Duration.ofMillis(options.resetQuietPeriod()));
        topics.forEach(topic -> builder.topics(topic + ":" + options.partitions()));
        if (options.count() > 1 || !settings.containsKey("listeners")) builder.ports(ports);
        // In a file, the rack describes one node, so a cluster would not use it.
        if (settings.containsKey("broker.rack")) builder.setting("broker.rack", settings.get("broker.rack"));
        // As in Kafka, an unknown setting in a file causes only a warning.
        Path file = Files.createTempFile("ottla-", ".properties");
        try {
            try (var out = Files.newOutputStream(file)) {
                settings.store(out, null);
            }
            builder.arguments("--file", file.toString());
            return builder.start();
        } finally {
            Files.delete(file);
        }
    }

    /** `type` is Ottla or one of KAFKA_TYPES. */
    Object as(Class<?> type) {
        return type == Ottla.class ? ottla : new KafkaBrokerMethods(this).proxy(type);
    }

    /** Tests without a context often get their broker from EmbeddedKafkaCondition.getBroker(), which has no setter. */
    @SuppressWarnings("unchecked")
    void offerToKafkaCondition() {
        if (KAFKA_TYPES.isEmpty()) return;
        Class<?> condition = ClassUtils.resolveClassName(KAFKA_TEST + "condition.EmbeddedKafkaCondition", null);
        kafkaCondition = (ThreadLocal<Object>) ReflectionTestUtils.getField(condition, "BROKERS");
        kafkaCondition.set(as(KAFKA_TYPES.get(0)));
    }

    void beforeTest() {
        if (!RUNNING.contains(this)) return;
        // Another context may have started its broker since this one was last used.
        System.getProperties().putAll(systemProperties);
        TestLifecycle.beforeTest(ottla, options.resetBeforeEach());
    }

    /** `failure` is null if the test has passed. */
    void afterTest(Throwable failure) {
        if (RUNNING.contains(this)) TestLifecycle.afterTest(ottla, failure);
    }

    void close() {
        if (!RUNNING.remove(this)) return;
        kafkaCondition.remove();
        // EMBEDDED_BROKERS stays, as with @EmbeddedKafka: later contexts without a broker may have it as a placeholder.
        systemProperties.forEach((name, address) -> {
            if (!name.equals(EMBEDDED_BROKERS)) System.getProperties().remove(name, address);
        });
        ottla.close();
    }
}
