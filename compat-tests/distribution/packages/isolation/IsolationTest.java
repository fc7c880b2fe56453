import static org.junit.jupiter.api.Assertions.*;

import dev.ottla.*;
import dev.ottla.Results.Snapshot;
import dev.ottla.spring.EmbeddedOttla;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.junit.jupiter.api.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.*;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/**
 * Each test must find the broker as it would if it ran alone, and a setup only what the setups directly before it have
 * left. The static classes run in a JUnit of their own, because some of their tests must fail. Only classes with a
 * Spring context need the annotation Autowired.
 */
class IsolationTest {
    private static final String APPEND_TIME = "log.message.timestamp.type=LogAppendTime";
    private static final Duration YEAR = Duration.ofDays(365);
    private static final String REFUSED = ": The reset before each test removes .*";

    /** Runs the classes in this order, and their nested classes in that of their names. */
    private static void assertVerdicts(List<Class<?>> classes, int passing, String... failures) {
        var listener = new SummaryGeneratingListener();
        var selectors = classes.stream().map(DiscoverySelectors::selectClass).toList();
        var request = LauncherDiscoveryRequestBuilder.request().selectors(selectors).build();
        LauncherFactory.create().execute(request, listener);
        var found = listener.getSummary().getFailures().stream()
                .map(each -> each.getTestIdentifier().getDisplayName() + ": " + each.getException().getMessage())
                .toList();
        assertLinesMatch(List.of(failures), found, found.toString());
        assertEquals(passing, listener.getSummary().getTestsSucceededCount());
    }

    private static void changeState(Ottla kafka) {
        kafka.advanceTime(YEAR);
        kafka.produce("orders", NewMessage.of("left over"));
        kafka.inject(new Fault().api("Produce").topic("probe").error("INVALID_RECORD").optional());
    }

    private static Snapshot seed(Ottla kafka, String value) {
        kafka.produce("orders", NewMessage.of(value));
        return kafka.snapshot();
    }

    /** Expects these messages, the preferred leaders, no fault and the real time. */
    private static void assertFinds(Ottla kafka, String... values) {
        assertEquals(List.of(values), kafka.messages("orders").stream().map(Message::valueText).toList());
        var serializer = new StringSerializer();
        try (var producer = new KafkaProducer<>(kafka.clientProperties(), serializer, serializer)) {
            for (var partition : producer.partitionsFor("probe")) {
                assertEquals(partition.replicas()[0], partition.leader());
            }
            var written = assertDoesNotThrow(() -> producer.send(new ProducerRecord<>("probe", "")).get());
            double aheadMs = written.timestamp() - System.currentTimeMillis();
            assertEquals(0, Math.round(aheadMs / YEAR.toMillis()));
        }
    }

    abstract static class Produces {
        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            changeState(kafka);
        }

        @Test
        void isRefused() {}
    }

    abstract static class Restores {
        static Snapshot snapshot;

        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            assertFinds(kafka);
            snapshot = seed(kafka, "own");
        }

        @AfterAll
        static void finish(@Autowired Ottla kafka) {
            changeState(kafka);
        }

        @RepeatedTest(2)
        void findsOnlyItsSnapshot(@Autowired Ottla kafka) {
            assertFinds(kafka);
            kafka.restore(snapshot);
            assertFinds(kafka, "own");
            changeState(kafka);
        }
    }

    @TestClassOrder(ClassOrderer.ClassName.class)
    abstract static class Suites {
        static Snapshot outer;

        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            assertFinds(kafka);
            outer = seed(kafka, "outer");
        }

        @AfterEach
        void finish(@Autowired Ottla kafka) {
            changeState(kafka);
        }

        @Test
        void fails(@Autowired Ottla kafka) {
            assertFinds(kafka);
            fail("on purpose");
        }

        @Test
        void isAborted(@Autowired Ottla kafka) {
            assertFinds(kafka);
            Assumptions.abort();
        }

        @Nested
        class A_AfterATest extends Restores {}

        @Nested
        @TestInstance(TestInstance.Lifecycle.PER_CLASS)
        class B_AfterATeardown {
            @BeforeAll
            void prepare(@Autowired Ottla kafka) {
                assertFinds(kafka);
                kafka.restore(outer);
                assertFinds(kafka, "outer");
            }

            @Test
            @Disabled
            void isSkipped() {}

            @Nested
            class AfterTheOuterSetup {
                @BeforeAll
                static void prepare(@Autowired Ottla kafka) {
                    assertFinds(kafka, "outer");
                }

                @RepeatedTest(2)
                void startsClean(@Autowired Ottla kafka) {
                    assertFinds(kafka);
                }
            }
        }

        @Nested
        class C_Produces extends Produces {
            @Nested
            class InARefusedClass extends Restores {}
        }

        @Nested
        class D_AfterARefusedClass extends Restores {}
    }

    private static void assertIsolated(Class<? extends Produces> first, Class<? extends Suites> second) {
        assertVerdicts(List.of(first, second), 6,
                "isRefused.*" + REFUSED, "fails.*: on purpose", "isRefused.*" + REFUSED, "InARefusedClass" + REFUSED);
    }

    @OttlaTest(topics = {"orders", "probe"}, settings = APPEND_TIME)
    interface WithJUnit {}

    static class JUnitProduces extends Produces implements WithJUnit {}

    static class JUnitSuites extends Suites implements WithJUnit {}

    @Test
    void classesThatReuseABrokerAndTheirInheritedNestedClassesAreIsolated() {
        assertIsolated(JUnitProduces.class, JUnitSuites.class);
    }

    @EmbeddedOttla(topics = {"orders:1", "probe"}, settings = APPEND_TIME, resetBeforeEach = true)
    interface WithSpring {}

    static class PlainProduces extends Produces implements WithSpring {}

    static class PlainSuites extends Suites implements WithSpring {}

    @Test
    void springClassesWithoutAContextAreIsolated() {
        assertIsolated(PlainProduces.class, PlainSuites.class);
    }

    static class NoBeans {}

    @SpringJUnitConfig(NoBeans.class)
    interface WithContext extends WithSpring {}

    @TestClassOrder(ClassOrderer.ClassName.class)
    static class ContextSuites implements WithContext {
        @Nested
        class A_LoadsTheContext extends Produces {}

        @Nested
        class B_AfterARefusedClass extends Restores {}

        @Nested
        @TestInstance(TestInstance.Lifecycle.PER_CLASS)
        class C_AfterATeardown extends Restores {}
    }

    static class ContextProduces extends Produces implements WithContext {}

    static class ContextRestores extends Restores implements WithContext {}

    @Test
    void classesThatShareASpringContextAreIsolated() {
        assertVerdicts(List.of(ContextSuites.class, ContextProduces.class, ContextRestores.class), 6,
                "isRefused.*" + REFUSED, "isRefused.*" + REFUSED);
    }

    /** Writes with its own client, because produce() would be refused. */
    private static void send(Ottla kafka, String value) {
        var serializer = new StringSerializer();
        try (var producer = new KafkaProducer<>(kafka.clientProperties(), serializer, serializer)) {
            assertDoesNotThrow(() -> producer.send(new ProducerRecord<>("orders", value)).get());
        }
    }

    abstract static class Seeds {
        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            send(kafka, "seed");
        }
    }

    abstract static class FindsTheSeed {
        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            assertFinds(kafka, "seed");
        }

        @AfterAll
        static void finish(@Autowired Ottla kafka) {
            changeState(kafka);
        }

        @Test
        @Disabled
        void isSkipped() {}
    }

    abstract static class MissesTheSeed {
        @BeforeAll
        static void prepare(@Autowired Ottla kafka) {
            assertFinds(kafka);
            var deserializer = new StringDeserializer();
            try (var consumer = new KafkaConsumer<>(kafka.clientProperties(), deserializer, deserializer)) {
                consumer.beginningOffsets(List.of(new TopicPartition("orders", 0)));
            }
        }

        @Test
        void passesWithAWarning() {}
    }

    @TestClassOrder(ClassOrderer.ClassName.class)
    abstract static class SeededSuites extends Seeds {
        @Nested
        class A_AfterTheOuterSetup extends FindsTheSeed {}

        @Nested
        class B_AfterATeardownWithoutATest extends MissesTheSeed {}
    }

    static class JUnitSeeds extends SeededSuites implements WithJUnit {}

    static class PlainSeeds extends SeededSuites implements WithSpring {}

    /** Spring gives no context to a nested class that is inherited. */
    @TestClassOrder(ClassOrderer.ClassName.class)
    static class ContextSeeds extends Seeds implements WithContext {
        @Nested
        class A_AfterTheOuterSetup extends FindsTheSeed {}

        @Nested
        class B_AfterATeardownWithoutATest extends MissesTheSeed {}
    }

    @Test
    void aNestedSetupFindsTheMessagesOfTheOuterSetupButOfNoTeardown() {
        // The first class leaves a used broker for the second.
        assertVerdicts(List.of(JUnitProduces.class, JUnitSeeds.class, PlainSeeds.class, ContextSeeds.class), 3,
                "isRefused.*" + REFUSED);
    }

    @OttlaTest(nodes = 3, topics = {"orders", "probe:3"}, settings = APPEND_TIME)
    static class Kills {
        static Ottla kafka;

        @Test
        void killsANode() {
            kafka.kill(2);
        }

        @Nested
        class AfterAKill extends Restores {}
    }

    @Test
    void aSetupAfterAKillFindsThePreferredLeaders() {
        assertVerdicts(List.of(Kills.class), 3);
    }

    @OttlaTest(topics = {"orders", "probe"}, resetBeforeEach = false)
    static class Keeps {
        @BeforeAll
        static void prepare(Ottla kafka) {
            kafka.produce("orders", NewMessage.of("outer"));
        }

        @Nested
        class Inner {
            @BeforeAll
            static void prepare(Ottla kafka) {
                kafka.produce("orders", NewMessage.of("inner"));
            }

            @Test
            void findsBoth(Ottla kafka) {
                assertFinds(kafka, "outer", "inner");
            }
        }
    }

    @Test
    void withoutResetsANestedClassKeepsTheMessages() {
        assertVerdicts(List.of(Keeps.class), 1);
    }
}
