import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.ErrorHandlerContext;
import org.apache.kafka.streams.errors.ProductionExceptionHandler;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.KStream;

/** The billing services with Kafka Streams. See guarantees/services.ts. */
public class StreamsBilling {
    public static class ContinueOnError implements ProductionExceptionHandler {
        @Override
        public Response handleError(
                ErrorHandlerContext context, ProducerRecord<byte[], byte[]> record, Exception e) {
            return Response.resume();
        }

        @Override
        public void configure(Map<String, ?> settings) { }
    }

    static void run(Service service) throws InterruptedException {
        var builder = new StreamsBuilder();
        KStream<String, String> orders = builder.stream("orders");
        var own = service.text("variant").endsWith("own-producer")
            ? new KafkaProducer<String, String>(Clients.producerSettings(service))
            : null;
        if (own == null) orders.to("invoices");
        else orders.foreach((key, value) -> send(service, own, key, value));

        var streams = new KafkaStreams(builder.build(), settingsOf(service));
        streams.setUncaughtExceptionHandler(error -> {
            service.emit("log", "crashed: " + error);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
        service.emit("started", "");
        service.awaitStopRequest();
        streams.close();
        if (own != null) own.close(Duration.ZERO);
    }

    private static void send(
            Service service, KafkaProducer<String, String> producer, String key, String value) {
        var result = producer.send(new ProducerRecord<>("invoices", key, value));
        if (!service.text("variant").startsWith("awaits")) return;
        try {
            result.get();
        } catch (ExecutionException | InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    static Properties settingsOf(Service service) {
        var settings = new Properties();
        settings.putAll(Map.of(
            "application.id", "billing",
            "bootstrap.servers", service.text("servers"),
            "state.dir", service.text("stateDir"),
            "default.key.serde", Serdes.StringSerde.class,
            "default.value.serde", Serdes.StringSerde.class));
        if (service.is("transactional")) settings.put("processing.guarantee", "exactly_once_v2");
        if (service.text("variant").equals("swallows-errors")) {
            settings.put("production.exception.handler", ContinueOnError.class);
        }
        settings.putAll(Clients.customSettings(service));
        return settings;
    }
}
