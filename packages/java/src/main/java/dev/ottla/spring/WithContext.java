package dev.ottla.spring;

import dev.ottla.RunnerSupport;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Gives a Spring context its broker. Spring finds this class in spring.factories, with JUnit 4 and TestNG too. */
final class WithContext implements ContextCustomizerFactory, TestExecutionListener {
    private static final String BEAN = TestBroker.class.getName();

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> unused) {
        EmbeddedOttla options = TestBroker.annotationOf(testClass);
        return options == null ? null : new Customizer(options);
    }

    @Override
    public void beforeTestClass(TestContext test) {
        // This must not load the context before @BeforeAll. A new broker is in its setup anyway.
        if (TestBroker.annotationOf(test.getTestClass()) == null || !test.hasApplicationContext()) return;
        test.getApplicationContext().getBean(BEAN, TestBroker.class).beforeClass(test.getTestClass());
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        if (TestBroker.annotationOf(test.getTestClass()) == null) return;
        TestBroker broker = test.getApplicationContext().getBean(BEAN, TestBroker.class);
        broker.beforeTest(test.getTestClass());
        test.setAttribute(BEAN, broker);
    }

    @Override
    public void afterTestMethod(TestContext test) {
        if (test.removeAttribute(BEAN) instanceof TestBroker broker) broker.afterTest(test.getTestException());
    }

    /** Spring shares a context between classes whose customizers are equal. */
    private record Customizer(EmbeddedOttla options) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
            var broker = new TestBroker(options, context.getEnvironment()::resolvePlaceholders, context);
            // If a nested class loads the context, its setup must not count as that of the outer class.
            if (options.resetBeforeEach()) RunnerSupport.startSetup(broker.ottla, test.getTestClass());
            // The system properties may name the broker of another context. Properties of the test itself still win.
            var source = new MapPropertySource("ottla", broker.properties);
            context.getEnvironment()
                    .getPropertySources()
                    .addBefore(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME, source);
            // The variables of the JVM may be those of `ottla exec`. Spring Boot recognizes variables by this suffix.
            String systemVariables = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
            var variables =
                    new SystemEnvironmentPropertySource("ottla-" + systemVariables, Map.copyOf(broker.ottla.env()));
            context.getEnvironment().getPropertySources().addBefore(systemVariables, variables);
            for (int port : broker.setup.foreignPorts) rejectForeignPort(broker, port, context.getEnvironment());

            var beans = (DefaultListableBeanFactory) context.getBeanFactory();
            // Spring destroys beans in reverse order, so all clients can still disconnect cleanly.
            beans.registerDisposableBean(BEAN, broker::close);
            beans.registerSingleton(BEAN, broker);
            beans.registerSingleton("ottla", broker.ottla);
            for (Class<?> type : TestBroker.KAFKA_TYPES) {
                if (type == TestBroker.KAFKA_TYPES.get(0)) beans.registerSingleton("embeddedKafka", broker.as(type));
                // The implementations load much of Kafka's server, so they are created only when a test asks for one.
                else beans.registerResolvableDependency(type, (ObjectFactory<?>) () -> broker.as(type));
            }
        }
    }

    /** The other program may be a real Kafka. A test must neither write to it, nor pass because of it. */
    private static void rejectForeignPort(TestBroker broker, int port, ConfigurableEnvironment environment) {
        var address = Pattern.compile("(localhost|127\\.0\\.0\\.1):" + port + "\\b");
        var seen = new HashSet<String>();
        for (var source : environment.getPropertySources()) {
            if (!(source instanceof EnumerablePropertySource<?> listed)) continue;
            for (String name : listed.getPropertyNames()) {
                // Only the first source with a name counts.
                if (!seen.add(name)) continue;
                if (!address.matcher(environment.resolvePlaceholders("" + listed.getProperty(name)))
                        .find()) continue;
                broker.close();
                throw new IllegalStateException("The property " + name + " refers to port " + port
                        + ", but a port that the broker needs is in use. Set it to ${spring.embedded.kafka.brokers}. "
                        + "If another fork of Maven has the port, you can also pass -DforkCount=1.");
            }
        }
    }
}
