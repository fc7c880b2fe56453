import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RebalanceInProgressException;

/** The billing services with Kafka's own clients. services.ts describes them. */
class PlainBilling {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Set<String> AUTOMATIC = Set.of("automatic-commits", "does-not-flush");

    private final Host.Options options;
    private final KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;
    private volatile boolean isRunning = true;

    private PlainBilling(Host.Options options) {
        this.options = options;
        var settings = options.producerSettings();
        if (options.isTransactional()) settings.put("transactional.id", "billing");
        producer = new KafkaProducer<>(settings);
    }

    static AutoCloseable start(Host.Options options) {
        var billing = new PlainBilling(options);
        var thread = new Thread(billing::run);
        thread.start();
        return () -> {
            billing.isRunning = false;
            thread.join();
        };
    }

    private void run() {
        try {
            if (options.protocol().equals("share")) consumeShared();
            else consume();
        } catch (KafkaException | ExecutionException | InterruptedException error) {
            options.log("crashed: " + error);
        } finally {
            producer.close(Duration.ZERO);
        }
    }

    /** Each poll acknowledges the records of the one before. */
    private void consumeShared() throws ExecutionException, InterruptedException {
        try (var shared = new KafkaShareConsumer<String, String>(options.consumerSettings())) {
            shared.subscribe(List.of("orders"));
            while (isRunning) deliver(shared.poll(POLL));
        }
    }

    private void consume() throws ExecutionException, InterruptedException {
        if (options.isTransactional()) producer.initTransactions();
        var settings = options.consumerSettings();
        settings.put("enable.auto.commit", AUTOMATIC.contains(options.variant()));
        consumer = new KafkaConsumer<>(settings);
        try {
            consumer.subscribe(List.of("orders"));
            while (isRunning) {
                var orders = consumer.poll(POLL);
                if (!orders.isEmpty()) handle(orders);
            }
        } finally {
            consumer.close();
        }
    }

    private void handle(ConsumerRecords<String, String> orders)
            throws ExecutionException, InterruptedException {
        switch (options.variant()) {
            // The correct services.
            case "awaits" -> {
                if (isDelivered(orders)) commit();
                else rewind(orders);
            }
            case "automatic-commits" -> {
                if (!isDelivered(orders)) rewind(orders);
            }
            case "crashes" -> {
                deliver(orders);
                commit();
            }
            case "dead-letters" -> {
                for (var order : orders) {
                    try {
                        send("invoices", order).get();
                    } catch (ExecutionException error) {
                        send("dead-letters", order).get();
                    }
                }
                commit();
            }
            case "transaction" -> {
                if (!transact(orders, true)) rewind(orders);
            }

            // The broken services.
            case "does-not-flush" -> sendAll(orders);
            case "does-not-await" -> {
                sendAll(orders);
                commit();
            }
            case "swallows-errors" -> {
                sendAll(orders);
                producer.flush();
                commit();
            }
            case "commits-first" -> {
                commit();
                deliver(orders);
            }
            case "offsets-before-transaction" -> {
                commit();
                transact(orders, false);
            }
            case "offsets-after-transaction" -> {
                if (transact(orders, false)) commit();
                else rewind(orders);
            }
            case "aborts-and-goes-on" -> transact(orders, true);
            default -> throw new IllegalArgumentException(options.variant());
        }
    }

    private Future<?> send(String topic, ConsumerRecord<String, String> order) {
        return producer.send(new ProducerRecord<>(topic, order.key(), order.value()));
    }

    private List<Future<?>> sendAll(ConsumerRecords<String, String> orders) {
        List<Future<?>> results = new ArrayList<>();
        for (var order : orders) results.add(send("invoices", order));
        return results;
    }

    private void deliver(ConsumerRecords<String, String> orders)
            throws ExecutionException, InterruptedException {
        var results = sendAll(orders);
        producer.flush();
        for (var result : results) result.get();
    }

    private boolean isDelivered(ConsumerRecords<String, String> orders)
            throws InterruptedException {
        try {
            deliver(orders);
            return true;
        } catch (ExecutionException error) {
            options.log(error);
            return false;
        }
    }

    /** Returns whether the transaction was committed. */
    private boolean transact(ConsumerRecords<String, String> orders, boolean hasOffsets) {
        producer.beginTransaction();
        try {
            sendAll(orders);
            if (hasOffsets) {
                producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
            }
            producer.commitTransaction();
            return true;
        } catch (KafkaException error) {
            options.log("aborts: " + error);
            producer.abortTransaction();
            return false;
        }
    }

    private void commit() {
        try {
            consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException error) {
            // The next owner of the partitions gets the orders again.
            options.log("could not commit: " + error);
        }
    }

    private void rewind(ConsumerRecords<String, String> orders) throws InterruptedException {
        for (var partition : orders.partitions()) {
            if (!consumer.assignment().contains(partition)) continue;
            consumer.seek(partition, orders.records(partition).get(0).offset());
        }
        Thread.sleep(200);
    }
}
