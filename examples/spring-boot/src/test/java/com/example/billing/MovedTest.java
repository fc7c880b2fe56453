package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.ottla.spring.EmbeddedOttla;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

@SpringBootTest
@EmbeddedOttla(partitions = 1, topics = {"orders", "invoices"})
class MovedTest {
    @Autowired EmbeddedKafkaBroker broker;
    @Autowired KafkaTemplate<String, String> template;

    @Test
    void anOrderGetsAnInvoice() {
        var settings = KafkaTestUtils.consumerProps("test", "false", broker);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            broker.consumeFromAnEmbeddedTopic(consumer, "invoices");
            template.send("orders", "alice", "{\"cents\":250}");
            assertThat(KafkaTestUtils.getSingleRecord(consumer, "invoices").value()).isEqualTo("{\"cents\":300}");
        }
    }
}
