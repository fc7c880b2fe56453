package shop;

import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.TestLifecycle;
import dev.ottla.Where;
import io.quarkus.test.junit.QuarkusTest;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@QuarkusTest
class BillingTest {
    Ottla kafka;

    @BeforeEach
    void emptyTheTopics() {
        kafka.waitForGroup("billing");
        TestLifecycle.beforeTest(kafka, true);
    }

    @AfterEach
    void failIfAFaultWasNeverTriggered() {
        TestLifecycle.afterTest(kafka, null);
    }

    @Test
    void anOrderGetsAnInvoice() {
        kafka.produce("orders", NewMessage.of(Map.of("cents", 250)));
        kafka.expectMessages("invoices", 1, new Where().value(Map.of("cents", 300)));
    }

    @Test
    void aFreeOrderGetsNoInvoice() {
        kafka.produce("orders", NewMessage.of(Map.of("cents", 0)));
        kafka.expectMessages("invoices", 0);
    }
}
