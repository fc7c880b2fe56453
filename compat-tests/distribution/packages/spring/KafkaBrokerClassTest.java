package checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** The methods that the interface lacks. For spring-kafka before 3.1, spring.ts replaces the name of the class. */
@SpringJUnitConfig(Object.class)
@EmbeddedOttla
class KafkaBrokerClassTest {
    @Autowired EmbeddedKafkaKraftBroker broker;
    @Autowired @Qualifier("embeddedKafka") EmbeddedKafkaBroker named;
    @Autowired Ottla kafka;

    @Test
    void theClassHasAnAdminClientAndCanEndTheBroker() throws Exception {
        assertThat(broker.getBrokersAsString()).isEqualTo(named.getBrokersAsString());
        String clusterId = broker.doWithAdminFunction(admin -> admin.describeCluster().clusterId()).get();
        assertThat(clusterId).isEqualTo(kafka.info().clusterId());
        broker.destroy();
        assertThatThrownBy(kafka::groups).hasMessageContaining("closed");
    }
}
