import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs consumers of Kafka's Java client. scene.ts describes the commands. */
public final class Clients {
    private static final Duration POLL = Duration.ofSeconds(1);

    public static void main(String[] args) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        var json = new ObjectMapper();
        System.out.println("ready");
        for (String line; (line = input.readLine()) != null; ) {
            JsonNode command = json.readTree(line);
            new Thread(() -> {
                try {
                    consume(command);
                } catch (Exception error) {
                    System.out.println(command.get("id") + " failed: " + error);
                }
            }).start();
        }
    }

    private static void consume(JsonNode command) throws InterruptedException {
        Map<String, Object> settings = new HashMap<>(Map.of(
            "bootstrap.servers", command.get("servers").asText(),
            "group.id", command.get("group").asText(),
            "key.deserializer", StringDeserializer.class,
            "value.deserializer", StringDeserializer.class));
        if (command.get("start").asText().equals("earliest")) {
            settings.put("auto.offset.reset", "earliest");
        }
        for (var setting : command.get("settings").properties()) {
            settings.put(setting.getKey(), setting.getValue().asText());
        }
        String topic = command.get("topics").get(0).asText();
        if (command.path("behavior").asText().equals("shares")) {
            var consumer = new KafkaShareConsumer<String, String>(settings);
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(POLL).forEach(record -> sayReceived(command));
            }
        }
        try (var consumer = new KafkaConsumer<String, String>(settings)) {
            if (command.has("partitions")) {
                int partition = command.get("partitions").get(0).asInt();
                consumer.assign(List.of(new TopicPartition(topic, partition)));
            } else {
                consumer.subscribe(List.of(topic));
            }
            while (true) {
                handleNext(consumer, command);
            }
        }
    }

    private static void handleNext(KafkaConsumer<String, String> consumer, JsonNode command)
        throws InterruptedException {
        for (var record : consumer.poll(POLL)) {
            sayReceived(command);
            Thread.sleep(command.path("handlerMs").asLong());
            if (record.value().equals("poison") && command.has("onPoison")) {
                // Spring's error handler does this.
                Thread.sleep(500);
                var partition = new TopicPartition(record.topic(), record.partition());
                consumer.seek(partition, record.offset());
                return;
            }
        }
    }

    private static void sayReceived(JsonNode command) {
        System.out.println(command.get("id") + " received");
    }
}
