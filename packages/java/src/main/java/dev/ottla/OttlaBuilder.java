package dev.ottla;

import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the options of a new broker, which validates them when it starts. ottla's docs/reference/options.md has the
 * details. A second call of a method with a list of names adds to that list.
 */
public final class OttlaBuilder {
    /** Only what the user has set, in the form of OTTLA_OPTIONS. */
    final Map<String, Object> options = new HashMap<>();

    private final Map<String, String> settings = new HashMap<>();

    OttlaBuilder() {}

    /** Topics that always exist, as {@code "orders"}, or {@code "orders:6"} for 6 partitions. */
    public OttlaBuilder topics(String... topics) {
        return add("topics", List.of(topics));
    }

    /** The same for topics with settings. */
    public OttlaBuilder topics(List<Topic> topics) {
        return add("topics", topics);
    }

    /** The number of brokers, by default one. */
    public OttlaBuilder nodes(int count) {
        return set("nodes", count);
    }

    /** How many of the nodes are also controllers. The default is 3, or 1 if there are fewer nodes. */
    public OttlaBuilder controllers(int count) {
        return set("controllers", count);
    }

    /** The id of the first node, by default 1. The others count up from it. */
    public OttlaBuilder nodeId(int id) {
        return set("nodeId", id);
    }

    /**
     * The port of each broker, or of the first, and the others take the ports after it. 0, the default, is a free port.
     */
    public OttlaBuilder port(int... ports) {
        return set("port", ports.clone());
    }

    /** The host to listen on, by default localhost. */
    public OttlaBuilder host(String host) {
        return set("host", host);
    }

    /** The host that clients are told to connect to. */
    public OttlaBuilder advertisedHost(String host) {
        return set("advertisedHost", host);
    }

    /** A directory that keeps the data. By default, the data is in memory. */
    public OttlaBuilder dataDir(Path directory) {
        return set("dataDir", directory.toString());
    }

    /** Settings of Kafka's brokers. A value is a String, a number or a boolean. */
    public OttlaBuilder settings(Map<String, ?> settings) {
        settings.forEach(this::setting);
        return this;
    }

    /** One such setting, such as {@code num.partitions}. */
    public OttlaBuilder setting(String name, Object value) {
        settings.put(name, requireNonNull(value, name).toString());
        return set("settings", settings);
    }

    /** A server.properties or docker-compose.yml with settings. */
    public OttlaBuilder file(Path file) {
        return set("file", file.toString());
    }

    /** Whether the broker reads settings from KAFKA_* variables, as Kafka's images do. */
    public OttlaBuilder env(boolean isOn) {
        return set("env", isOn);
    }

    /** Whether the broker behaves as strictly, and rebalances as slowly, as Apache Kafka. */
    public OttlaBuilder strict(boolean isOn) {
        return set("strict", isOn);
    }

    /** Makes clients log in. A user is {@code "name=password"}, or {@code "name"} for a generated password. */
    public OttlaBuilder users(String... users) {
        return add("users", List.of(users));
    }

    /** A file with a line {@code name=password} for each user. */
    public OttlaBuilder usersFile(Path file) {
        return set("usersFile", file.toString());
    }

    /**
     * Switches the authorizer on, even if the list is empty. A grant is like {@code "billing read,describe topic
     * orders"}.
     */
    public OttlaBuilder acls(String... grants) {
        return add("acls", List.of(grants));
    }

    /** Whether clients must use TLS. The certificate is generated. */
    public OttlaBuilder tls(boolean isOn) {
        return set("tls", isOn);
    }

    /** The directory for the certificate and the users' properties files. */
    public OttlaBuilder clientFiles(Path directory) {
        return set("clientFiles", directory.toString());
    }

    /** Whether a schema registry runs too. */
    public OttlaBuilder registry(boolean isOn) {
        return set("registry", isOn);
    }

    /** Runs the schema registry on this port. */
    public OttlaBuilder registryPort(int port) {
        return set("registryPort", port);
    }

    /** Lets the helpers use the schema registry at this URL. */
    public OttlaBuilder registryUrl(String url) {
        return set("registryUrl", url);
    }

    /** Whether the broker serves the web console. */
    public OttlaBuilder console(boolean isOn) {
        return set("console", isOn);
    }

    /** The port for the console, metrics and health checks. */
    public OttlaBuilder httpPort(int port) {
        return set("httpPort", port);
    }

    /** Limits the waits to these groups. A name can contain {@code *}. An empty list turns the waits off. */
    public OttlaBuilder groups(String... groups) {
        return add("groups", List.of(groups));
    }

    /** Groups that waits for idle ignore, such as one that never commits. A name can contain {@code *}. */
    public OttlaBuilder ignoreGroups(String... groups) {
        return add("ignoreGroups", List.of(groups));
    }

    /** Topics whose records waits for idle ignore. A name can contain {@code *}. */
    public OttlaBuilder ignoreTopics(String... topics) {
        return add("ignoreTopics", List.of(topics));
    }

    /** The time after which a wait fails. The default is 12 seconds, or 20 for a strict broker. */
    public OttlaBuilder waitTimeout(Duration timeout) {
        return set("waitTimeout", timeout.toMillis());
    }

    /** The time without a commit or a write after which a reset stops waiting for idle. The default is 1 second. */
    public OttlaBuilder resetQuietPeriod(Duration period) {
        return set("resetQuietPeriod", period.toMillis());
    }

    /** Decides which requests a fault with a probability hits. */
    public OttlaBuilder seed(long seed) {
        return set("seed", seed);
    }

    /** Topics in which each record is appended twice. */
    public OttlaBuilder duplicate(String... topics) {
        return add("duplicate", List.of(topics));
    }

    /**
     * More variables for {@code Ottla.env()}: {@code "NAME"} for the brokers, or a template like
     * {@code "NAME={host}:{port}"}.
     */
    public OttlaBuilder export(String... variables) {
        return add("export", List.of(variables));
    }

    /** debug, info, warn, error or silent. The default is warn, unless the logger dev.ottla has the level DEBUG. */
    public OttlaBuilder logLevel(String level) {
        return set("logLevel", level);
    }

    /** The file to which the log is appended, as JSON lines. */
    public OttlaBuilder logFile(Path file) {
        return set("logFile", file.toString());
    }

    /**
     * Starts the broker as a child process, which exits with {@link Ottla#close()} or with this JVM. It inherits
     * nothing from {@code ottla exec}.
     *
     * <pre>{@code
     * try (Ottla kafka = Ottla.builder().topics("orders:6").start()) {
     *     runService(kafka.bootstrapServers());
     * }
     * }</pre>
     *
     * @throws IllegalStateException with the broker's own message, or if there is no Node.js
     */
    public Ottla start() {
        return BrokerProcess.start(List.of(), options);
    }

    /**
     * The same for your own integration with a test framework, such as {@code "quarkus"}. Under {@code ottla exec}, it
     * takes the options of that command, as {@link OttlaTest} does.
     */
    public Ottla startFor(String runner) {
        return RunnerSupport.start(runner, options);
    }

    private OttlaBuilder set(String name, Object value) {
        options.put(name, requireNonNull(value, name));
        return this;
    }

    private OttlaBuilder add(String name, List<?> items) {
        var list = new ArrayList<Object>((List<?>) options.getOrDefault(name, List.of()));
        list.addAll(items);
        return set(name, list);
    }
}
