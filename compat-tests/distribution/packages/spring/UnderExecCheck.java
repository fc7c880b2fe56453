package checks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** spring.ts runs it under `ottla exec` with 2 nodes, 3 partitions, a user and TLS. */
class UnderExecCheck {
    private static final String OF_EXEC = System.getenv("KAFKA_BOOTSTRAP_SERVERS");

    @Test
    void withoutAnAnnotationATestConnectsToTheBrokerOfExec() {
        assertThat(Ottla.connect().bootstrapServers()).isEqualTo(OF_EXEC);
    }

    @SpringJUnitConfig(Object.class)
    abstract static class Base {
        @Autowired Ottla kafka;
        @Autowired EmbeddedKafkaBroker broker;
        @Value("${KAFKA_BOOTSTRAP_SERVERS}") String variable;

        @Test
        void theObjectsOfSpringDescribeTheRunningBroker() {
            assertThat(variable).isEqualTo(kafka.bootstrapServers());
            assertThat(kafka.info().brokers()).hasSize(2);
            assertThat(broker.getPartitionsPerTopic()).isEqualTo(3);
            broker.addTopics("added");
            kafka.produce("added", NewMessage.of("tea").partition(2));
        }
    }

    @Nested
    @EmbeddedOttla
    class WithoutOptions extends Base {
        @Test
        void itStartsItsOwnBroker() {
            assertThat(kafka.bootstrapServers()).isNotEqualTo(OF_EXEC);
        }
    }

    @Nested
    @EmbeddedOttla(count = 3, partitions = 1, topics = "orders", brokerProperties = "node.id=7")
    class WithOptions extends Base {
        @Test
        void itStartsABrokerWithTheOptionsOfBoth() {
            assertThat(kafka.bootstrapServers()).isNotEqualTo(OF_EXEC);
            assertThat(kafka.moveLeader("orders", 2)).isIn(7, 8);
        }
    }
}
