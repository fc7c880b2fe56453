package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.*;
import org.junit.jupiter.api.*;

@OttlaTest(topics = {"orders:2", "invoices"})
class BillingTest {
    record Bill(long id, int cents) {}

    static Ottla kafka;
    static Billing billing;

    @BeforeAll
    static void start() {
        billing = new Billing(kafka.bootstrapServers());
        kafka.waitForGroup("billing");
    }

    @AfterAll
    static void stop() throws InterruptedException {
        billing.stop();
    }

    @Test
    void anOrderGetsAnInvoice() {
        kafka.produce("orders", NewMessage.of("alice", new Bill(1, 250)));
        var invoices = kafka.waitForMessages("invoices", 1, new Where().key("alice"));
        assertEquals(new Bill(1, 250), invoices.get(0).valueAs(Bill.class));
    }

    @Test
    void aBrokenOrderGetsNoInvoice() {
        kafka.produce("orders", NewMessage.of("not JSON"));
        kafka.expectMessages("invoices", 0);
    }

    @Test
    void aLostResponseCausesNoSecondInvoice() {
        kafka.inject(new Fault().api("Produce").topic("invoices").nth(1).loseResponse());
        kafka.produce("orders", NewMessage.of("alice", new Bill(1, 250)));
        kafka.expectMessages("invoices", 1);
    }
}
