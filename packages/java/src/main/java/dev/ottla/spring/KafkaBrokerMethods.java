package dev.ottla.spring;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.kafka.test.core.BrokerAddress;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;

/**
 * The methods of EmbeddedKafkaBroker. That is a class up to spring-kafka 3.0 and an interface afterwards, so no class
 * can implement it for all versions. A proxy calls the method here that has the same name and parameters.
 */
record KafkaBrokerMethods(TestBroker broker) {
    Object proxy(Class<?> type) {
        var factory = new ProxyFactory();
        if (type.isInterface()) factory.addInterface(type);
        else factory.setTargetClass(type);
        factory.addAdvice((MethodInterceptor) call -> {
            Method wanted = call.getMethod();
            Method own = ReflectionUtils.findMethod(getClass(), wanted.getName(), wanted.getParameterTypes());
            if (own != null) return AopUtils.invokeJoinpointUsingReflection(this, own, call.getArguments());
            throw new UnsupportedOperationException("@EmbeddedOttla does not support " + wanted.getName() + "(). "
                    + "Configure the broker with the annotation, and control it with dev.ottla.Ottla.");
        });
        return factory.getProxy(type.getClassLoader());
    }

    String getBrokersAsString() {
        return broker.ottla.bootstrapServers();
    }

    BrokerAddress[] getBrokerAddresses() {
        String[] addresses = getBrokersAsString().split(",");
        return Arrays.stream(addresses).map(BrokerAddress::fromAddress).toArray(BrokerAddress[]::new);
    }

    BrokerAddress getBrokerAddress(int index) {
        return getBrokerAddresses()[index];
    }

    int getPartitionsPerTopic() {
        if (!broker.setup.mayOverridePartitions()) return broker.options.partitions();
        try (AdminClient admin = admin()) {
            String nodeId =
                    admin.describeCluster().nodes().get().iterator().next().idString();
            var node = new ConfigResource(ConfigResource.Type.BROKER, nodeId);
            var settings = admin.describeConfigs(List.of(node)).all().get().get(node);
            return Integer.parseInt(settings.get("num.partitions").value());
        } catch (ExecutionException | InterruptedException failure) {
            // The option acls rarely lets a service read the settings of a broker.
            if (failure.getCause() instanceof AuthorizationException) return broker.options.partitions();
            if (failure instanceof InterruptedException) Thread.currentThread().interrupt();
            throw new KafkaException("Cannot read num.partitions from the broker.", failure);
        }
    }

    private short countBrokers() {
        return (short) broker.ottla.info().brokers().size();
    }

    Set<String> getTopics() {
        return new HashSet<>(broker.topics);
    }

    /** The broker has already started. */
    void afterPropertiesSet() {}

    void destroy() {
        broker.close();
    }

    void doWithAdmin(java.util.function.Consumer<AdminClient> action) {
        try (AdminClient admin = admin()) {
            action.accept(admin);
        }
    }

    <T> T doWithAdminFunction(Function<AdminClient, T> action) {
        try (AdminClient admin = admin()) {
            return action.apply(admin);
        }
    }

    private AdminClient admin() {
        return AdminClient.create(broker.ottla.clientProperties());
    }

    void addTopics(String... names) {
        throwIfFailed(create(newTopics(names)));
        broker.topics.addAll(List.of(names));
    }

    void addTopics(NewTopic... topics) {
        throwIfFailed(addTopicsWithResults(topics));
    }

    Map<String, Exception> addTopicsWithResults(String... names) {
        broker.topics.addAll(List.of(names));
        return create(newTopics(names));
    }

    /**
     * Spring throws an IllegalArgumentException for a duplicate NewTopic, but lets the broker reject a duplicate name.
     */
    Map<String, Exception> addTopicsWithResults(NewTopic... topics) {
        for (NewTopic topic : topics) {
            boolean isNew = broker.topics.add(topic.name());
            if (!isNew) throw new IllegalArgumentException("topic already exists: " + topic);
            if (topic.replicationFactor() > countBrokers()) {
                throw new IllegalArgumentException(
                        "Raise the count of @EmbeddedOttla for the replication factor of " + topic);
            }
        }
        return create(topics);
    }

    private static void throwIfFailed(Map<String, Exception> results) {
        for (Exception failure : results.values()) {
            if (failure != null) throw new KafkaException(failure);
        }
    }

    /** The result has null for each topic that was created. */
    private Map<String, Exception> create(NewTopic... topics) {
        var failures = new HashMap<String, Exception>();
        var timeout = new CreateTopicsOptions().timeoutMs(broker.options.adminTimeout() * 1000);
        try (AdminClient admin = admin()) {
            for (var topic :
                    admin.createTopics(List.of(topics), timeout).values().entrySet()) {
                try {
                    topic.getValue().get();
                    failures.put(topic.getKey(), null);
                } catch (ExecutionException | InterruptedException failure) {
                    if (failure instanceof InterruptedException)
                        Thread.currentThread().interrupt();
                    failures.put(topic.getKey(), failure);
                }
            }
        }
        return failures;
    }

    private NewTopic[] newTopics(String... names) {
        int partitions = getPartitionsPerTopic();
        return Arrays.stream(names)
                .distinct()
                .map(name -> new NewTopic(name, partitions, countBrokers()))
                .toArray(NewTopic[]::new);
    }

    void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer) {
        consumeFromAllEmbeddedTopics(consumer, false);
    }

    void consumeFromAllEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, broker.topics.toArray(String[]::new));
    }

    void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, String topic) {
        consumeFromEmbeddedTopics(consumer, false, topic);
    }

    void consumeFromAnEmbeddedTopic(Consumer<?, ?> consumer, boolean seekToEnd, String topic) {
        consumeFromEmbeddedTopics(consumer, seekToEnd, topic);
    }

    void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, String... topics) {
        consumeFromEmbeddedTopics(consumer, false, topics);
    }

    void consumeFromEmbeddedTopics(Consumer<?, ?> consumer, boolean seekToEnd, String... topics) {
        List<String> names = List.of(topics);
        Assert.state(
                broker.topics.containsAll(names),
                "Not all of " + names + " are among the embedded topics " + broker.topics + ".");
        var assigned = new AtomicBoolean();
        consumer.subscribe(names, new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                assigned.set(true);
            }
        });
        for (int polls = 0; !assigned.get(); polls++) {
            Assert.state(polls < 600, "The consumer got no assignment for " + names + " within 60 seconds.");
            consumer.poll(Duration.ofMillis(100));
        }
        if (seekToEnd) {
            consumer.seekToEnd(consumer.assignment());
            // A seek takes effect only when the position is needed, so it would skip what the test sends until then.
            consumer.assignment().forEach(consumer::position);
        } else {
            // This seek must stay pending. Then the consumer drops the in-flight Fetch, which ends at the first
            // record, and its next poll returns all that is there. Some tests rely on that.
            consumer.seekToBeginning(consumer.assignment());
        }
    }
}
