package dev.ottla;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a clean broker to each test of a JUnit class. Parameters of the type {@link Ottla} get it, and so do fields of
 * that type that are null. A fault that has hit no request fails its test.
 *
 * <p>If the class takes the broker before its tests, in {@code @BeforeAll}, a static field or its constructor, its
 * tests share that broker and run one at a time. Otherwise tests that run in parallel get different brokers. Later
 * tests with equal options reuse them.
 *
 * <p>The attributes are the options in ottla's docs/reference/options.md. An attribute with its default value, such as
 * -1, is not set. Under {@code ottla exec}, the options of that command override them.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(OttlaExtension.class)
public @interface OttlaTest {
    /** Topics that always exist, as {@code "orders"}, or {@code "orders:6"} for 6 partitions. */
    String[] topics() default {};

    /** The number of brokers, by default one. */
    int nodes() default -1;

    /** How many of the nodes are also controllers. The default is 3, or 1 if there are fewer nodes. */
    int controllers() default -1;

    /** The id of the first node, by default 1. The others count up from it. */
    int nodeId() default -1;

    /**
     * The port of each broker, or of the first, and the others take the ports after it. 0, the default, is a free port.
     */
    int[] port() default {};

    /** The host to listen on, by default localhost. */
    String host() default "";

    /** The host that clients are told to connect to. */
    String advertisedHost() default "";

    /** A directory that keeps the data. By default, the data is in memory. */
    String dataDir() default "";

    /** Settings of Kafka's brokers, as {@code "name=value"}. */
    String[] settings() default {};

    /** A server.properties or docker-compose.yml with settings. */
    String file() default "";

    /** Whether the broker reads settings from KAFKA_* variables, as Kafka's images do. */
    boolean env() default false;

    /** Whether the broker behaves as strictly, and rebalances as slowly, as Apache Kafka. */
    boolean strict() default false;

    /** Makes clients log in. A user is {@code "name=password"}, or {@code "name"} for a generated password. */
    String[] users() default {};

    /** A file with a line {@code name=password} for each user. */
    String usersFile() default "";

    /**
     * Switches the authorizer on, even if the list is empty. A grant is like {@code "billing read,describe topic
     * orders"}.
     */
    String[] acls() default "<unset>";

    /** Whether clients must use TLS. The certificate is generated. */
    boolean tls() default false;

    /** The directory for the certificate and the users' properties files. */
    String clientFiles() default "";

    /** Whether a schema registry runs too. */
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
     * More variables for {@code Ottla.env()}: {@code "NAME"} for the brokers, or a template like
     * {@code "NAME={host}:{port}"}.
     */
    String[] export() default {};

    /** debug, info, warn, error or silent. The default is warn, unless the logger dev.ottla has the level DEBUG. */
    String logLevel() default "";

    /** The file to which the log is appended, as JSON lines. */
    String logFile() default "";

    /**
     * With false, the tests of the class share one broker and keep the messages in it. The default is true, or false
     * with {@link #dataDir}. Write one value: the type is an array only so that it can be unset.
     */
    boolean[] resetBeforeEach() default {};
}
