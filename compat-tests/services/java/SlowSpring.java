import com.fasterxml.jackson.databind.ObjectMapper;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** The slow service with Spring for Apache Kafka. See idle/frameworks.ts. */
record SlowSpring(KafkaTemplate<String, String> template) {
    static void run(Service service) throws InterruptedException {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(Service.class, () -> service);
            // Without a variant, the beans of SpringBilling have Spring's default settings.
            context.register(SpringBilling.class, SlowSpring.class);
            context.refresh();
            service.emit("started", "");
            service.awaitStopRequest();
        }
    }

    @KafkaListener(topics = "orders")
    void bill(String order) throws Exception {
        for (var delayMs : new ObjectMapper().readTree(order).get("delaysMs")) {
            Thread.sleep(delayMs.asLong());
            template.send("invoices", order).get();
        }
    }
}
