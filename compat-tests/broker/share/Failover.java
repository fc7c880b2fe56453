import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.*;

/** A share group under load on three nodes. */
final class Failover extends Scenario {
    /** The value of each record is its number. The remainder of a division by 3 is its partition. */
    private final AtomicInteger written = new AtomicInteger();
    private final Set<Integer> seen = ConcurrentHashMap.newKeySet();
    /** When a broker confirmed the acceptance of each record. Both maps hold values of `System.nanoTime`. */
    private final Map<Integer, Long> acceptedAt = new ConcurrentHashMap<>();
    private final Map<Member, Long> polledAt = new ConcurrentHashMap<>();
    private final List<Future<?>> workers = new ArrayList<>();
    private volatile boolean isOver;

    Failover(String name) {
        super(name);
    }

    /** Each node dies once, so each leader, the group coordinator and each share coordinator move. */
    public void nothingIsLostOrReturnsWhileLeadersAndCoordinatorsMove() throws Exception {
        configure(name, "share.delivery.count.limit=10");
        createTopic(name, 3);
        var threads = Executors.newCachedThreadPool();
        var producer = newProducer("linger.ms=0");
        for (int index = 0; index < 3; index++) {
            Member member = newMember();
            workers.add(threads.submit(() -> {
                while (!isOver) consume(member);
                member.close();
            }));
        }
        workers.add(threads.submit(() -> {
            for (; !isOver; Thread.sleep(5)) {
                int number = written.getAndIncrement();
                producer.send(new ProducerRecord<>(name, number % 3, null, "" + number));
            }
            return null;
        }));
        try {
            awaitProgress();
            for (Node node : admin.describeCluster().nodes().get()) {
                ShareScenarios.ask("stop", node.id());
                awaitProgress();
                ShareScenarios.ask("start", node.id());
                until("all replicas are in sync", this::areAllInSync);
            }
            // These leaders move while their old brokers run and still have sessions.
            admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
            awaitProgress();
            awaitHeartbeats();
        } finally {
            isOver = true;
            for (var worker : workers) worker.get();
        }
        producer.flush();
        Member last = newMember();
        until("all records are finished", () -> {
            consume(last);
            return offsets().values().stream().allMatch(each -> each.lag().equals(Optional.of(0L)));
        });
        expect(written.get(), seen.size());
    }

    private void consume(Member member) {
        // A poll returns what has arrived since the previous one, perhaps from a former leader.
        Long previousPoll = polledAt.put(member, System.nanoTime());
        if (!member.poll()) return;
        for (var record : member.held) {
            int number = Integer.parseInt(record.value());
            Long acceptance = acceptedAt.get(number);
            if (acceptance != null && (previousPoll == null || acceptance < previousPoll)) {
                throw new AssertionError("delivered after its acceptance: " + record);
            }
            seen.add(number);
            member.consumer.acknowledge(record, ACCEPT);
        }
        Set<Integer> confirmed = new HashSet<>();
        member.consumer.commitSync().forEach((where, error) -> {
            if (error.isEmpty()) confirmed.add(where.partition());
        });
        for (var record : member.held) {
            if (confirmed.contains(record.partition())) acceptedAt.put(Integer.parseInt(record.value()), System.nanoTime());
        }
    }

    /** Waits until each partition has accepted a record that was written after this call. */
    private void awaitProgress() throws Exception {
        int first = written.get();
        until("all partitions make progress", () -> {
            for (var worker : workers) {
                if (worker.isDone()) worker.get();
            }
            return acceptedAt.keySet().stream().filter(number -> number >= first).map(number -> number % 3).distinct().count() == 3;
        });
    }

    /**
     * Waits until all members have found the group's new coordinator. The client tries only once to leave, and a
     * member that has asked the old coordinator keeps its partitions until its session times out.
     */
    private void awaitHeartbeats() throws Exception {
        // Only the new coordinator knows this partition, and a member gets it only with a heartbeat.
        admin.createPartitions(Map.of(name, NewPartitions.increaseTo(4))).all().get();
        until("all members have found the coordinator", () -> {
            var group = describe();
            var assigned = group.members().stream().flatMap(member -> member.assignment().topicPartitions().stream());
            return assigned.anyMatch(new TopicPartition(name, 3)::equals)
                    && group.members().stream().allMatch(member -> member.memberEpoch() == group.targetAssignmentEpoch());
        });
    }

    private boolean areAllInSync() throws Exception {
        var topics = admin.describeTopics(List.of(name, "__consumer_offsets", "__share_group_state")).allTopicNames().get();
        return topics.values().stream().flatMap(topic -> topic.partitions().stream()).allMatch(each -> each.isr().size() == 3);
    }
}
