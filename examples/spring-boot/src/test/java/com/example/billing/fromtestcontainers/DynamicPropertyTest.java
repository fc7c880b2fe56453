package com.example.billing.fromtestcontainers;

import dev.ottla.Ottla;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest
class DynamicPropertyTest {
    static final Ottla kafka = Ottla.builder().start();

    @DynamicPropertySource
    static void kafkaProperties(DynamicPropertyRegistry registry) {
        registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
    }

    @Test
    void anOrderGetsAnInvoice(@Autowired KafkaTemplate<String, String> template) {
        template.send("orders", "alice", "{\"cents\":250}");
        kafka.waitForMessages("invoices", 1);
    }
}
