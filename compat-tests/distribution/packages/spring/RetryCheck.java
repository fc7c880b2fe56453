package checks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.Where;
import dev.ottla.spring.EmbeddedOttla;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;

/** The dead letter comes from the group of a retry topic, two seconds after billing has committed the order. */
@SpringBootTest(classes = RetryCheck.FailingListener.class)
@EmbeddedOttla(topics = "orders", resetBeforeEach = true)
class RetryCheck {
    @EnableAutoConfiguration
    static class FailingListener {
        @RetryableTopic
        @KafkaListener(topics = "orders", groupId = "billing")
        void bill(String order) {
            throw new IllegalStateException("There is no customer.");
        }
    }

    @Autowired Ottla kafka;

    @BeforeAll
    static void waitForTheListener(@Autowired Ottla kafka) {
        kafka.waitForGroup("billing");
    }

    private void assertFindsDeadLetter(Where where) {
        kafka.produce("orders", NewMessage.of("tea"));
        assertThatThrownBy(() -> kafka.expectMessages("orders-dlt", 0, where)).hasMessageContaining("but found 1");
    }

    @Test
    void anAssertionWaitsForTheRetriesByDefault() {
        assertFindsDeadLetter(new Where());
    }

    @Test
    void anAssertionWaitsForTheRetriesThatAPatternMatches() {
        assertFindsDeadLetter(new Where().groups("billing*"));
    }
}
