package dev.ottla.spring;

import dev.ottla.Ottla;
import dev.ottla.RunnerSupport;
import dev.ottla.TestLifecycle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.io.ResourceLoader;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/** The broker that an {@link EmbeddedOttla} describes. */
final class TestBroker {
    private static final String KAFKA_TEST = "org.springframework.kafka.test.";
    private static final String EMBEDDED_BROKERS = "spring.embedded.kafka.brokers";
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
    final BrokerSetup setup;
    final Ottla ottla;
    final Set<String> topics = ConcurrentHashMap.newKeySet();
    /** What Spring's environment gets. */
    final Map<String, Object> properties = new HashMap<>();

    private final Map<String, String> systemProperties = new HashMap<>();
    /** The threads of the running tests. */
    private final Set<Thread> testThreads = new HashSet<>();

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
        try {
            setup = new BrokerSetup(options, resolve, files);
            ottla = setup.start(TestBroker::isPortOfRunningBroker);
        } catch (IOException cause) {
            throw new UncheckedIOException("@EmbeddedOttla cannot prepare the broker's settings: " + cause, cause);
        }
        RUNNING.add(this);
        setup.topics.forEach(topic -> topics.add(topic.split(":")[0]));
        String ownName = options.bootstrapServersProperty();
        String globalName = System.getProperty(EMBEDDED_BROKERS + ".property", "");
        Stream.of(EMBEDDED_BROKERS, "spring.kafka.bootstrap-servers", ownName, globalName)
                .filter(name -> !name.isBlank())
                .forEach(name -> systemProperties.put(name, ottla.bootstrapServers()));
        System.getProperties().putAll(systemProperties);
        properties.putAll(systemProperties);
        var clientProperties = ottla.clientProperties();
        // It would override a spring.kafka.bootstrap-servers of the test itself.
        clientProperties.remove("bootstrap.servers");
        if (ottla.registryUrl() != null) clientProperties.put("schema.registry.url", ottla.registryUrl());
        clientProperties.forEach((name, value) -> properties.put("spring.kafka.properties." + name, value));
    }

    private static boolean isPortOfRunningBroker(int port) {
        return RUNNING.stream().anyMatch(broker -> (broker.ottla.bootstrapServers() + ",").contains(":" + port + ","));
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

    synchronized void beforeClass(Class<?> testClass) {
        if (RUNNING.contains(this) && options.resetBeforeEach() && testThreads.isEmpty()) {
            RunnerSupport.prepareSetup(ottla, testClass);
        }
    }

    /** Skips the reset while another test runs. Tests that start together wait for one reset. */
    synchronized void beforeTest(Class<?> testClass) {
        if (!RUNNING.contains(this)) return;
        // Another context may have started its broker since this one was last used.
        System.getProperties().putAll(systemProperties);
        if (options.resetBeforeEach()) RunnerSupport.checkSetup(ottla, testClass);
        if (testThreads.isEmpty()) TestLifecycle.beforeTest(ottla, options.resetBeforeEach());
        testThreads.add(Thread.currentThread());
    }

    /** The last running test checks the faults. `failure` is null if the test has passed. */
    synchronized void afterTest(Throwable failure) {
        testThreads.remove(Thread.currentThread());
        if (RUNNING.contains(this) && testThreads.isEmpty()) TestLifecycle.afterTest(ottla, failure);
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
