package dev.ottla.spring;

import static java.lang.System.Logger.Level.WARNING;

import com.google.gson.JsonParser;
import dev.ottla.Ottla;
import dev.ottla.RunnerSupport;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.PropertiesLoaderUtils;

/** Translates the attributes of {@code @EmbeddedKafka} into ottla's options, and starts the broker. */
final class BrokerSetup {
    /** All other attributes go to the command as they are. */
    private static final Set<String> SPRING_ATTRIBUTES = Set.of(
            "value",
            "count",
            "partitions",
            "ports",
            "brokerProperties",
            "brokerPropertiesLocation",
            "bootstrapServersProperty",
            "adminTimeout",
            "resetBeforeEach",
            "controlledShutdown",
            "kraft",
            "zookeeperPort",
            "zkConnectionTimeout",
            "zkSessionTimeout");

    private static final System.Logger LOG = System.getLogger("dev.ottla");
    private static final String CONTROLLER_LISTENER = ",\\s*CONTROLLER:[^,]*|^CONTROLLER:[^,]*,";
    private static final List<String> LISTENERS = List.of("listeners", "advertised.listeners");
    private static final Pattern PORT = Pattern.compile(":(\\d+)\\s*(?=,|$)");
    private static final Pattern PORT_IN_USE = Pattern.compile("cannot use port (\\d+), because it is in use");

    /** As {@code "orders"} or {@code "orders:6"}. */
    final List<String> topics;
    /** The fixed ports that the brokers could not take because of another program. */
    final List<Integer> foreignPorts = new ArrayList<>();

    private final EmbeddedOttla annotation;
    private final int count;
    private final Map<String, Object> options;
    private final Map<Object, Object> settings = new HashMap<>();
    /** The brokerProperties. They go into a file, where an unknown name causes only a warning, as in Kafka. */
    private final Properties properties = new Properties();

    /** `resolve` replaces placeholders. Throws IllegalArgumentException if two attributes contradict each other. */
    BrokerSetup(EmbeddedOttla annotation, UnaryOperator<String> resolve, ResourceLoader files) throws IOException {
        this.annotation = annotation;
        options = RunnerSupport.readAttributes(annotation, resolve);
        count = annotation.nodes() > 0 ? annotation.nodes() : annotation.count();
        topics = Arrays.stream(annotation.topics()).map(resolve).distinct().toList();
        if (options.get("settings") instanceof Map<?, ?> given) settings.putAll(given);
        if (!annotation.brokerPropertiesLocation().isBlank()) {
            var file = files.getResource(resolve.apply(annotation.brokerPropertiesLocation()));
            PropertiesLoaderUtils.loadProperties(file)
                    .forEach((name, text) -> properties.put(name, resolve.apply((String) text)));
        }
        for (String line : annotation.brokerProperties()) properties.load(new StringReader(resolve.apply(line)));
        rejectConflicts();
        adaptProperties();
        translateAttributes();
    }

    private void rejectConflicts() {
        rejectIfDifferent("nodes", "count", options.get("count"));
        rejectIfDifferent("port", "ports", options.get("ports"));
        Integer listenerPort = findListenerPort();
        if (listenerPort != null) rejectIfDifferent("port", "listeners in brokerProperties", List.of(listenerPort));
        rejectIfDifferent("nodeId", "node.id in brokerProperties", properties.get("node.id"));
        rejectIfDifferent("nodeId", "broker.id in brokerProperties", properties.get("broker.id"));
        rejectIfDifferent("partitions", "num.partitions in settings", settings.get("num.partitions"));
        if (options.containsKey("file") && !properties.isEmpty()) throw conflict("file", "brokerProperties");
        if (!properties.isEmpty() && hasFileOfExec()) {
            throw new IllegalArgumentException(
                    "The file of 'ottla exec' would replace all brokerProperties of @EmbeddedOttla. "
                            + "Move them to the attribute settings, or give 'ottla exec' --set instead of a file.");
        }
        settings.forEach((name, value) -> {
            if (!properties.getOrDefault(name, value).equals(value))
                throw conflict(name + " in settings", "in brokerProperties");
        });
    }

    private static boolean hasFileOfExec() {
        String context = System.getenv("OTTLA_EXEC_OPTIONS");
        if (context == null || context.isEmpty()) return false;
        return JsonParser.parseString(context)
                .getAsJsonObject()
                .getAsJsonObject("options")
                .has("file");
    }

    private void rejectIfDifferent(String attribute, String otherName, Object otherValue) {
        Object value = options.get(attribute);
        if (value == null || otherValue == null) return;
        if (!value.toString().equals(otherValue.toString())) throw conflict(attribute, otherName);
    }

    private static IllegalArgumentException conflict(String first, String second) {
        return new IllegalArgumentException(
                "@EmbeddedOttla has both " + first + " and " + second + ". Remove one of them.");
    }

    private void adaptProperties() {
        ignore("port", "Kafka 3.0 removed that setting. Use the attribute ports");
        ignore("(metadata\\.)?log\\.dirs?", "only the attribute dataDir chooses a directory");
        ignore("zookeeper\\..*", "there is no ZooKeeper");
        if (annotation.zookeeperPort() != 0)
            LOG.log(WARNING, "@EmbeddedOttla ignores zookeeperPort, because there is no ZooKeeper.");
        ignore(
                "process\\.roles|controller\\.(listener\\.names|quorum\\.(voters|bootstrap\\.servers))",
                "ottla configures its own controller");
        if (count > 1) {
            // These stay in the file, so that the broker can reject a listener that would lose its security.
            warnOfIgnored(
                    ".*listener.*|security\\.inter\\.broker\\.protocol",
                    "each broker of a cluster has one PLAINTEXT listener on localhost. Only its port can be set");
        }
        // @EmbeddedKafka with KRaft wants a listener CONTROLLER, and knows the protocol of EXTERNAL.
        for (String name : LISTENERS) {
            properties.computeIfPresent(name, (key, list) -> list.toString().replaceAll(CONTROLLER_LISTENER, ""));
        }
        if (properties.getProperty("listeners", "").contains("EXTERNAL:")) {
            properties.putIfAbsent("listener.security.protocol.map", "EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT");
        }
    }

    /** Many tests have such settings without depending on them, so they are not errors. */
    private void ignore(String pattern, String reason) {
        warnOfIgnored(pattern, reason);
        properties.keySet().removeIf(name -> name.toString().matches(pattern));
    }

    private void warnOfIgnored(String pattern, String reason) {
        var names = properties.stringPropertyNames().stream()
                .filter(name -> name.matches(pattern))
                .sorted()
                .toList();
        if (names.isEmpty()) return;
        LOG.log(WARNING, "@EmbeddedOttla ignores " + String.join(", ", names) + ", because " + reason + ".");
    }

    private void translateAttributes() {
        if (options.containsKey("count")) options.put("nodes", count);
        if (!topics.isEmpty())
            options.put("topics", topics.stream().map(this::addPartitions).toList());
        if (options.containsKey("partitions") && !properties.containsKey("num.partitions")) {
            settings.put("num.partitions", annotation.partitions());
        }
        // In a file, the rack describes one node, so a cluster would not use it.
        if (properties.containsKey("broker.rack")) settings.put("broker.rack", properties.get("broker.rack"));
        if (!settings.isEmpty()) options.put("settings", settings);
        options.keySet().removeAll(SPRING_ATTRIBUTES);
    }

    /** As with @EmbeddedKafka, num.partitions in brokerProperties does not apply to the topics of the annotation. */
    private String addPartitions(String topic) {
        return properties.containsKey("num.partitions") && !topic.contains(":")
                ? topic + ":" + annotation.partitions()
                : topic;
    }

    /** Whether the topics may have another number of partitions than the attribute partitions says. */
    boolean mayOverridePartitions() {
        if (properties.containsKey("num.partitions")) return false;
        return System.getenv("OTTLA_EXEC_OPTIONS") != null
                || annotation.settings().length > 0
                || !annotation.file().isEmpty()
                || annotation.env();
    }

    /** Returns null if brokerProperties have no listeners. */
    private Integer findListenerPort() {
        var listener = PORT.matcher(properties.getProperty("listeners", "").replaceAll(CONTROLLER_LISTENER, ""));
        return listener.find() ? Integer.valueOf(listener.group(1)) : null;
    }

    /** Returns one port for each broker. */
    private int[] choosePorts() {
        int[] ports = annotation.ports().clone();
        if (ports.length != 1) {
            if (ports.length == count) return ports;
            throw new IllegalArgumentException("@EmbeddedOttla has count = " + count + ", but ports = "
                    + Arrays.toString(ports) + ". Give each broker a port, or 0 for a free one.");
        }
        Integer listenerPort = findListenerPort();
        int first = listenerPort == null ? ports[0] : listenerPort;
        if (ports[0] != 0 && ports[0] != first) {
            LOG.log(
                    WARNING,
                    "@EmbeddedOttla ignores ports = " + ports[0] + ", because the setting listeners overrides it.");
        }
        return IntStream.range(0, count)
                .map(index -> first == 0 ? 0 : first + index)
                .toArray();
    }

    Ottla start(IntPredicate isPortOfOtherContext) throws IOException {
        if (annotation.port().length == 0) return startWithFallback(isPortOfOtherContext);
        for (int port : annotation.port()) {
            if (!isPortOfOtherContext.test(port)) continue;
            throw new IllegalStateException(
                    "@EmbeddedOttla cannot use port " + port + ", because the broker of another test "
                            + "context has it. Add @DirtiesContext to the test classes, or give them the same configuration.");
        }
        return startProcess();
    }

    /**
     * With KRaft, @EmbeddedKafka ignores fixed ports. So cached contexts and parallel JVMs can ask for the same one.
     */
    private Ottla startWithFallback(IntPredicate isPortOfOtherContext) throws IOException {
        int[] ports = choosePorts();
        for (int port : ports) {
            if (isPortOfOtherContext.test(port))
                replaceWithFreePort(port, ports, "the broker of another test context uses that port");
        }
        while (true) {
            try {
                setPortOption(ports);
                return startProcess();
            } catch (IllegalStateException failure) {
                var inUse = PORT_IN_USE.matcher(failure.getMessage());
                if (!inUse.find()) throw failure;
                // A single broker can have several listeners, which all move with its first one.
                int port = ports.length == 1 ? ports[0] : Integer.parseInt(inUse.group(1));
                if (port == 0 || IntStream.of(ports).noneMatch(fixed -> fixed == port)) throw failure;
                foreignPorts.add(port);
                replaceWithFreePort(
                        port, ports, "a port that it needs is in use (with Maven's forks, pass -DforkCount=1)");
            }
        }
    }

    private void setPortOption(int[] ports) {
        // The option would also change the advertised port, and might move another listener than the first.
        boolean needsListeners = count == 1
                && properties.containsKey("listeners")
                && (properties.getProperty("listeners").contains(",")
                        || properties.containsKey("advertised.listeners"));
        if (needsListeners || IntStream.of(ports).allMatch(port -> port == 0)) options.remove("port");
        else options.put("port", ports);
    }

    private void replaceWithFreePort(int port, int[] ports, String reason) {
        LOG.log(
                WARNING,
                "The broker takes a free port instead of " + port + ", because " + reason
                        + ". A hard-coded address does not reach this broker, so use ${spring.embedded.kafka.brokers}.");
        Arrays.setAll(ports, index -> ports[index] == port ? 0 : ports[index]);
        // The listeners keep their names, and with them their security.
        for (String name : LISTENERS)
            properties.computeIfPresent(
                    name, (key, list) -> PORT.matcher("" + list).replaceAll(":0"));
    }

    private Ottla startProcess() throws IOException {
        Path file = Files.createTempFile("ottla-", ".properties");
        try {
            try (var out = Files.newOutputStream(file)) {
                addDefaults().store(out, null);
            }
            var optionsWithFile = new HashMap<>(options);
            optionsWithFile.putIfAbsent("file", file.toString());
            return RunnerSupport.start("spring", optionsWithFile);
        } finally {
            Files.delete(file);
        }
    }

    /** Returns the brokerProperties with the defaults of @EmbeddedKafka. In the file, every option overrides them. */
    private Properties addDefaults() {
        var complete = new Properties();
        complete.setProperty("num.partitions", String.valueOf(annotation.partitions()));
        // Up to 3, ottla's default is the number of brokers too, and it follows `ottla exec --nodes`.
        if (count > 3) complete.setProperty("default.replication.factor", String.valueOf(count));
        if (!properties.containsKey("broker.id") && !settings.containsKey("broker.id"))
            complete.setProperty("node.id", "0");
        complete.putAll(properties);
        return complete;
    }
}
