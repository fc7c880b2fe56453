package harness;

import java.io.File;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;

/** Stands in for a Partition and its UnifiedLog. */
record ReplicaView(OttlaNode node, TopicPartition partition, File dir) implements View {
  public Option<Integer> leaderReplicaIdOpt() throws IOException {
    return Option.apply(registration().leader);
  }

  public int getLeaderEpoch() throws IOException {
    return registration().leaderEpoch;
  }

  public Option<UnifiedLog> leaderLogIfLocal() throws IOException {
    if (registration().leader != node.config.nodeId()) return Option.empty();
    return Option.apply(Proxies.of(UnifiedLog.class, this));
  }

  public String parentDir() {
    return dir.getParent();
  }

  public long logStartOffset() {
    String topic = partition.topic();
    return NodeServer.query(Long.class, "getStartOffset", node.key, topic, partition.partition());
  }

  public long logEndOffset() throws IOException {
    List<RecordBatch> batches = new LogFiles(dir).readBatches();
    return batches.isEmpty() ? logStartOffset() : batches.get(batches.size() - 1).nextOffset();
  }

  public long size() {
    return new LogFiles(dir).segments().stream().mapToLong(File::length).sum();
  }

  public int numberOfSegments() {
    return new LogFiles(dir).segments().size();
  }

  public void roll() {
    NodeServer.run("roll", node.key, partition.topic(), partition.partition());
  }

  private PartitionRegistration registration() throws IOException {
    var topic = node.image().topics().getTopic(partition.topic());
    return topic.partitions().get(partition.partition());
  }
}
