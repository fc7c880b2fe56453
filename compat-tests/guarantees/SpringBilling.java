import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.util.backoff.FixedBackOff;

/** The billing services with Spring for Apache Kafka. services.ts describes them. */
@Configuration(proxyBeanMethods = false)
@EnableKafka
class SpringBilling {
    private static final FixedBackOff FOREVER =
        new FixedBackOff(200, FixedBackOff.UNLIMITED_ATTEMPTS);
    private static final FixedBackOff ONCE = new FixedBackOff(0, 0);

    static AutoCloseable start(Host.Options options) {
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(Host.Options.class, () -> options);
        boolean isManual = ackModeOf(options.variant()) != AckMode.BATCH;
        context.register(SpringBilling.class, isManual ? ManualListener.class : Listener.class);
        context.refresh();
        return context;
    }

    private static AckMode ackModeOf(String variant) {
        return switch (variant) {
            case "commits-first", "offsets-before-transaction" -> AckMode.MANUAL_IMMEDIATE;
            case "acknowledges-in-callback" -> AckMode.MANUAL;
            default -> AckMode.BATCH;
        };
    }

    @Bean
    DefaultKafkaProducerFactory<String, String> producers(Host.Options options) {
        var factory = new DefaultKafkaProducerFactory<String, String>(options.producerSettings());
        if (options.isTransactional()) factory.setTransactionIdPrefix("billing-");
        return factory;
    }

    @Bean
    KafkaTemplate<String, String> template(ProducerFactory<String, String> producers) {
        return new KafkaTemplate<>(producers);
    }

    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory(
            Host.Options options, KafkaTemplate<String, String> template) {
        var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(options.consumerSettings()));
        var container = factory.getContainerProperties();
        container.setAckMode(ackModeOf(options.variant()));
        if (options.isShort()) container.setPollTimeout(200);
        if (options.variant().startsWith("transaction")) {
            var manager = new KafkaTransactionManager<>(template.getProducerFactory());
            container.setKafkaAwareTransactionManager(manager);
        }
        // The default handlers log an order and skip it after ten attempts.
        switch (options.variant()) {
            case "awaits", "offsets-after-transaction" ->
                factory.setCommonErrorHandler(new DefaultErrorHandler(FOREVER));
            case "transaction" ->
                factory.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<>(FOREVER));
            case "handler-skips" -> factory.setCommonErrorHandler(new DefaultErrorHandler(ONCE));
            case "transaction-handler-skips" ->
                factory.setAfterRollbackProcessor(new DefaultAfterRollbackProcessor<>(ONCE));
            case "crashes" ->
                factory.setCommonErrorHandler(new CommonContainerStoppingErrorHandler());
            case "dead-letters" -> {
                var recoverer = new DeadLetterPublishingRecoverer(
                    template, (order, error) -> new TopicPartition("dead-letters", -1));
                factory.setCommonErrorHandler(new DefaultErrorHandler(recoverer));
            }
            case "acknowledges-in-callback" -> container.setAsyncAcks(true);
            default -> { }
        }
        return factory;
    }

    /** The container commits after the listener has returned. */
    record Listener(Host.Options options, KafkaTemplate<String, String> template) {
        @KafkaListener(topics = "orders")
        void bill(ConsumerRecord<String, String> order) {
            switch (options.variant()) {
                case "does-not-await", "transaction", "transaction-handler-skips" ->
                    send(template, order);
                case "swallows-errors" -> {
                    try {
                        send(template, order).join();
                    } catch (RuntimeException error) {
                        options.log(error);
                    }
                }
                case "offsets-after-transaction" ->
                    template.executeInTransaction(ignored -> send(template, order));
                default -> send(template, order).join();
            }
        }
    }

    record ManualListener(Host.Options options, KafkaTemplate<String, String> template) {
        @KafkaListener(topics = "orders")
        void bill(ConsumerRecord<String, String> order, Acknowledgment acknowledgment) {
            if (options.variant().equals("acknowledges-in-callback")) {
                send(template, order).thenRun(acknowledgment::acknowledge);
                return;
            }
            acknowledgment.acknowledge();
            if (options.isTransactional()) {
                template.executeInTransaction(ignored -> send(template, order));
            } else {
                send(template, order).join();
            }
        }
    }

    private static CompletableFuture<?> send(
            KafkaTemplate<String, String> template, ConsumerRecord<String, String> order) {
        return template.send("invoices", order.key(), order.value());
    }
}
