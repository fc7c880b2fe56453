import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;

/** Copies each record to `atomic` in a transaction, and then to `plain`. See reset/suite.ts. */
final class Copier {
    static void run(Service service) throws Exception {
        // The suite checks that a reset makes the client log nothing, even at this level.
        Configurator.setRootLevel(Level.INFO);
        var settings = Clients.producerSettings(service);
        var plain = new KafkaProducer<String, String>(settings);
        settings.put("transactional.id", "x");
        var atomic = new KafkaProducer<String, String>(settings);
        atomic.initTransactions();
        var latest = new AtomicReference<>("");
        Clients.consume(service, record -> {
            String value = record.value();
            String previous = latest.getAndSet(value);
            if (previous.equals("commit-later")) {
                atomic.send(new ProducerRecord<>("atomic", "+"));
                atomic.commitTransaction();
            }
            if (previous.equals("abort-later")) atomic.abortTransaction();
            atomic.beginTransaction();
            atomic.send(new ProducerRecord<>("atomic", value)).get();
            if (!value.endsWith("-later")) atomic.commitTransaction();
            plain.send(new ProducerRecord<>("plain", value)).get();
            return true;
        });
    }
}
