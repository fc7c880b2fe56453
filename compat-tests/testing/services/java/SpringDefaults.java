import java.util.Map;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.messaging.handler.annotation.SendTo;

/** Listeners with the default settings of Spring for Apache Kafka. See sinks/frameworks.ts. */
final class SpringDefaults {
    private static final Map<String, Class<?>> LISTENERS = Map.of(
        "insert", SpringWallet.Listener.class,
        "sendTo", SendToListener.class,
        "join", JoinListener.class);

    static void run(Service service) throws InterruptedException {
        // Without a design, the beans of SpringWallet have Spring's default settings.
        SpringWallet.serve(service, LISTENERS.get(service.text("handler")));
    }

    record SendToListener() {
        @KafkaListener(topics = "deposits")
        @SendTo("receipts")
        String handle(String deposit) {
            return deposit;
        }
    }

    record JoinListener(KafkaTemplate<String, String> template) {
        @KafkaListener(topics = "deposits")
        void handle(String deposit) {
            template.send("receipts", deposit).join();
        }
    }
}
