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
 * attributes. It also has the options in ottla's docs/reference/options.md, and the start fails if two attributes
 * contradict each other. An attribute with its default value, such as -1, is not set. Strings can contain placeholders
 * like {@code ${app.topic}}. Under {@code ottla exec}, the options of that command override the attributes.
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
     * The number of brokers, which is also the default replication factor. Their ids count up from 0, or from the
     * setting {@code node.id} or {@code broker.id}.
     */
    @AliasFor("value")
    int count() default 1;

    /** The number of partitions of {@link #topics}, and of topics that clients create by using them. */
    int partitions() default 2;

    /** The topics to create, as {@code "orders"}, or {@code "orders:6"} for 6 partitions. */
    String[] topics() default {};

    /**
     * Settings of the broker like {@code "auto.create.topics.enable=false"}, which can contain placeholders. An unknown
     * name causes a warning. So do the settings for directories, ZooKeeper and the controller's address, which have no
     * effect: only {@link #dataDir} chooses a directory, and ottla configures its own controller.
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

    /** The same as {@link #count}. */
    int nodes() default -1;

    /** How many of the nodes are also controllers. The default is 3, or 1 if there are fewer nodes. */
    int controllers() default -1;

    /** The id of the first node, by default 0. The others count up from it. */
    int nodeId() default -1;

    /** Like {@link #ports}, but the start fails if a port is in use. */
    int[] port() default {};

    /** The host to listen on, by default localhost. */
    String host() default "";

    /** The host that clients are told to connect to. */
    String advertisedHost() default "";

    /** A directory that keeps the data. By default, the data is in memory. */
    String dataDir() default "";

    /** Like {@link #brokerProperties}, but the start fails if a name is unknown. */
    String[] settings() default {};

    /**
     * A server.properties or docker-compose.yml with settings. It replaces the defaults for the node id and the
     * partitions, and cannot be combined with {@link #brokerProperties}.
     */
    String file() default "";

    /** Whether the broker reads settings from KAFKA_* variables, as Kafka's images do. */
    boolean env() default false;

    /** Whether the broker behaves as strictly, and rebalances as slowly, as Apache Kafka. */
    boolean strict() default false;

    /**
     * Makes clients log in. A user is {@code "name=password"}, or {@code "name"} for a generated password. The login of
     * the first one goes into {@code spring.kafka.properties}.
     */
    String[] users() default {};

    /** A file with a line {@code name=password} for each user. */
    String usersFile() default "";

    /**
     * Switches the authorizer on, even if the list is empty. A grant is like {@code "billing read,describe topic
     * orders"}.
     */
    String[] acls() default "<unset>";

    /** Makes clients use TLS. The generated certificate goes into {@code spring.kafka.properties}. */
    boolean tls() default false;

    /** The directory for the certificate and the users' properties files. */
    String clientFiles() default "";

    /** Also starts a schema registry, and puts its URL into {@code spring.kafka.properties.schema.registry.url}. */
    boolean registry() default false;

    /** Runs the schema registry on this port. */
    int registryPort() default -1;

    /** Lets the helpers use the schema registry at this URL. */
    String registryUrl() default "";

    /** Whether the broker serves the web console. */
    boolean console() default false;

    /** The port for the console, metrics and health checks. */
    int httpPort() default -1;

    /** Limits the waits to these groups. A name can contain {@code *}. An empty list turns the waits off. */
    String[] groups() default "<unset>";

    /** Groups that waits for idle ignore, such as one that never commits. A name can contain {@code *}. */
    String[] ignoreGroups() default {};

    /** Topics whose records waits for idle ignore. A name can contain {@code *}. */
    String[] ignoreTopics() default {};

    /** The milliseconds after which a wait fails. The default is 12 seconds, or 20 for a strict broker. */
    long waitTimeout() default -1;

    /**
     * The milliseconds without a commit or a write after which a reset stops waiting for idle. The default is 1 second.
     */
    long resetQuietPeriod() default -1;

    /** Decides which requests a fault with a probability hits. */
    long seed() default -1;

    /** Topics in which each record is appended twice. */
    String[] duplicate() default {};

    /**
     * More variables for the context: {@code "NAME"} for the brokers, or a template like {@code "NAME={host}:{port}"}.
     */
    String[] export() default {};

    /** debug, info, warn, error or silent. The default is warn, unless the logger dev.ottla has the level DEBUG. */
    String logLevel() default "";

    /** The file to which the log is appended, as JSON lines. */
    String logFile() default "";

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
