package com.example.billing.fromtestcontainers;

import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

@SpringBootTest
@EmbeddedOttla(partitions = 1)
class FieldTest {
    @Autowired Ottla kafka;

    @Test
    void anOrderGetsAnInvoice(@Autowired KafkaTemplate<String, String> template) {
        template.send("orders", "alice", "{\"cents\":250}");
        kafka.waitForMessages("invoices", 1);
    }
}
