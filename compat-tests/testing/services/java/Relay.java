import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Copies each record to `out`, with default settings. See reset/leaders.ts. */
final class Relay {
    static void run(Service service) throws Exception {
        try (var producer = new KafkaProducer<String, String>(Clients.producerSettings(service))) {
            Clients.consume(service, record -> {
                producer.send(new ProducerRecord<>("out", record.value())).get();
                return true;
            });
        }
    }
}
