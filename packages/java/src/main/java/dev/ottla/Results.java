package dev.ottla;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/** What the helpers of {@link Ottla} return. Numbers of the types Long and Integer can be null. */
public final class Results {
    private Results() {}

    /** A running broker. The two URLs are null unless it has a registry or a console. */
    public record Info(
            int apiVersion,
            String version,
            String bootstrapServers,
            List<String> brokers,
            String clusterId,
            Security security,
            Map<String, String> env,
            String registryUrl,
            String consoleUrl,
            long waitTimeout) {}

    /** The passwords by user name, and the certificate to trust as PEM, which is null without TLS. */
    public record Security(Map<String, String> users, String ca) {}

    /** Where a message was written. */
    public record Position(int partition, long offset) {}

    /** The id of a schema, and its version in the subject. */
    public record SchemaVersion(int id, int version) {}

    /**
     * A classic, consumer, share or streams group. {@code unread} counts the messages that it still has to process,
     * {@code skipped} those that it never received, and {@code archived} those that a share group rejected. {@code lag}
     * is defined as in Kafka, so it includes transaction markers.
     */
    public record Group(
            String groupId,
            String type,
            String state,
            List<Member> members,
            Long lag,
            Long unread,
            long skipped,
            Long archived,
            List<PartitionLag> partitions) {}

    /** A member of a group, with its partitions by topic. */
    public record Member(String memberId, String clientId, Map<String, List<Integer>> assignment) {}

    /** The offsets and lag of a group for one partition. {@code unknownReason} says why {@code unread} is null. */
    public record PartitionLag(
            String topic,
            int partition,
            Long committedOffset,
            long endOffset,
            Long lag,
            Long unread,
            long skipped,
            String unknownReason) {}

    /** The most important finding about a group, further findings, and what the broker has seen. */
    public record Explanation(
            String group, String cause, boolean isProblem, String sentence, List<Finding> others, List<String> facts) {}

    /** {@code isProblem} is false if a healthy consumer can be in this state. */
    public record Finding(String cause, boolean isProblem, String sentence) {}

    /** A request of a client. {@code error} is the first one in the response, or null. */
    public record Request(
            Instant timestamp,
            int node,
            String api,
            int version,
            String clientId,
            List<String> topics,
            List<String> groups,
            String transactionalId,
            String error,
            String fault) {}

    /** What a fault has done. {@code id} is null for a moved leader or coordinator. */
    public record FaultEvent(Instant timestamp, Integer id, String description) {}

    /** {@code summary} describes what the check tested and how the service behaved. */
    public record GuaranteeReport(String summary, long durationMs) {}

    /** A saved state of one broker. */
    public record Snapshot(String id) {}
}
