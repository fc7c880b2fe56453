package dev.ottla;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a clean broker to each test of a JUnit class. Parameters of the type {@link Ottla} get it,
 * and so do fields of that type that are null. A fault that has hit no request fails its test.
 *
 * <p>If the class takes the broker before its tests, in {@code @BeforeAll}, a static field or its
 * constructor, its tests share that broker and run one at a time. Otherwise tests that run in
 * parallel get different brokers. Later tests with equal options reuse them.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Inherited
@ExtendWith(OttlaExtension.class)
public @interface OttlaTest {
    /** Topics that always exist, as {@code "orders"}, or {@code "orders:6"} for 6 partitions. */
    String[] topics() default {};

    /** Settings of Kafka's brokers, as {@code "name=value"}. */
    String[] settings() default {};

    /** The number of brokers. Their ids count up from 1, or from the setting {@code node.id}. */
    int nodes() default 1;

    /** Whether a schema registry runs too. */
    boolean registry() default false;

    /** Whether the broker behaves as strictly, and rebalances as slowly, as Apache Kafka. */
    boolean strict() default false;

    /** Groups that waits for idle ignore, such as one that never commits. A name can contain {@code *}. */
    String[] ignoreGroups() default {};

    /** The same for the records of these topics. */
    String[] ignoreTopics() default {};

    /**
     * The milliseconds without a commit or a write after which a reset gives up waiting for idle. With 0, it does not
     * wait. -1 keeps the broker's default, 1000.
     */
    long resetQuietPeriod() default -1;

    /** Further options of {@code ottla exec}, such as {@code "--port=9092"}. */
    String[] arguments() default {};

    /** With false, the tests of the class share one broker and keep the messages in it. */
    boolean resetBeforeEach() default true;
}
