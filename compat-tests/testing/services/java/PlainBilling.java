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

/** The billing services with Kafka's own clients. See guarantees/services.ts. */
class PlainBilling {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Set<String> AUTOMATIC = Set.of("automatic-commits", "does-not-flush");

    private final Service service;
    private final KafkaProducer<String, String> producer;
    private KafkaConsumer<String, String> consumer;

    private PlainBilling(Service service) {
        this.service = service;
        var settings = Clients.producerSettings(service);
        if (service.is("transactional")) settings.put("transactional.id", "billing");
        producer = new KafkaProducer<>(settings);
    }

    static void run(Service service) {
        var billing = new PlainBilling(service);
        service.emit("started", "");
        try {
            if (service.text("behavior").equals("shares")) billing.consumeShared();
            else billing.consume();
        } catch (KafkaException | ExecutionException | InterruptedException error) {
            service.emit("log", "crashed: " + error);
        } finally {
            billing.producer.close(Duration.ZERO);
        }
    }

    /** Each poll acknowledges the records of the previous poll. */
    private void consumeShared() throws ExecutionException, InterruptedException {
        var settings = Clients.consumerSettings(service);
        try (var shared = new KafkaShareConsumer<String, String>(settings)) {
            shared.subscribe(List.of("orders"));
            while (!service.isStopping()) deliver(shared.poll(POLL));
        }
    }

    private void consume() throws ExecutionException, InterruptedException {
        if (service.is("transactional")) producer.initTransactions();
        var settings = Clients.consumerSettings(service);
        settings.put("enable.auto.commit", AUTOMATIC.contains(service.text("variant")));
        consumer = new KafkaConsumer<>(settings);
        try {
            consumer.subscribe(List.of("orders"));
            while (!service.isStopping()) {
                var orders = consumer.poll(POLL);
                if (!orders.isEmpty()) handle(orders);
            }
        } finally {
            consumer.close();
        }
    }

    private void handle(ConsumerRecords<String, String> orders)
            throws ExecutionException, InterruptedException {
        switch (service.text("variant")) {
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
            case "aborts-and-continues" -> transact(orders, true);
            default -> throw new IllegalArgumentException(service.text("variant"));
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
            service.emit("log", error);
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
            service.emit("log", "aborts: " + error);
            producer.abortTransaction();
            return false;
        }
    }

    private void commit() {
        try {
            consumer.commitSync();
        } catch (CommitFailedException | RebalanceInProgressException error) {
            // The next owner of the partitions receives the orders again.
            service.emit("log", "could not commit: " + error);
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
