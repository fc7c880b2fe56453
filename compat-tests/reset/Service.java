import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The service of suite.ts with Kafka's Java client. Any error ends it. */
public final class Service {
    public static void main(String[] args) throws Exception {
        String servers = args[0];
        String mode = args[1];
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", servers,
            "group.id", "g",
            "auto.offset.reset", "earliest",
            "auto.commit.interval.ms", 50));
        if (mode.equals("consumer")) {
            settings.put("group.protocol", "consumer");
        } else {
            settings.put("heartbeat.interval.ms", 300);
        }
        var consumer =
            new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        var plain = producer(Map.of("bootstrap.servers", servers));
        var atomic = producer(Map.of("bootstrap.servers", servers, "transactional.id", "x"));
        atomic.initTransactions();
        if (mode.equals("assign")) {
            consumer.assign(List.of(new TopicPartition("in", 0), new TopicPartition("in", 1)));
        } else {
            consumer.subscribe(List.of("in"));
        }

        String previous = "";
        while (true) {
            for (var record : consumer.poll(Duration.ofMillis(50))) {
                if (previous.equals("commit-later")) {
                    atomic.commitTransaction();
                }
                if (previous.equals("abort-later")) {
                    atomic.abortTransaction();
                }
                previous = record.value();
                atomic.beginTransaction();
                atomic.send(new ProducerRecord<>("atomic", previous)).get();
                if (!previous.endsWith("-later")) {
                    atomic.commitTransaction();
                }
                plain.send(new ProducerRecord<>("plain", previous)).get();
            }
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }
}
