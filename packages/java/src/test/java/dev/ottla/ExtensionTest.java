package dev.ottla;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.*;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.*;
import org.junit.platform.launcher.listeners.*;

/** Runs the static classes below with a JUnit of their own. Surefire does not run them itself. */
class ExtensionTest {
    private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

    /** Returns the messages of the failures. */
    static List<String> run(boolean isParallel, int passing, Class<?>... classes) {
        SEEN.clear();
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(Arrays.stream(classes)
                                        .map(DiscoverySelectors::selectClass)
                                        .toList())
                                .configurationParameters(Map.of(
                                        "junit.jupiter.execution.parallel.enabled", "" + isParallel,
                                        "junit.jupiter.execution.parallel.mode.default", "concurrent",
                                        "junit.jupiter.execution.parallel.config.strategy", "fixed",
                                        "junit.jupiter.execution.parallel.config.fixed.parallelism", "4"))
                                .build(),
                        listener);
        var failures = listener.getSummary().getFailures().stream()
                .map(each -> describe(each.getException()))
                .toList();
        assertEquals(passing, listener.getSummary().getTestsSucceededCount(), failures.toString());
        return failures;
    }

    private static String describe(Throwable failure) {
        return failure + (failure.getSuppressed().length == 0 ? "" : " " + List.of(failure.getSuppressed()));
    }

    private static void writesTheOnlyMessage(Ottla kafka) {
        SEEN.add(kafka.bootstrapServers());
        String value = UUID.randomUUID().toString();
        kafka.produce("orders", NewMessage.of(value));
        assertEquals(
                List.of(value),
                kafka.messages("orders").stream().map(Message::valueText).toList());
    }

    @OttlaTest(topics = "orders")
    static class OwnBrokers {
        Ottla field;

        @RepeatedTest(2)
        void test(Ottla kafka) {
            assertSame(field, kafka);
            kafka.createTopics("new");
            writesTheOnlyMessage(kafka);
        }
    }

    @OttlaTest(topics = "orders")
    static class Shared {
        static Ottla field;

        @BeforeAll
        static void prepare(Ottla kafka) {
            assertSame(field, kafka);
            kafka.createTopics("new");
        }

        @RepeatedTest(8)
        void test(Ottla kafka) {
            assertSame(field, kafka);
            assertEquals(List.of(), kafka.messages("new"));
            writesTheOnlyMessage(kafka);
        }

        @Nested
        class Inner {
            @Test
            void test(Ottla kafka) {
                assertSame(field, kafka);
                writesTheOnlyMessage(kafka);
            }
        }
    }

    @Test
    void classesWithEqualOptionsReuseOneBrokerAndEachTestStartsClean() {
        assertEquals(List.of(), run(false, 11, OwnBrokers.class, Shared.class));
        assertEquals(1, SEEN.size());
        assertNull(Shared.field);
    }

    @OttlaTest(registryUrl = "http://localhost:1")
    static class ExternalRegistry {
        @RepeatedTest(2)
        void test(Ottla kafka) {
            SEEN.add(kafka.bootstrapServers());
            kafka.createTopics("new");
        }
    }

    @Test
    void aBrokerWithAnExternalRegistryCanBeReused() {
        assertEquals(List.of(), run(false, 2, ExternalRegistry.class));
        assertEquals(1, SEEN.size());
    }

    @OttlaTest(topics = "orders")
    static class Meeting {
        static final CyclicBarrier BOTH = new CyclicBarrier(2);

        @RepeatedTest(2)
        void test(Ottla kafka) throws Exception {
            BOTH.await(60, SECONDS);
            writesTheOnlyMessage(kafka);
        }
    }

    @Test
    void testsThatRunAtTheSameTimeHaveDifferentBrokers() {
        assertEquals(List.of(), run(true, 2, Meeting.class));
        assertEquals(2, SEEN.size());
    }

    @Test
    void parallelTestsThatShareABrokerTakeTurns() {
        assertEquals(List.of(), run(true, 9, Shared.class));
    }

    @OttlaTest(resetBeforeEach = false)
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class Keeping {
        Ottla kafka;

        @BeforeAll
        void prepare() {
            kafka.produce("catalog", NewMessage.of("tea"));
        }

        @RepeatedTest(2)
        void test() {
            assertEquals(1, kafka.messages("catalog").size());
        }
    }

    @Test
    void withoutAResetTheMessagesOfBeforeAllStay() {
        assertEquals(List.of(), run(false, 2, Keeping.class));
    }

    @OttlaTest(topics = "orders")
    static class ProducesOnce {
        @BeforeAll
        static void prepare(Ottla kafka) {
            kafka.produce("orders", NewMessage.of("tea"));
        }

        @RepeatedTest(2)
        void test() {}
    }

    @OttlaTest(topics = "orders")
    @TestClassOrder(ClassOrderer.ClassName.class)
    static class NestedSetups {
        static Ottla kafka;

        @TestInstance(TestInstance.Lifecycle.PER_CLASS)
        abstract static class Producing {
            @AfterEach
            void produce() {
                kafka.produce("orders", NewMessage.of("tea"));
            }

            @AfterAll
            void produceAtTheEnd() {
                produce();
            }

            @Test
            void test() {}
        }

        @Nested
        class A extends Producing {}

        @Nested
        class B extends Producing {
            @BeforeAll
            void prepare() {
                produce();
            }
        }

        @Nested
        class C extends Producing {}

        @Nested
        class D extends Producing {
            @BeforeAll
            void prepare() {
                produce();
                kafka.snapshot();
            }
        }
    }

    @Test
    void onlyTheTestsWhoseBeforeAllHasProducedFail() {
        String error = "java.lang.AssertionError: .*to orders .*@BeforeEach.*snapshot.*reset.*";
        assertLinesMatch(Collections.nCopies(3, error), run(false, 3, ProducesOnce.class, NestedSetups.class));
        assertLinesMatch(Collections.nCopies(2, error), run(false, 9, Shared.class, ProducesOnce.class));
    }

    @OttlaTest(topics = "orders", waitTimeout = 3_600_000)
    @TestMethodOrder(MethodOrderer.MethodName.class)
    static class TimesOut {
        static Ottla kafka;

        @RepeatedTest(4)
        @Timeout(value = 200, unit = TimeUnit.MILLISECONDS)
        void first(RepetitionInfo info) {
            switch (info.getCurrentRepetition()) {
                case 1 -> kafka.waitForMessages("orders", 1);
                case 2 -> kafka.waitForMessages("orders", 1, message -> true);
                case 3 -> kafka.waitForGroup("billing");
                default -> kafka.expectMessages("orders", 1);
            }
        }

        @Test
        void last() {
            writesTheOnlyMessage(kafka);
        }
    }

    @Test
    void aTimeoutInterruptsAWaitAndSparesTheNextTest() {
        var failures = assertTimeoutPreemptively(Duration.ofMinutes(2), () -> run(false, 1, TimesOut.class));
        assertLinesMatch(Collections.nCopies(4, ".*TimeoutException.*interrupted.*"), failures);
    }

    @OttlaTest
    static class UnusedFaults {
        @Test
        void fails(Ottla kafka) {
            kafka.inject(new Fault().api("Produce").loseResponse());
        }

        @Test
        void isAborted(Ottla kafka) {
            fails(kafka);
            Assumptions.abort();
        }

        @Test
        void passes(Ottla kafka) {
            kafka.inject(new Fault().api("Produce").loseResponse().optional());
        }
    }

    @Test
    void aFaultThatNeverHitsFailsOnlyItsOwnTest() {
        assertLinesMatch(List.of("(?s)java.lang.AssertionError: .*Produce.*"), run(false, 1, UnusedFaults.class));
    }

    @OttlaTest(topics = "orders", resetQuietPeriod = 20)
    static class NeverCommits {
        static KafkaConsumer<String, String> audit;
        static String log;

        @BeforeAll
        static void start(Ottla kafka) {
            Map<String, Object> settings = Map.of(
                    "bootstrap.servers",
                    kafka.bootstrapServers(),
                    "group.id",
                    "audit",
                    "enable.auto.commit",
                    false,
                    "auto.offset.reset",
                    "earliest",
                    "fetch.max.wait.ms",
                    10);
            audit = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
            audit.subscribe(List.of("orders"));
        }

        @AfterAll
        static void stop(Ottla kafka) {
            audit.close();
            log = kafka.process().describe();
        }

        @RepeatedTest(3)
        void test(Ottla kafka, RepetitionInfo info) {
            if (info.getCurrentRepetition() == 1) {
                kafka.produce("orders", NewMessage.of("tea"));
                assertEquals(1, audit.poll(Duration.ofMinutes(1)).count());
            }
            throw new IllegalStateException("failed");
        }
    }

    private static boolean hasResetWarning(Class<? extends NeverCommits> testClass) {
        assertLinesMatch(Collections.nCopies(3, ".*failed"), run(false, 0, testClass));
        return NeverCommits.log.contains("a reset gave up waiting");
    }

    @Test
    void aResetThatGivesUpWarnsAndAddsNothingToLaterFailures() {
        assertTrue(hasResetWarning(NeverCommits.class));
    }

    @OttlaTest(
            topics = "orders",
            ignoreGroups = {"other", "au*"})
    static class IgnoresGroup extends NeverCommits {}

    @OttlaTest(topics = "orders", ignoreTopics = "orders")
    static class IgnoresTopic extends NeverCommits {}

    @OttlaTest(topics = "orders", resetQuietPeriod = 0)
    static class DoesNotWait extends NeverCommits {}

    @Test
    void anAttributeKeepsTheResetFromWaitingForAGroup() {
        assertFalse(hasResetWarning(IgnoresGroup.class));
        assertFalse(hasResetWarning(IgnoresTopic.class));
        assertFalse(hasResetWarning(DoesNotWait.class));
    }
}
