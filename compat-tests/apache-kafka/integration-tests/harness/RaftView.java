package harness;

import java.io.IOException;
import java.util.OptionalInt;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.LogOffsetMetadata;

/** Stands in for KafkaRaftManager with its client and log, and for MetadataLoader. */
record RaftView(OttlaNode node) implements View {
  public View client() {
    return this;
  }

  public LeaderAndEpoch leaderAndEpoch() {
    var quorum = node.describeQuorum();
    var leaderId = quorum.leaderId() < 0 ? OptionalInt.empty() : OptionalInt.of(quorum.leaderId());
    return new LeaderAndEpoch(leaderId, quorum.epoch());
  }

  public View raftLog() {
    return this;
  }

  public LogOffsetMetadata endOffset() {
    return new LogOffsetMetadata(node.describeQuorum().endOffset());
  }

  public long lastAppliedOffset() throws IOException {
    return node.image().offset();
  }

  /** Tests stop the leader's Raft manager to cause an election. Here, its whole node stops. */
  public void shutdown() {
    node.stopController();
  }
}
