package shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Reads orders, and writes an invoice for each one that has an amount. */
public class Billing {
    private final Thread thread;
    private volatile boolean isRunning = true;

    public Billing(String bootstrapServers) {
        thread = new Thread(() -> run(bootstrapServers));
        thread.start();
    }

    private void run(String servers) {
        Map<String, Object> writing = Map.of("bootstrap.servers", servers);
        Map<String, Object> reading = Map.of("bootstrap.servers", servers, "group.id", "billing",
                "auto.offset.reset", "earliest", "enable.auto.commit", false);
        try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            while (isRunning) {
                var orders = consumer.poll(Duration.ofMillis(100));
                if (orders.isEmpty()) continue;
                for (var order : orders) {
                    if (order.value().contains("cents")) {
                        producer.send(new ProducerRecord<>("invoices", order.key(), order.value())).get();
                    }
                }
                try {
                    consumer.commitSync();
                } catch (CommitFailedException | RebalanceInProgressException error) {
                    System.err.println("The orders will come again after the rebalance: " + error);
                }
            }
        } catch (ExecutionException | InterruptedException error) {
            throw new IllegalStateException("An invoice was not written", error);
        }
    }

    public void stop() throws InterruptedException {
        isRunning = false;
        thread.join();
    }
}
