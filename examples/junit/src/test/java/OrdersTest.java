import java.util.Map;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Ottla.class)
class OrdersTest {
    @RepeatedTest(2)
    void anOrderIsTheFirstMessageOfItsTopic() throws Exception {
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            Assertions.assertEquals(0, producer.send(new ProducerRecord<>("orders", "tea")).get().offset());
        }

        Ottla.call("waitForMessages", """
            {"topic": "orders", "count": 1, "where": {"value": "tea"}}""");
    }
}
