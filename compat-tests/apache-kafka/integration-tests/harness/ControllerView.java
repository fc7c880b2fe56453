package harness;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.ControllerRegistration;
import org.apache.kafka.test.TestUtils;

/** Stands in for QuorumController and ControllerRegistrationsPublisher. */
record ControllerView(OttlaNode node) implements View {
  private static final long READY_TIMEOUT_MS = 60_000;

  public int nodeId() {
    return node.config.nodeId();
  }

  public boolean isActive() {
    return node.isRunning() && node.describeQuorum().isActiveController();
  }

  public Map<Integer, ControllerRegistration> controllers() throws IOException {
    return node.image().cluster().controllers();
  }

  public CompletableFuture<Map<String, Uuid>> findAllTopicIds(Object context) throws IOException {
    var topicIds = new HashMap<>(node.image().topics().topicNameToIdView());
    return CompletableFuture.completedFuture(topicIds);
  }

  public CompletableFuture<Void> waitForReadyBrokers(int count) throws InterruptedException {
    TestUtils.waitForCondition(
        () -> countUnfencedBrokers() >= count, READY_TIMEOUT_MS, "Some brokers are not ready.");
    return CompletableFuture.completedFuture(null);
  }

  private long countUnfencedBrokers() throws IOException {
    var brokers = node.image().cluster().brokers().values();
    return brokers.stream().filter(broker -> !broker.fenced()).count();
  }
}
