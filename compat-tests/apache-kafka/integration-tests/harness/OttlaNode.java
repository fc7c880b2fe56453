package harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import kafka.server.ControllerServer;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.security.JaasUtils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.server.ProcessRole;

/** A node of ottla that takes the place of a BrokerServer, a ControllerServer, or both. */
public final class OttlaNode {
  private static final Map<SharedServer, OttlaNode> nodes = new ConcurrentHashMap<>();

  /** Identifies the node in the node server. A test can have two nodes with the same node id. */
  final String key = UUID.randomUUID().toString();

  final KafkaConfig config;
  final NodeSettings settings;
  private final SharedServer sharedServer;
  private final MetadataLog metadataLog;
  private volatile boolean isRunning;
  private volatile BrokerState brokerState = BrokerState.NOT_RUNNING;

  private OttlaNode(SharedServer sharedServer) {
    this.sharedServer = sharedServer;
    config = sharedServer.brokerConfig();
    settings = new NodeSettings(config, sharedServer.socketFactory());
    metadataLog = new MetadataLog(config.metadataLogDir());
  }

  public static OttlaNode of(SharedServer sharedServer) {
    return nodes.computeIfAbsent(sharedServer, OttlaNode::new);
  }

  static List<OttlaNode> running() {
    return nodes.values().stream().filter(OttlaNode::isRunning).toList();
  }

  /** Skips the controlled shutdown, for which the last nodes would wait without a quorum. */
  public static void closeCluster(String clusterId) {
    for (OttlaNode node : running()) {
      if (node.sharedServer.clusterId().equals(clusterId)) node.stop(false);
    }
  }

  /** Throws if the node server has crashed, even if the test has not noticed that. */
  static void closeAll() {
    if (!nodes.isEmpty()) NodeServer.run("closeAll");
    nodes.clear();
  }

  public synchronized void startBroker() throws Exception {
    if (brokerState != BrokerState.RUNNING) restart(true);
  }

  public synchronized void startController(ControllerServer server) throws Exception {
    if (config.getBoolean("controller.quorum.auto.join.enable")) writeDirectoryId();
    if (!isRunning) restart(hasRole(ProcessRole.BrokerRole));
    server.socketServerFirstBoundPortFuture().complete(settings.controllerPort());
  }

  /** ottla cannot stop only one role of a node, so a combined node restarts as a controller. */
  public synchronized void stopBroker() throws Exception {
    if (brokerState != BrokerState.RUNNING) return;
    if (hasRole(ProcessRole.ControllerRole)) restart(false);
    else stop(true);
  }

  public void stopController() {
    stop(true);
  }

  /** Answers a call of a server's method that has no parameters. */
  public Object callView(Object server, String methodName) throws Throwable {
    return Proxies.call(new ServerView(this), server.getClass().getMethod(methodName));
  }

  boolean isRunning() {
    return isRunning;
  }

  boolean hasRole(ProcessRole role) {
    return config.processRoles().contains(role);
  }

  BrokerState brokerState() {
    return brokerState;
  }

  NodeServer.Quorum describeQuorum() {
    return NodeServer.query(NodeServer.Quorum.class, "describeQuorum", key);
  }

  /** Returns the metadata that the node has applied. For a stopped node, that is its whole log. */
  synchronized MetadataImage image() throws IOException {
    return metadataLog.replayThrough(isRunning ? describeQuorum().appliedOffset() : Long.MAX_VALUE);
  }

  void updateUsers() throws ClassNotFoundException {
    NodeServer.run("setUsers", key, settings.usersByListener());
  }

  private void restart(boolean isBroker) throws Exception {
    stop(true);
    Path file = settings.write(isBroker);
    updateUsers();
    String jaasFile = System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);
    NodeServer.run("start", key, file.toString(), jaasFile);
    isRunning = true;
    if (isBroker) brokerState = BrokerState.RUNNING;
  }

  private synchronized void stop(boolean isControlled) {
    if (!isRunning) return;
    isRunning = false;
    // Kafka's broker also remains in this state after its shutdown.
    brokerState = BrokerState.SHUTTING_DOWN;
    NodeServer.run("stop", key, isControlled);
  }

  /**
   * Kafka's test kit passes a controller its directory id in memory, and may have formatted the
   * directory with another one. ottla reads the id from the disk, and joins the quorum with it.
   */
  private void writeDirectoryId() throws IOException {
    String dir = config.metadataLogDir();
    var properties = sharedServer.metaPropsEnsemble().logDirProps().get(dir).toProperties();
    try (var output = Files.newOutputStream(Path.of(dir, "meta.properties"))) {
      properties.store(output, null);
    }
  }
}
