package checks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.ottla.NewMessage;
import dev.ottla.Ottla;
import dev.ottla.spring.EmbeddedOttla;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** spring.ts runs it under `ottla exec` with a file that sets 3 partitions. */
class FileOfExecCheck {
    @SpringJUnitConfig(Object.class)
    @EmbeddedOttla(brokerProperties = "message.max.bytes=5000")
    static class WithProperties {}

    @SpringJUnitConfig(Object.class)
    @EmbeddedOttla(settings = "message.max.bytes=5000", topics = "orders")
    static class WithSettings {}

    private static Ottla start(Class<?> testClass) {
        return new TestContextManager(testClass).getTestContext().getApplicationContext().getBean(Ottla.class);
    }

    @Test
    void brokerPropertiesAreRefused() {
        assertThatThrownBy(() -> start(WithProperties.class)).hasStackTraceContaining("Move them to the attribute settings");
    }

    @Test
    void settingsMergeWithTheFile() {
        Ottla kafka = start(WithSettings.class);
        kafka.produce("orders", NewMessage.of("tea").partition(2));
        assertThatThrownBy(() -> kafka.produce("orders", NewMessage.of("tea".repeat(5000)))).hasMessageMatching("(?is).*large.*");
    }
}
