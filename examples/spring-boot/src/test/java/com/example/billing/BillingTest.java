package com.example.billing;

import dev.ottla.Fault;
import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.Where;
import dev.ottla.spring.EmbeddedOttla;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@EmbeddedOttla(topics = {"orders", "invoices", "dead-letters"}, resetBeforeEach = true)
class BillingTest {
    @Autowired Ottla kafka;

    @BeforeAll
    static void waitForTheListener(@Autowired Ottla kafka) {
        kafka.waitForGroup("billing");
    }

    @Test
    void anOrderGetsAnInvoice() {
        kafka.produce("orders", NewMessage.of("alice", Map.of("cents", 250)));
        kafka.waitForMessages("invoices", 1, new Where().key("alice").value(Map.of("cents", 300)));
    }

    @Test
    void aBrokenOrderGetsNoInvoice() {
        kafka.produce("orders", NewMessage.of("bob", "not JSON"));
        kafka.expectMessages("invoices", 0);
        kafka.waitForMessages("dead-letters", 1, new Where().key("bob"));
    }

    @Test
    void aLostResponseCausesNoSecondInvoice() {
        kafka.inject(new Fault().api("Produce").topic("invoices").nth(1).loseResponse());
        kafka.produce("orders", NewMessage.of("carol", Map.of("cents", 100)));
        kafka.expectMessages("invoices", 1);
    }
}
