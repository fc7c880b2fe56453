package dev.ottla;

import static org.junit.platform.commons.support.AnnotationSupport.findAnnotation;
import static org.junit.platform.commons.support.HierarchyTraversalMode.TOP_DOWN;
import static org.junit.platform.commons.support.ReflectionSupport.findFields;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Implements {@link OttlaTest}. The class or test that first needs a broker borrows it until its own end. */
@SuppressWarnings("deprecation")
final class OttlaExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(OttlaExtension.class);
    /** The brokers that nobody has borrowed, by their options. */
    private static final Map<Key, Queue<Ottla>> IDLE = new ConcurrentHashMap<>();

    private static final Map<Field, Ottla> FILLED_STATIC_FIELDS = new ConcurrentHashMap<>();

    /** JUnit closes only the first of these types before version 5.13, and prefers the second since then. */
    private interface Cleanup extends Store.CloseableResource, AutoCloseable {
        @Override
        void close() throws Exception;
    }

    /** Tests with equal keys can use the same broker. */
    private record Key(Map<String, Object> options) {
        /** Whether the broker may have a port or a directory that a broker with other options needs too. */
        boolean isExclusive() {
            boolean hasListeners =
                    options.get("settings") instanceof Map<?, ?> settings && settings.containsKey("listeners");
            return hasListeners
                    || Stream.of("port", "registryPort", "httpPort", "dataDir", "clientFiles", "file", "env")
                            .anyMatch(options::containsKey);
        }
    }

    /** Only the test that holds the lock may use the broker. */
    private record Lease(Ottla broker, Semaphore lock) {}

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        var outerLease = outerLease(context);
        // A running test must keep its messages, and the broker could not tell them from those of this setup.
        if (outerLease != null && outerLease.lock.tryAcquire()) {
            try {
                Class<?> testClass = context.getRequiredTestClass();
                if (resetsBeforeEach(context)) RunnerSupport.prepareSetup(outerLease.broker, testClass);
                else RunnerSupport.startSetup(outerLease.broker, testClass);
            } finally {
                outerLease.lock.release();
            }
        }
        if (!resetsBeforeEach(context)) lease(context);
        fill(context, context.getRequiredTestClass(), null);
        fillInstances(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) throws Exception {
        boolean mayHaveData =
                existingLease(context) != null || !options(context).dataDir().isEmpty();
        var lease = lease(context);
        lease.lock.acquire();
        atEnd(context, lease.lock::release);
        boolean resets = mayHaveData && resetsBeforeEach(context);
        if (resets) RunnerSupport.checkSetup(lease.broker, context.getRequiredTestClass());
        TestLifecycle.beforeTest(lease.broker, resets);
        fillInstances(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        var lease = existingLease(context);
        if (lease != null)
            TestLifecycle.afterTest(
                    lease.broker, context.getExecutionException().orElse(null));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        // Other tests of an outer class may still be running, so only the borrower checks.
        if (outerLease(context) == null) afterEach(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return parameter.getParameter().getType() == Ottla.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        return lease(context).broker;
    }

    /** The nearest annotation counts: that of the method, of its class, or of an outer class. */
    private static OttlaTest options(ExtensionContext context) {
        return findAnnotation(context.getElement(), OttlaTest.class)
                .orElseGet(() -> options(context.getParent().orElseThrow()));
    }

    private static boolean resetsBeforeEach(ExtensionContext context) {
        var options = options(context);
        boolean[] values = options.resetBeforeEach();
        if (values.length > 1) throw new ExtensionConfigurationException("resetBeforeEach takes one value.");
        return values.length == 1 ? values[0] : options.dataDir().isEmpty();
    }

    private static Key key(ExtensionContext context) {
        var options = RunnerSupport.readAttributes(options(context), text -> text);
        options.remove("resetBeforeEach");
        return new Key(options);
    }

    /** A store also finds what the stores of the classes around it have. */
    private static Lease existingLease(ExtensionContext context) {
        return context.getStore(NAMESPACE).get(key(context), Lease.class);
    }

    /** Returns null unless a class around this one has borrowed a broker with the same options. */
    private static Lease outerLease(ExtensionContext context) {
        return context.getParent().orElseThrow().getStore(NAMESPACE).get(key(context), Lease.class);
    }

    private static Lease lease(ExtensionContext context) {
        return context.getStore(NAMESPACE).getOrComputeIfAbsent(key(context), key -> borrow(context, key), Lease.class);
    }

    private static Lease borrow(ExtensionContext context, Key key) {
        var idle = IDLE.computeIfAbsent(key, unused -> new ConcurrentLinkedQueue<>());
        Ottla found = idle.poll();
        boolean isReused = found != null && found.process().process.isAlive();
        Ottla broker = isReused ? found : RunnerSupport.start("junit", key.options);
        if (isReused) broker.resetForReuse();
        else atEnd(context.getRoot(), broker::close);
        atEnd(context, key.isExclusive() ? broker::close : () -> idle.add(broker));
        return new Lease(broker, new Semaphore(1));
    }

    private static void fillInstances(ExtensionContext context) throws IllegalAccessException {
        for (Object instance :
                context.getTestInstances().map(all -> all.getAllInstances()).orElse(List.of())) {
            fill(context, instance.getClass(), instance);
        }
    }

    /** Without an instance, it fills the static fields. */
    private static void fill(ExtensionContext context, Class<?> type, Object instance) throws IllegalAccessException {
        for (Field field : findFields(type, each -> each.getType() == Ottla.class, TOP_DOWN)) {
            if (Modifier.isStatic(field.getModifiers()) != (instance == null)) continue;
            field.setAccessible(true);
            if (field.get(instance) != null && !FILLED_STATIC_FIELDS.containsKey(field)) continue;
            Ottla broker = lease(context).broker;
            Ottla earlier = instance == null ? FILLED_STATIC_FIELDS.putIfAbsent(field, broker) : null;
            if (earlier == broker) continue;
            if (earlier != null) {
                throw new ExtensionConfigurationException(
                        "Two test classes that run at the same time need different brokers in " + field
                                + ". Use a parameter, or a field that is not static.");
            }
            field.set(instance, broker);
            atEnd(context, () -> {
                field.set(instance, null);
                FILLED_STATIC_FIELDS.remove(field);
            });
        }
    }

    private static void atEnd(ExtensionContext context, Cleanup cleanup) {
        context.getStore(NAMESPACE).put(new Object(), cleanup);
    }
}
