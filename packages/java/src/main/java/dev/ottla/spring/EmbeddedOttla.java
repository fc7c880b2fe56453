package dev.ottla.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.core.annotation.AliasFor;

/**
 * Starts a broker for the Spring context of a test class. It replaces {@code @EmbeddedKafka}, and has all of its
 * attributes.
 *
 * <p>The broker starts before the first bean, and stops after the last one. Its address is in the properties
 * {@code spring.kafka.bootstrap-servers} and {@code spring.embedded.kafka.brokers}, which are also system properties.
 * The context gets an {@link dev.ottla.Ottla} and, if spring-kafka-test is on the class path, an
 * {@code EmbeddedKafkaBroker} with the name {@code embeddedKafka}. Test classes that share a context share its broker.
 *
 * <p>A JUnit 5 class without a Spring context gets a broker of its own, and can take both objects as parameters.
 *
 * <p>A test fails if it has injected a fault that never hit a request.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
@ExtendWith(WithoutContext.class)
public @interface EmbeddedOttla {
    /** The same as {@link #count}. */
    @AliasFor("count")
    int value() default 1;

    /**
     * The number of brokers, which is also the default replication factor. Their ids count up from 0, or from the setting
     * {@code node.id} or {@code broker.id}.
     */
    @AliasFor("value")
    int count() default 1;

    /** The number of partitions of {@link #topics}, and of topics that clients create by using them. */
    int partitions() default 2;

    /** The names of the topics to create. They can contain placeholders like {@code ${app.topic}}. */
    String[] topics() default {};

    /**
     * Settings of the broker like {@code "auto.create.topics.enable=false"}, which can contain placeholders. An unknown
     * name causes a warning. So do the settings for directories, ZooKeeper and the controller's address, which have no
     * effect: the data is in memory, and ottla configures its own controller.
     */
    String[] brokerProperties() default {};

    /** A file with settings, like {@code "classpath:broker.properties"}. {@link #brokerProperties} override them. */
    String brokerPropertiesLocation() default "";

    /**
     * The port of each broker, where 0 stands for a free one. A single port is that of the first broker, and the others
     * take the ports after it. The setting {@code listeners} overrides a single port.
     *
     * <p>If a port is in use, its broker logs a warning and takes a free one. But if another program has the port and a
     * property of the context names it, the start fails.
     */
    int[] ports() default {0};

    /** One more property that gets the address of the broker. */
    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** How many seconds {@code EmbeddedKafkaBroker.addTopics} waits. */
    int adminTimeout() default 10;

    /** Also starts a schema registry, and puts its URL into {@code spring.kafka.properties.schema.registry.url}. */
    boolean registry() default false;

    /** Turns off the defaults that make tests fast, and all else in which ottla is more lenient than Kafka. */
    boolean strict() default false;

    /** Groups that waits for idle ignore, such as one that never commits. A name can contain {@code *} and placeholders. */
    String[] ignoreGroups() default {};

    /** The same for the records of these topics. */
    String[] ignoreTopics() default {};

    /**
     * The milliseconds without a commit or a write after which a reset gives up waiting for idle. With 0, it does not
     * wait. -1 keeps the broker's default, 1000.
     */
    long resetQuietPeriod() default -1;

    /** Before each test, waits until the listeners are idle, and empties all topics. The listeners keep running. */
    boolean resetBeforeEach() default false;

    /** Has no effect, because all brokers stop together and keep no data. */
    boolean controlledShutdown() default false;

    /** Has no effect, because ottla always uses KRaft. Fixed ports work anyway. */
    boolean kraft() default false;

    /** Has no effect, because there is no ZooKeeper. */
    int zookeeperPort() default 0;

    /** Has no effect, because there is no ZooKeeper. */
    int zkConnectionTimeout() default 18_000;

    /** Has no effect, because there is no ZooKeeper. */
    int zkSessionTimeout() default 18_000;
}
