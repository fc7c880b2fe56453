import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.ottla.*;
import java.io.StringReader;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.*;
import shop.Billing;

/** Runs the guides' recipes with the service of examples/junit. */
@OttlaTest(topics = {"orders", "invoices", "dead-letters"})
class GuidesTest {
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
    void theAssertionsPass() {
        // include docs/guides/assertions.md: kafka.createTopics(
    }

    @Test
    void billingSurvivesTheFaults() {
        // include docs/guides/faults.md: new Fault()
    }
}

// include docs/guides/security.md: class LoginTest

@OttlaTest(users = "alice=secret", tls = true)
class WithoutServiceTest {
    @Test
    void aClientLogsInWithScram(Ottla kafka) throws Exception {
        var properties = new Properties();
        properties.putAll(kafka.clientProperties());
        properties.load(new StringReader("""
                // include docs/guides/security.md: ScramLoginModule
                """));
        try (var admin = Admin.create(properties)) {
            assertEquals(1, admin.describeCluster().nodes().get().size());
        }
    }

    @Test
    void anOldMessageExpiresAfterARestart(Ottla kafka) {
        kafka.produce("ledger", NewMessage.of("old"));
        // include docs/guides/faults.md: kafka.advanceTime(
        assertEquals(List.of(), kafka.messages("ledger"));
    }

    // include docs/guides/junit.md: void anOrderArrives(
}
