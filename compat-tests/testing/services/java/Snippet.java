import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.CommonErrorHandler;

/** Runs a snippet of docs/guides/clients.md. clients/orders.ts describes the orders. */
final class Snippet {
    private static final ObjectMapper JSON = new ObjectMapper();

    static void run(Service service) throws Exception {
        String servers = service.text("servers");
        if (service.text("file").endsWith("BillingLoop.java")) {
            BillingLoop.run(servers, Snippet::handle, service::isStopping);
            return;
        }
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(Handler.class, () -> Snippet::handle);
            context.registerBean(
                BootBeans.class, () -> new BootBeans(Map.of("bootstrap.servers", servers)));
            context.register(BillingListener.class);
            context.refresh();
            service.awaitStopRequest();
        }
    }

    private static void handle(String value, Handler.Sender sender) throws Exception {
        for (var step : JSON.readTree(value).get("steps")) {
            if (step.has("topic")) sender.send(step.get("topic").asText(), value);
            else if (step.has("file")) Files.writeString(Path.of(step.get("file").asText()), "");
            else Thread.sleep(step.get("sleepMs").asLong());
        }
    }

    /** The beans that Spring Boot would configure. */
    @EnableKafka
    record BootBeans(Map<String, Object> settings) {
        @Bean
        KafkaTemplate<String, String> kafkaTemplate() {
            return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(
                settings, new StringSerializer(), new StringSerializer()));
        }

        @Bean
        ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory(
                CommonErrorHandler errorHandler) {
            var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
            factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(
                settings, new StringDeserializer(), new StringDeserializer()));
            factory.setCommonErrorHandler(errorHandler);
            return factory;
        }
    }
}
