import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.stereotype.Component;
import org.springframework.util.backoff.FixedBackOff;

@Component
public record BillingListener(KafkaTemplate<String, String> template, Handler handler) {
    @KafkaListener(topics = "orders", groupId = "billing", properties = "auto.offset.reset=earliest")
    void bill(String order) throws Exception {
        handler.handle(order, (topic, value) -> template.send(topic, value).join());
    }

    // By default, Spring skips and commits a record after ten failed attempts.
    @Bean
    static DefaultErrorHandler errorHandler() {
        return new DefaultErrorHandler(new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
    }
}
