import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.util.backoff.FixedBackOff;

/** The wallet services with Spring for Apache Kafka and JDBC. See sinks/wallets.ts. */
@Configuration(proxyBeanMethods = false)
@EnableKafka
class SpringWallet {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final long RELAY_INTERVAL_MS = 500;

    static void run(Service service) throws InterruptedException {
        serve(service, commitsFirst(service) ? CommitFirstListener.class : Listener.class);
    }

    static void serve(Service service, Class<?> listener) throws InterruptedException {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(Service.class, () -> service);
            context.register(SpringWallet.class, Ledger.class, Relay.class, listener);
            context.refresh();
            service.emit("started", "");
            if (service.text("design").equals("outbox")) context.getBean(Relay.class).run();
            service.awaitStopRequest();
        }
    }

    private static boolean commitsFirst(Service service) {
        return service.text("design").equals("commit first");
    }

    private static int idOf(String deposit) throws IOException {
        return JSON.readTree(deposit).get("id").asInt();
    }

    @Bean
    SingleConnectionDataSource dataSource(Service service) {
        return new SingleConnectionDataSource("jdbc:" + service.text("database"), true);
    }

    @Bean
    JdbcTemplate jdbc(SingleConnectionDataSource dataSource) {
        return new JdbcTemplate(dataSource);
    }

    @Bean
    ExecutorService background() {
        return Executors.newSingleThreadExecutor();
    }

    @Bean
    DefaultKafkaProducerFactory<String, String> producers(Service service) {
        return new DefaultKafkaProducerFactory<>(Clients.producerSettings(service));
    }

    @Bean
    KafkaTemplate<String, String> template(ProducerFactory<String, String> producers) {
        return new KafkaTemplate<>(producers);
    }

    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory(
            Service service, KafkaTemplate<String, String> template) {
        var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
        var settings = Clients.consumerSettings(service);
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(settings));
        factory.setReplyTemplate(template);
        if (commitsFirst(service)) {
            factory.getContainerProperties().setAckMode(AckMode.MANUAL_IMMEDIATE);
        }
        if (service.is("retriesForever")) {
            var backOff = new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS);
            factory.setCommonErrorHandler(new DefaultErrorHandler(backOff));
        }
        return factory;
    }

    record Ledger(Service service, JdbcTemplate jdbc) {
        void credit(int deposit) {
            try {
                jdbc.update(service.text("insert"), deposit);
            } catch (DataAccessException error) {
                service.emit("write-failed", error);
                throw error;
            }
        }
    }

    /** The container commits after the listener has returned. */
    record Listener(Service service, Ledger ledger, ExecutorService background) {
        @KafkaListener(topics = "deposits")
        void handle(String deposit) throws IOException {
            int id = idOf(deposit);
            switch (service.text("design")) {
                case "not awaited" -> background.execute(() -> ledger.credit(id));
                case "swallowed error" -> {
                    try {
                        ledger.credit(id);
                    } catch (DataAccessException error) {
                        service.emit("log", error);
                    }
                }
                default -> ledger.credit(id);
            }
        }
    }

    record CommitFirstListener(Ledger ledger) {
        @KafkaListener(topics = "deposits")
        void handle(String deposit, Acknowledgment acknowledgment) throws IOException {
            acknowledgment.acknowledge();
            ledger.credit(idOf(deposit));
        }
    }

    record Relay(Service service, KafkaTemplate<String, String> template) {
        void run() throws InterruptedException {
            // With a shared connection, the listener would have to wait for the relay's queries.
            var url = "jdbc:" + service.text("database");
            try (var dataSource = new SingleConnectionDataSource(url, true)) {
                var jdbc = new JdbcTemplate(dataSource);
                while (!service.isStopping()) {
                    sendReceipts(jdbc);
                    Thread.sleep(RELAY_INTERVAL_MS);
                }
            }
        }

        private void sendReceipts(JdbcTemplate jdbc) {
            try {
                var unsent = "SELECT deposit FROM outbox WHERE NOT sent";
                for (var deposit : jdbc.queryForList(unsent, Integer.class)) {
                    template.send("receipts", deposit.toString()).join();
                    jdbc.update("UPDATE outbox SET sent = true WHERE deposit = ?", deposit);
                }
            } catch (RuntimeException error) {
                service.emit("log", error);
            }
        }
    }
}
