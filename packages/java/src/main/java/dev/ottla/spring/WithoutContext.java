package dev.ottla.spring;

import dev.ottla.Ottla;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.ClassUtils;

/** Gives a JUnit 5 class its broker if it has no Spring context. Nested classes share it. */
final class WithoutContext
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    private static final ExtensionContext.Namespace OWN = ExtensionContext.Namespace.create(WithoutContext.class);

    @Override
    public void beforeAll(ExtensionContext context) {
        broker(context).ifPresent(TestBroker::offerToKafkaCondition);
        // The broker of an outermost class is new, and a reset would hide what its constructor has produced.
        if (!ClassUtils.isInnerClass(context.getRequiredTestClass())) return;
        broker(context).ifPresent(broker -> broker.beforeClass(context.getRequiredTestClass()));
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        broker(context).ifPresent(broker -> broker.beforeTest(context.getRequiredTestClass()));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        broker(context)
                .ifPresent(broker ->
                        broker.afterTest(context.getExecutionException().orElse(null)));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        // Unlike `get`, this does not find the broker of an enclosing class.
        if (context.getStore(OWN).remove(OWN) instanceof TestBroker broker) broker.close();
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return (type == Ottla.class || TestBroker.KAFKA_TYPES.contains(type))
                && broker(context).isPresent();
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return broker(context).orElseThrow().as(parameter.getParameter().getType());
    }

    /** Starts the broker at the first call, because a constructor can need it before `beforeAll`. */
    private static Optional<TestBroker> broker(ExtensionContext context) {
        if (usesSpring(context.getRequiredTestClass())) return Optional.empty();
        EmbeddedOttla options = TestBroker.annotationOf(context.getRequiredTestClass());
        return Optional.of(context.getStore(OWN)
                .getOrComputeIfAbsent(
                        OWN,
                        key -> new TestBroker(options, text -> text, new DefaultResourceLoader()),
                        TestBroker.class));
    }

    private static boolean usesSpring(Class<?> testClass) {
        return AnnotationSupport.findRepeatableAnnotations(testClass, ExtendWith.class).stream()
                        .flatMap(extendWith -> Arrays.stream(extendWith.value()))
                        .anyMatch(SpringExtension.class::isAssignableFrom)
                || (ClassUtils.isInnerClass(testClass) && usesSpring(testClass.getEnclosingClass()));
    }
}
