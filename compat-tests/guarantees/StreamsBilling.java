import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.ErrorHandlerContext;
import org.apache.kafka.streams.errors.ProductionExceptionHandler;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.KStream;

/** The billing services with Kafka Streams. services.ts describes them. */
public class StreamsBilling {
    public static class Continues implements ProductionExceptionHandler {
        @Override
        public Response handleError(
                ErrorHandlerContext context, ProducerRecord<byte[], byte[]> record, Exception e) {
            return Response.resume();
        }

        @Override
        public void configure(Map<String, ?> settings) { }
    }

    static AutoCloseable start(Host.Options options, Path directory) {
        var builder = new StreamsBuilder();
        KStream<String, String> orders = builder.stream("orders");
        var own = options.variant().equals("own-producer")
            ? new KafkaProducer<String, String>(options.producerSettings())
            : null;
        if (own == null) orders.to("invoices");
        else orders.foreach((key, value) -> own.send(new ProducerRecord<>("invoices", key, value)));

        var streams = new KafkaStreams(builder.build(), settingsOf(options, directory));
        streams.setUncaughtExceptionHandler(error -> {
            options.log("crashed: " + error);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        return () -> {
            streams.close();
            if (own != null) own.close(Duration.ZERO);
        };
    }

    private static Properties settingsOf(Host.Options options, Path directory) {
        var settings = new Properties();
        settings.putAll(Map.of(
            "application.id", "billing",
            "bootstrap.servers", options.servers(),
            "group.protocol", options.protocol(),
            "state.dir", directory.toString(),
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class));
        if (options.isTransactional()) settings.put("processing.guarantee", "exactly_once_v2");
        if (options.variant().equals("swallows-errors")) {
            settings.put("production.exception.handler", Continues.class);
        }
        if (options.isShort()) settings.put("commit.interval.ms", 200);
        if (options.isShort() && options.protocol().equals("classic")) {
            settings.put("heartbeat.interval.ms", 200);
        }
        return settings;
    }
}
