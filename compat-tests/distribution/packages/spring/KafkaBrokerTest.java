package checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** EmbeddedKafkaBroker, in a class without a Spring context. */
@EmbeddedOttla(value = 3, topics = {"start", "end", "end"}, brokerPropertiesLocation = "classpath:broker.properties",
        brokerProperties = {"message.max.bytes=2000", "", "no.such.setting=1", "listeners=PLAINTEXT://localhost:0",
            "broker.rack=east"})
class KafkaBrokerTest {
    private final EmbeddedKafkaBroker broker;

    KafkaBrokerTest(EmbeddedKafkaBroker broker) {
        this.broker = broker;
    }

    private KafkaConsumer<String, String> consumer(String group) {
        var settings = KafkaTestUtils.consumerProps(group, "false", broker);
        return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    }

    private Admin admin() {
        return Admin.create(Map.<String, Object>of("bootstrap.servers", broker.getBrokersAsString()));
    }

    @Test
    void theAnnotationHasAllAttributesOfEmbeddedKafka() throws Exception {
        for (Method theirs : EmbeddedKafka.class.getDeclaredMethods()) {
            Method ours = EmbeddedOttla.class.getMethod(theirs.getName());
            assertThat(ours.getReturnType()).isEqualTo(theirs.getReturnType());
            // These two defaults differ between the versions of spring-kafka.
            if (List.of("kraft", "bootstrapServersProperty").contains(ours.getName())) continue;
            assertThat(ours.getDefaultValue()).as(ours.getName()).isEqualTo(theirs.getDefaultValue());
        }
    }

    @Test
    void topicsHaveTwoPartitionsOnAllBrokers() throws Exception {
        broker.addTopics("added");
        assertThat(broker.getTopics()).contains("start", "end", "added");
        assertThat(broker.getPartitionsPerTopic()).isEqualTo(2);
        try (var consumer = consumer("none")) {
            for (String topic : List.of("start", "added")) {
                assertThat(consumer.partitionsFor(topic)).hasSize(2).allMatch(one -> one.replicas().length == 3);
            }
        }
    }

    @Test
    void settingsOfTheAnnotationOverrideThoseOfTheFile() throws Exception {
        var node = new ConfigResource(ConfigResource.Type.BROKER, "0");
        try (var admin = admin()) {
            var settings = admin.describeConfigs(List.of(node)).all().get().get(node);
            assertThat(settings.get("message.max.bytes").value()).isEqualTo("2000");
            assertThat(settings.get("auto.create.topics.enable").value()).isEqualTo("false");
            assertThat(settings.get("broker.rack").value()).isEqualTo("east");
        }
    }

    @Test
    void theIdsOfTheBrokersStartAt0() throws Exception {
        try (var admin = admin()) {
            assertThat(admin.describeCluster().nodes().get()).extracting(Node::id).containsExactlyInAnyOrder(0, 1, 2);
        }
        broker.addTopics(new NewTopic("assigned", Map.of(0, List.of(0))));
    }

    /** This test also passes with one broker of @EmbeddedKafka of spring-kafka 4.2.0. */
    @Test
    void addingATopicTwiceFailsAsWithEmbeddedKafka() throws Exception {
        var results = broker.addTopicsWithResults("start", "new");
        assertThat(results).containsEntry("new", null);
        assertThat(results.get("start")).isInstanceOf(ExecutionException.class).hasCauseInstanceOf(TopicExistsException.class);
        assertThatThrownBy(() -> broker.addTopics("new")).isExactlyInstanceOf(KafkaException.class)
                .hasCauseInstanceOf(ExecutionException.class).hasRootCauseInstanceOf(TopicExistsException.class);

        var known = new NewTopic("start", 1, (short) 1);
        assertThatThrownBy(() -> broker.addTopics(known))
                .isExactlyInstanceOf(IllegalArgumentException.class).hasMessage("topic already exists: " + known);
        assertThatThrownBy(() -> broker.addTopicsWithResults(known)).isExactlyInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> broker.addTopics(new NewTopic("wide", 1, (short) 4)))
                .isExactlyInstanceOf(IllegalArgumentException.class).hasMessageContaining("replication factor");

        var ofClient = new NewTopic("of-client", 1, (short) 1);
        try (var admin = admin()) {
            admin.createTopics(List.of(ofClient)).all().get();
        }
        assertThatThrownBy(() -> broker.addTopics("of-client")).isExactlyInstanceOf(KafkaException.class);
        assertThat(broker.getTopics()).doesNotContain("of-client");
        assertThatThrownBy(() -> broker.addTopics(ofClient))
                .isExactlyInstanceOf(KafkaException.class).hasRootCauseInstanceOf(TopicExistsException.class);
    }

    @Test
    void aConsumerStartsAtTheBeginningOrAtTheEnd(Ottla kafka) {
        try (var fromStart = consumer("start"); var fromEnd = consumer("end")) {
            kafka.produce("start", NewMessage.of("old"));
            kafka.produce("end", NewMessage.of("old"));
            broker.consumeFromAnEmbeddedTopic(fromStart, "start");
            broker.consumeFromAnEmbeddedTopic(fromEnd, true, "end");
            kafka.produce("end", NewMessage.of("new"));
            assertThat(KafkaTestUtils.getSingleRecord(fromStart, "start").value()).isEqualTo("old");
            assertThat(KafkaTestUtils.getSingleRecord(fromEnd, "end").value()).isEqualTo("new");
            assertThatThrownBy(() -> broker.consumeFromAnEmbeddedTopic(fromEnd, "typo")).hasMessageContaining("typo");
        }
    }

    @Test
    void aMethodThatCannotWorkSaysSo() {
        assertThatThrownBy(() -> broker.kafkaPorts(1)).hasMessageContaining("does not support kafkaPorts()");
    }

    @Nested
    class Inner {
        @Test
        void aNestedClassAndEmbeddedKafkaConditionHaveTheSameBroker(Ottla kafka) {
            assertThat(kafka.bootstrapServers()).isEqualTo(broker.getBrokersAsString());
            assertThat(EmbeddedKafkaCondition.getBroker().getBrokersAsString()).isEqualTo(kafka.bootstrapServers());
        }
    }
}
