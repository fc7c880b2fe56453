package checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import dev.ottla.Fault;
import dev.ottla.Idle;
import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.logging.Logger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Drives Spring's test support as a test runner does. It needs no spring-kafka-test. */
class ContextsTest {
    private static final String SERVERS = "spring.kafka.bootstrap-servers";
    private static final String EMBEDDED = "spring.embedded.kafka.brokers";
    private static final List<String> STOPPED = new ArrayList<>();
    private final List<Run> runs = new ArrayList<>();

    static class Beans {
        /** It does not depend on the broker, as little as a listener does. */
        @Bean
        @ConditionalOnProperty(EMBEDDED)
        DisposableBean client(Environment environment) {
            return () -> {
                String[] address = environment.getProperty(EMBEDDED).split("[:,]");
                new Socket(address[0], Integer.parseInt(address[1])).close();
                STOPPED.add(environment.getProperty(EMBEDDED));
            };
        }
    }

    @ContextConfiguration(classes = Beans.class)
    abstract static class Base {}

    private class Run {
        final TestContextManager manager;
        final Ottla kafka;

        Run(Class<?> testClass) {
            manager = new TestContextManager(testClass);
            kafka = manager.getTestContext().getApplicationContext().getBean(Ottla.class);
            runs.add(this);
        }

        String property(String name) {
            return manager.getTestContext().getApplicationContext().getEnvironment().getProperty(name);
        }

        void test(Runnable body) throws Exception {
            var method = Object.class.getMethod("toString");
            manager.beforeTestMethod(this, method);
            body.run();
            manager.afterTestMethod(this, method, null);
        }

        void close() {
            manager.getTestContext().markApplicationContextDirty(null);
        }
    }

    @AfterEach
    void closeContexts() {
        runs.forEach(Run::close);
    }

    @EmbeddedOttla(topics = "a")
    static class Plain extends Base {}

    static class Inherits extends Plain {}

    @Retention(RetentionPolicy.RUNTIME)
    @EmbeddedOttla(topics = "a", resetBeforeEach = true, bootstrapServersProperty = "app.kafka")
    @interface Composed {}

    @Composed
    static class Resets extends Base {}

    @Test
    void eachContextHasItsOwnBrokerAndAddress() throws Exception {
        Run first = new Run(Plain.class);
        Run second = new Run(Resets.class);
        assertThat(new Run(Inherits.class).kafka).isSameAs(first.kafka);
        assertThat(first.property(SERVERS)).isEqualTo(first.kafka.bootstrapServers())
                .isNotEqualTo(second.property(SERVERS));
        assertThat(second.property("app.kafka")).isEqualTo(second.kafka.bootstrapServers());
        assertThat(System.getProperty(EMBEDDED)).isEqualTo(second.kafka.bootstrapServers());
        first.test(() -> assertThat(System.getProperty(EMBEDDED)).isEqualTo(first.kafka.bootstrapServers()));
    }

    @Test
    void theBrokerIsThereForConditionsAndStopsAfterTheBeans() {
        Run run = new Run(Plain.class);
        run.close();
        assertThat(STOPPED).contains(run.kafka.bootstrapServers());
        assertThatThrownBy(run.kafka::groups).hasMessageContaining("closed");
        assertThat(System.getProperty(SERVERS)).isNull();
    }

    @Test
    void messagesStayUnlessTheAnnotationAsksForAReset() throws Exception {
        Run keeps = new Run(Plain.class);
        Run resets = new Run(Resets.class);
        for (Run run : runs) run.test(() -> run.kafka.produce("a", NewMessage.of("old")));
        keeps.test(() -> assertThat(keeps.kafka.messages("a")).hasSize(1));
        resets.test(() -> assertThat(resets.kafka.messages("a")).isEmpty());
    }

    @Test
    void aResetSparesARunningTestAndReportsTheMessagesOfBeforeAll() throws Exception {
        Run run = new Run(Resets.class);
        run.test(() -> {
            run.kafka.produce("a", NewMessage.of("running"));
            var otherTest = new FutureTask<>(() -> {
                run.test(() -> {});
                return run.kafka.messages("a");
            });
            new Thread(otherTest).start();
            assertThat(otherTest).succeedsWithin(Duration.ofMinutes(1)).asInstanceOf(LIST).hasSize(1);
        });
        run.test(() -> assertThat(run.kafka.messages("a")).isEmpty());

        run.manager.beforeTestClass();
        run.kafka.produce("a", NewMessage.of("once"));
        assertThatThrownBy(() -> run.test(() -> {})).hasMessageContaining("@BeforeEach");
        run.manager.beforeTestClass();
        run.test(() -> assertThat(run.kafka.messages("a")).isEmpty());
    }

    @Test
    void aFaultThatNeverHitsFailsItsTestAndNoOther() throws Exception {
        Run run = new Run(Plain.class);
        assertThatThrownBy(() -> run.test(() -> run.kafka.inject(new Fault().api("Produce").loseResponse())))
                .isInstanceOf(AssertionError.class).hasMessageContaining("Produce");
        run.test(() -> {});
        Run resets = new Run(Resets.class);
        resets.kafka.inject(new Fault().api("Produce").loseResponse());
        assertThatThrownBy(() -> resets.test(() -> {})).hasMessageContaining("Produce");
    }

    @EmbeddedOttla(topics = {"a", "b"}, resetBeforeEach = true, resetQuietPeriod = 20,
            ignoreGroups = "${ignored:metrics}", ignoreTopics = "b")
    static class Ignores extends Base {}

    @Test
    void anUncommittedRecordFailsAWaitUnlessItIsIgnored() throws Exception {
        Run run = new Run(Ignores.class);
        waitWithUncommittedRecord(run, "metrics", "a");
        waitWithUncommittedRecord(run, "mailer", "b");
        assertThatThrownBy(() -> waitWithUncommittedRecord(run, "audit", "a"))
                .hasMessageContaining("group audit has not committed");
    }

    private static void waitWithUncommittedRecord(Run run, String group, String topic) throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", run.kafka.bootstrapServers(), "group.id", group,
                "enable.auto.commit", false, "auto.offset.reset", "earliest", "fetch.max.wait.ms", 10);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            run.test(() -> run.kafka.produce(topic, NewMessage.of("tea")));
            assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
            run.kafka.withTimeout(Duration.ZERO).waitForIdle(new Idle().allowNoInput());
        }
    }

    @EmbeddedOttla(brokerProperties = {"listeners=PLAINTEXT://localhost:${fixed}", "port=${fixed}", "log.dir=/no/such"})
    static class Listens extends Base {}

    @EmbeddedOttla(kraft = true, brokerProperties = {
        "listeners=EXTERNAL://localhost:${fixed},CONTROLLER://localhost:0", "controller.listener.names=CONTROLLER",
        "listener.security.protocol.map=EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT"})
    static class ListensWithKraft extends Base {}

    @Test
    void aFixedPortIsUsedIfItIsFree() throws Exception {
        String address;
        try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            System.setProperty("fixed", String.valueOf(other.getLocalPort()));
            address = "localhost:" + other.getLocalPort();
            assertThatThrownBy(() -> new Run(NamesThePort.class)).hasStackTraceContaining("app.kafka refers to port");
            Run moved = new Run(Listens.class);
            assertThat(moved.property(SERVERS)).isEqualTo(moved.kafka.bootstrapServers()).isNotEqualTo(address);
            moved.close();
        }
        Run first = new Run(Listens.class);
        Run second = new Run(ListensWithKraft.class);
        assertThat(first.property(SERVERS)).isEqualTo(address).isNotEqualTo(second.property(SERVERS));
        runs.forEach(Run::close);
        assertThat(new Run(ListensWithKraft.class).property(SERVERS)).isEqualTo(address);
    }

    @TestPropertySource(properties = "app.kafka=localhost:${fixed}")
    static class NamesThePort extends Listens {}

    @EmbeddedOttla(count = 3, ports = {FreePorts.FIRST, 0, FreePorts.SECOND}, topics = "a", brokerProperties = "node.id=5")
    static class Cluster extends Base {}

    @EmbeddedOttla(count = 3, ports = {0, 0})
    static class TooFewPorts extends Base {}

    @Test
    void eachBrokerOfAClusterHasItsOwnPortUnlessThatIsInUse() throws Exception {
        try (var other = new ServerSocket(FreePorts.FIRST, 1, InetAddress.getLoopbackAddress())) {
            Ottla kafka = new Run(Cluster.class).kafka;
            assertThat(kafka.info().brokers()).hasSize(3).endsWith("localhost:" + FreePorts.SECOND)
                    .doesNotContain("localhost:" + other.getLocalPort());
            assertThat(kafka.moveLeader("a", 0, 7)).isEqualTo(7);
        }
        assertThatThrownBy(() -> new Run(TooFewPorts.class)).hasStackTraceContaining("Give each broker a port");
    }

    @EmbeddedOttla(topics = "a", brokerProperties = {"broker.id=9", "log.dirs=/no/such", "no.such.setting=1"})
    static class WithSettings extends Base {}

    @Test
    void aSettingTakesEffectOrCausesAWarning() {
        assertThat(new Run(Plain.class).kafka.moveLeader("a", 0)).isZero();
        var log = new StringBuffer();
        var logger = Logger.getLogger("dev.ottla");
        logger.setFilter(record -> {
            log.append(record.getMessage());
            return false;
        });
        try {
            assertThat(new Run(WithSettings.class).kafka.moveLeader("a", 0)).isEqualTo(9);
        } finally {
            logger.setFilter(null);
        }
        assertThat(log).contains("ignores log.dirs", "no.such.setting");
    }

    @EmbeddedOttla(topics = "${topic}", registry = true)
    @TestPropertySource(properties = {"topic=named", SERVERS + "=elsewhere:1", "copy=${" + EMBEDDED + "}"})
    static class WithProperties extends Base {
        @DynamicPropertySource
        static void add(DynamicPropertyRegistry registry) {
            registry.add("dynamic", () -> System.getProperty(EMBEDDED));
        }
    }

    @Test
    void propertiesOfTheTestWinAndCanReferToTheBroker() {
        Run run = new Run(WithProperties.class);
        assertThat(run.kafka.messages("named")).isEmpty();
        assertThat(run.property(SERVERS)).isEqualTo("elsewhere:1");
        assertThat(List.of(run.property("copy"), run.property("dynamic"))).containsOnly(run.kafka.bootstrapServers());
        assertThat(run.property("spring.kafka.properties.schema.registry.url")).startsWith("http://");
    }

    @EmbeddedOttla(port = FreePorts.FIRST)
    static class NeedsPort extends Base {}

    @TestPropertySource(properties = "another=context")
    static class NeedsPortToo extends NeedsPort {}

    @Test
    void theAttributePortNeverFallsBackToAFreePort() throws Exception {
        try (var other = new ServerSocket(FreePorts.FIRST, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> new Run(NeedsPortInOtherFork.class)).hasStackTraceContaining("-DforkCount=1");
        }
        assertThat(new Run(NeedsPort.class).property(SERVERS)).isEqualTo("localhost:" + FreePorts.FIRST);
        assertThatThrownBy(() -> new Run(NeedsPortToo.class)).hasStackTraceContaining("@DirtiesContext");
    }

    /** Spring does not load a configuration again after it has failed. */
    @TestPropertySource(properties = "another=fork")
    static class NeedsPortInOtherFork extends NeedsPort {}

    interface Conflicts {
        @EmbeddedOttla(count = 2, nodes = 3)
        class Nodes extends Base {}

        @EmbeddedOttla(port = 1, ports = 2)
        class Ports extends Base {}

        @EmbeddedOttla(port = 1, brokerProperties = "listeners=PLAINTEXT://localhost:2")
        class Listeners extends Base {}

        @EmbeddedOttla(nodeId = 1, brokerProperties = "broker.id=2")
        class Ids extends Base {}

        @EmbeddedOttla(partitions = 3, settings = "num.partitions=4")
        class Partitions extends Base {}

        @EmbeddedOttla(settings = "num.partitions=4", brokerProperties = "num.partitions=5")
        class Settings extends Base {}

        @EmbeddedOttla(file = "server.properties", brokerProperties = "num.partitions=5")
        class Files extends Base {}
    }

    @Test
    void attributesThatContradictEachOtherAreRefused() {
        for (Class<?> testClass : Conflicts.class.getClasses()) {
            assertThatThrownBy(() -> new Run(testClass)).hasStackTraceContaining("@EmbeddedOttla has both");
        }
    }

    @EmbeddedOttla(topics = "a:5", nodeId = 4, export = "APP_PORT={port}")
    static class CommonOptions extends Base {}

    @Test
    void theCommonOptionsOverrideTheDefaultsAndTheContextGetsTheVariables() {
        Run run = new Run(CommonOptions.class);
        assertThat(run.kafka.moveLeader("a", 4)).isEqualTo(4);
        assertThat("localhost:" + run.property("app.port")).isEqualTo(run.kafka.bootstrapServers());
    }

    @EmbeddedOttla(brokerProperties = "num.partitions=many")
    static class WrongSetting extends Base {}

    @Test
    void aFailedStartShowsTheMessageOfTheBroker() {
        assertThatThrownBy(() -> new Run(WrongSetting.class)).hasStackTraceContaining("num.partitions");
    }

    @Nested
    @SpringJUnitConfig(Beans.class)
    @EmbeddedOttla(topics = "outer")
    class WithJUnit {
        @Autowired Ottla outer;

        @Nested
        class Inner {
            @Test
            void aNestedClassSharesTheBrokerAndStartsNoOther(@Autowired Ottla inner) {
                assertThat(inner).isSameAs(outer);
                assertThat(System.getProperty(EMBEDDED)).isEqualTo(outer.bootstrapServers());
            }
        }
    }
}
