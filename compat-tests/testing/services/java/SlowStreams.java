import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** The slow service with Kafka Streams, behind a repartition topic. See idle/frameworks.ts. */
final class SlowStreams {
    static void run(Service service) throws InterruptedException {
        var builder = new StreamsBuilder();
        builder.<String, String>stream("orders")
            .repartition()
            .flatMapValues(SlowStreams::delaysOf)
            .peek((key, delayMs) -> Utils.sleep(delayMs.asLong()))
            .mapValues(delayMs -> "invoice")
            .to("invoices");
        try (var streams = new KafkaStreams(builder.build(), StreamsBilling.settingsOf(service))) {
            streams.start();
            service.emit("started", "");
            service.awaitStopRequest();
        }
    }

    private static JsonNode delaysOf(String order) {
        try {
            return new ObjectMapper().readTree(order).get("delaysMs");
        } catch (JsonProcessingException error) {
            throw new IllegalArgumentException(error);
        }
    }
}
