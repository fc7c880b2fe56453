package com.example.billing.fromtestcontainers;

import dev.ottla.Ottla;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.core.KafkaTemplate;

@SpringBootTest
@Import(TestcontainersConfiguration.class)
class BeanTest {
    @Autowired Ottla kafka;

    @Test
    void anOrderGetsAnInvoice(@Autowired KafkaTemplate<String, String> template) {
        template.send("orders", "alice", "{\"cents\":250}");
        kafka.waitForMessages("invoices", 1);
    }
}
