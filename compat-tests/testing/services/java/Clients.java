import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Client code that the services share. ../host.ts describes the options. */
final class Clients {
    private static final Duration POLL = Duration.ofMillis(50);

    interface Handler {
        /** Returns false to seek back to the record. A share consumer ignores the result. */
        boolean handle(ConsumerRecord<String, String> record) throws Exception;
    }

    static Map<String, Object> producerSettings(Service service) {
        return new HashMap<>(Map.of(
            "bootstrap.servers", service.text("servers"),
            "key.serializer", StringSerializer.class,
            "value.serializer", StringSerializer.class));
    }

    static Map<String, Object> consumerSettings(Service service) {
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", service.text("servers"),
            "group.id", service.text("group"),
            "key.deserializer", StringDeserializer.class,
            "value.deserializer", StringDeserializer.class));
        if (service.text("start").equals("earliest")) {
            settings.put("auto.offset.reset", "earliest");
        }
        settings.putAll(customSettings(service));
        return settings;
    }

    static Map<String, String> customSettings(Service service) {
        Map<String, String> settings = new HashMap<>();
        for (var setting : service.option("settings").properties()) {
            settings.put(setting.getKey(), setting.getValue().asText());
        }
        return settings;
    }

    /** Passes each record to the handler until the service is asked to stop. */
    static void consume(Service service, Handler handler) throws Exception {
        String topic = service.option("topics").get(0).asText();
        if (service.text("behavior").equals("shares")) {
            try (var consumer = new KafkaShareConsumer<String, String>(consumerSettings(service))) {
                consumer.subscribe(List.of(topic));
                service.emit("started", "");
                while (!service.isStopping()) {
                    for (var record : consumer.poll(POLL)) handler.handle(record);
                }
            }
            return;
        }
        try (var consumer = new KafkaConsumer<String, String>(consumerSettings(service))) {
            List<TopicPartition> partitions = new ArrayList<>();
            for (var number : service.option("partitions")) {
                partitions.add(new TopicPartition(topic, number.asInt()));
            }
            if (partitions.isEmpty()) consumer.subscribe(List.of(topic));
            else consumer.assign(partitions);
            service.emit("started", "");
            while (!service.isStopping()) {
                for (var record : consumer.poll(POLL)) {
                    if (handler.handle(record)) continue;
                    consumer.seek(new TopicPartition(topic, record.partition()), record.offset());
                    break;
                }
            }
        }
    }
}
