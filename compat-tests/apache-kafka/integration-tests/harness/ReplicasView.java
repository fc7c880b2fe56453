package harness;

import java.io.File;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.server.HostedPartition;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.test.TestUtils;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/** Stands in for ReplicaManager, LogManager and LogCleaner. */
record ReplicasView(OttlaNode node) implements View {
  public KRaftMetadataCache metadataCache() {
    return new ServerView(node).metadataCache();
  }

  public Option<Partition> onlinePartition(TopicPartition partition) {
    var replica = findReplica(partition, false);
    return OptionConverters.toScala(replica.map(view -> Proxies.of(Partition.class, view)));
  }

  public HostedPartition<Partition> getPartition(TopicPartition partition) {
    Option<Partition> online = onlinePartition(partition);
    if (online.isEmpty()) return new HostedPartition.None<>();
    return new HostedPartition.Online<>(online.get());
  }

  public Option<UnifiedLog> localLog(TopicPartition partition) {
    return OptionConverters.toScala(getLog(partition));
  }

  public View logManager() {
    return this;
  }

  public List<File> liveLogDirs() {
    return node.config.logDirs().stream().map(dir -> new File(dir).getAbsoluteFile()).toList();
  }

  public Optional<UnifiedLog> getLog(TopicPartition partition) {
    return getLog(partition, false);
  }

  public Optional<UnifiedLog> getLog(TopicPartition partition, boolean isFuture) {
    return findReplica(partition, isFuture).map(view -> Proxies.of(UnifiedLog.class, view));
  }

  public View cleaner() {
    return this;
  }

  /** Compacts the log now, and waits until the cleaner's checkpoint has reached the offset. */
  public boolean awaitCleaned(TopicPartition partition, long offset, long timeoutMs)
      throws Exception {
    NodeServer.run("compact", node.key, partition.topic(), partition.partition());
    String logDir = findReplica(partition, false).orElseThrow().parentDir();
    var checkpoint = new OffsetCheckpointFile(new File(logDir, "cleaner-offset-checkpoint"), null);
    TestUtils.waitForCondition(
        () -> checkpoint.read().getOrDefault(partition, -1L) >= offset,
        timeoutMs,
        partition + " was not compacted up to offset " + offset);
    return true;
  }

  private Optional<ReplicaView> findReplica(TopicPartition partition, boolean isFuture) {
    String pattern = Pattern.quote(partition.toString()) + (isFuture ? "\\..*-future" : "");
    return liveLogDirs().stream()
        .flatMap(logDir -> LogFiles.list(logDir, pattern).stream())
        .findFirst()
        .map(dir -> new ReplicaView(node, partition, dir));
  }
}
