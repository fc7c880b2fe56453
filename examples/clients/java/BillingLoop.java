import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class BillingLoop {
    public static void run(String servers, Handler handler, BooleanSupplier isStopping) throws Exception {
        Map<String, Object> producerSettings = Map.of("bootstrap.servers", servers);
        Map<String, Object> consumerSettings = Map.of("bootstrap.servers", servers, "group.id", "billing",
                "auto.offset.reset", "earliest", "enable.auto.commit", false);
        try (var producer = new KafkaProducer<>(producerSettings, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(consumerSettings, new StringDeserializer(), new StringDeserializer())) {
            Handler.Sender sender = (topic, value) -> producer.send(new ProducerRecord<>(topic, value)).get();
            consumer.subscribe(List.of("orders"));
            while (!isStopping.getAsBoolean()) {
                var orders = consumer.poll(Duration.ofMillis(100));
                if (orders.isEmpty()) continue;
                for (var order : orders) handler.handle(order.value(), sender);
                try {
                    consumer.commitSync(); // It covers the whole poll, so it must follow the loop.
                } catch (CommitFailedException | RebalanceInProgressException error) {
                    System.err.println("The orders will come again after the rebalance: " + error);
                }
            }
        }
    }
}
