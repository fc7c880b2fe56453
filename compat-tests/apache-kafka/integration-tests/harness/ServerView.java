package harness;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Map;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.KRaftVersion;
import scala.Option;

/** Stands in for BrokerServer, ControllerServer, SharedServer, and their smaller components. */
record ServerView(OttlaNode node) implements View {
  public KafkaConfig config() {
    return node.config;
  }

  public int brokerId() {
    return node.config.nodeId();
  }

  public BrokerState brokerState() {
    return node.brokerState();
  }

  public boolean isShutdown() {
    return node.brokerState() != BrokerState.RUNNING;
  }

  /** A shutdown returns only when it is complete. */
  public void awaitShutdown() {}

  /** Tests keep the cache while they wait, so each call must see the current image. */
  public KRaftMetadataCache metadataCache() {
    return Proxies.create(
        KRaftMetadataCache.class,
        (self, method, original, args) -> {
          var cache = new KRaftMetadataCache(brokerId(), () -> KRaftVersion.KRAFT_VERSION_0);
          cache.setImage(node.image());
          return Proxies.invoke(cache, method, args);
        });
  }

  public View socketServer() {
    return this;
  }

  public int boundPort(ListenerName listener) {
    return node.settings.port(listener.value());
  }

  public View lifecycleManager() {
    return this;
  }

  public long brokerEpoch() throws IOException {
    return node.image().cluster().broker(brokerId()).epoch();
  }

  public View dataPlaneRequestProcessor() {
    return this;
  }

  public boolean isConsumerGroupProtocolEnabled() throws IOException {
    return node.image().features().finalizedVersions().containsKey("group.version")
        && node.config.getList("group.coordinator.rebalance.protocols").contains("consumer");
  }

  public View groupCoordinator() {
    return this;
  }

  /** Tests create {@code __consumer_offsets} themselves, with these settings. */
  public Map<String, String> groupMetadataTopicConfigs() {
    return Map.of("cleanup.policy", "compact", "compression.type", "producer");
  }

  public View replicaManager() {
    return new ReplicasView(node);
  }

  public View logManager() {
    return new ReplicasView(node);
  }

  public QuorumController controller() {
    return Proxies.of(QuorumController.class, new ControllerView(node));
  }

  public View registrationsPublisher() {
    return new ControllerView(node);
  }

  public View raftManager() {
    return new RaftView(node);
  }

  public View loader() {
    return new RaftView(node);
  }

  public Option<Plugin<Authorizer>> authorizerPlugin() {
    if (node.config.getString("authorizer.class.name").isEmpty()) return Option.empty();
    Authorizer authorizer = Proxies.of(Authorizer.class, new SecurityView(node));
    return Option.apply(Plugin.wrapInstance(authorizer, null, ""));
  }

  public View tokenCache() {
    return new SecurityView(node);
  }

  /** Tests read a final field of the provider, which a proxy cannot intercept. */
  public CredentialProvider credentialProvider() throws ReflectiveOperationException {
    var view = new SecurityView(node);
    CredentialProvider provider = Proxies.of(CredentialProvider.class, view);
    Field field = CredentialProvider.class.getField("credentialCache");
    field.setAccessible(true);
    field.set(provider, Proxies.of(field.getType(), view));
    return provider;
  }
}
