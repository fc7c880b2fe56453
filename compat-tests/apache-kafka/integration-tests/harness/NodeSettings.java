package harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.ProcessRole;
import org.apache.kafka.server.ServerSocketFactory;
import scala.jdk.javaapi.CollectionConverters;

/** Turns the configuration of one of Kafka's servers into a properties file for ottla. */
final class NodeSettings {
  private static final String VOTERS = "controller.quorum.voters";
  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String PRINCIPAL_BUILDER = "principal.builder.class";
  private static final String SCRAM_TEST_AUTHORIZER =
      "kafka.server.AlterCredentialsTest$TestStandardAuthorizer";

  private final KafkaConfig config;
  private final ServerSocketFactory socketFactory;
  /** A node keeps its ports when it restarts. */
  private final Map<String, Integer> portsByListener = new ConcurrentHashMap<>();

  NodeSettings(KafkaConfig config, ServerSocketFactory socketFactory) {
    this.config = config;
    this.socketFactory = socketFactory;
  }

  int port(String listener) {
    return portsByListener.get(listener);
  }

  int controllerPort() {
    return port(config.controllerListenerNames().get(0));
  }

  Path write(boolean isBroker) throws IOException {
    var properties = new Properties();
    for (var entry : config.originals().entrySet()) {
      if (entry.getValue() != null) properties.put(entry.getKey(), format(entry.getValue()));
    }
    properties.put("ottla.strict", "true");
    if (!isBroker) properties.put("process.roles", "controller");
    // The default log directory would be the same for all controllers on this machine.
    if (!properties.containsKey("log.dir")) {
      properties.putIfAbsent("log.dirs", config.metadataLogDir());
    }
    resolveListeners(properties, "listeners", isBroker);
    resolveListeners(properties, "advertised.listeners", isBroker);
    // QuorumTestHarness passes the real address of its only controller in memory.
    if (properties.getProperty(VOTERS, "").endsWith(":0")) {
      NodeSettings controller = isBroker ? findController() : this;
      int controllerId = controller.config.nodeId();
      properties.put(VOTERS, controllerId + "@localhost:" + controller.controllerPort());
    }
    if (canReplacePrincipalBuilders()) {
      properties.keySet().removeIf(name -> name.toString().endsWith(PRINCIPAL_BUILDER));
    }
    // For the anonymous user, this authorizer allows everything.
    if (SCRAM_TEST_AUTHORIZER.equals(properties.get(AUTHORIZER))) {
      properties.put(AUTHORIZER, StandardAuthorizer.class.getName());
      properties.put("super.users", "User:ANONYMOUS");
    }

    Path file = Files.createTempFile("node", ".properties");
    try (var output = Files.newOutputStream(file)) {
      properties.store(output, null);
    }
    return file;
  }

  /** Asks the test's principal builder, which ottla cannot load, for the user of each listener. */
  Map<String, String> usersByListener() throws ClassNotFoundException {
    if (!canReplacePrincipalBuilders()) return Map.of();
    Object defaultClass = config.originals().get(PRINCIPAL_BUILDER);
    Map<String, String> users = new HashMap<>();
    for (String listener : portsByListener.keySet()) {
      String setting = new ListenerName(listener).configPrefix() + PRINCIPAL_BUILDER;
      Object builderClass = config.originals().getOrDefault(setting, defaultClass);
      if (builderClass == null) continue;
      var builder = Utils.newInstance(format(builderClass), KafkaPrincipalBuilder.class);
      var context = new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener);
      users.put(listener, builder.build(context).getName());
    }
    return users;
  }

  /** With TLS or SASL, a builder can depend on more than the listener. */
  private boolean canReplacePrincipalBuilders() {
    return CollectionConverters.asJava(config.listeners()).stream()
        .allMatch(listener -> listener.securityProtocol() == SecurityProtocol.PLAINTEXT);
  }

  /** Replaces each port 0, and removes the listeners of a broker role that does not run. */
  private void resolveListeners(Properties properties, String setting, boolean isBroker)
      throws IOException {
    List<String> resolved = new ArrayList<>();
    for (String listener : properties.getProperty(setting, "").split("\\s*,\\s*")) {
      if (listener.isEmpty()) continue;
      String name = ListenerName.normalised(listener.split(":")[0]).value();
      if (!isBroker && !config.controllerListenerNames().contains(name)) continue;
      int configuredPort = Integer.parseInt(listener.substring(listener.lastIndexOf(':') + 1));
      if (!portsByListener.containsKey(name)) takePort(name, configuredPort);
      resolved.add(listener.replaceFirst(":0$", ":" + port(name)));
    }
    if (resolved.isEmpty()) properties.remove(setting);
    else properties.put(setting, String.join(",", resolved));
  }

  /** Kafka's test kit binds some sockets in advance. Closing one frees its port for ottla. */
  private void takePort(String listener, int configuredPort) throws IOException {
    var address = new InetSocketAddress("localhost", configuredPort);
    try (var channel = socketFactory.openServerSocket(listener, address, -1, -1)) {
      portsByListener.put(listener, channel.socket().getLocalPort());
    }
  }

  private static NodeSettings findController() {
    for (OttlaNode node : OttlaNode.running()) {
      if (node.hasRole(ProcessRole.ControllerRole)) return node.settings;
    }
    throw new IllegalStateException("No controller is running.");
  }

  private static String format(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof Collection<?> items) {
      return String.join(",", items.stream().map(NodeSettings::format).toList());
    }
    return value.toString();
  }
}
