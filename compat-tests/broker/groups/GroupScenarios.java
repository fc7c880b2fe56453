import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.serialization.*;

/**
 * Groups of Java consumers. Arguments: the bootstrap server, and `classic`, `consumer`, `migration`
 * or `takeover`. Exits with an exception if a partition has two owners, or if a record is not read
 * exactly once.
 */
public final class GroupScenarios {
    private static final String CLASSIC = "group.protocol=classic";
    private static final String CONSUMER = "group.protocol=consumer";
    private static String server;
    private static Admin admin;
    private static Producer<String, String> producer;

    /** The name of the group, and of its first topic. */
    private final String name;
    private final List<Member> members = new ArrayList<>();
    private final Set<TopicPartition> partitions = new HashSet<>();
    private final Map<TopicPartition, Member> owners = new ConcurrentHashMap<>();
    private final Set<String> unread = ConcurrentHashMap.newKeySet();
    private final AtomicInteger revoked = new AtomicInteger();

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        server = args[0];
        Map<String, Object> properties = Map.of("bootstrap.servers", server);
        admin = Admin.create(properties);
        producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
        switch (args[1]) {
            case "takeover" -> new GroupScenarios("takeover").takeover();
            case "migration" -> {
                new GroupScenarios("eager").migrate(RangeAssignor.class);
                new GroupScenarios("cooperative").migrate(CooperativeStickyAssignor.class);
            }
            default -> {
                String protocol = "group.protocol=" + args[1];
                new GroupScenarios(args[1] + "-members").joinAndLeave(protocol);
                new GroupScenarios(args[1] + "-static").restartStaticMember(protocol);
                new GroupScenarios(args[1] + "-topics").changeTopics(protocol);
                if (protocol.equals(CONSUMER)) new GroupScenarios("settings").chooseSettings();
            }
        }
        System.exit(0);
    }

    private GroupScenarios(String name) throws Exception {
        this.name = name;
        createTopic(name, 6);
    }

    private void joinAndLeave(String protocol) throws Exception {
        Member first = join(protocol);
        join(protocol);
        revoked.set(0);
        join(protocol);
        if (protocol.equals(CONSUMER)) expect(2, revoked.get());
        expectFailure(GroupNotEmptyException.class, () -> admin.deleteConsumerGroups(List.of(name)).all().get());
        first.close();
        settle();
        closeAll();
        expect(partitions, admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get().keySet());
        admin.deleteConsumerGroups(List.of(name)).all().get();
        expectFailure(GroupIdNotFoundException.class, this::describe);
    }

    private void restartStaticMember(String protocol) throws Exception {
        join(protocol, "group.instance.id=a");
        join(protocol, "group.instance.id=b").close();
        revoked.set(0);
        Member returned = join(protocol, "group.instance.id=b");
        expect(0, revoked.get());
        returned.close();
        var removal = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("b")));
        admin.removeMembersFromConsumerGroup(name, removal).all().get();
        settle();
        closeAll();
    }

    private void changeTopics(String protocol) throws Exception {
        var consumer = newConsumer(protocol, "metadata.max.age.ms=200");
        Member member = new Member(consumer);
        if (protocol.equals(CONSUMER)) consumer.subscribe(new SubscriptionPattern(name + ".*"), member);
        else consumer.subscribe(Pattern.compile(name + ".*"), member);
        member.start();
        settle();
        createTopic(name + "-new", 1);
        admin.createPartitions(Map.of(name, NewPartitions.increaseTo(7))).all().get();
        partitions.add(new TopicPartition(name, 6));
        settle();
        closeAll();
    }

    private void chooseSettings() throws Exception {
        join(CONSUMER, "group.remote.assignor=range", "group.instance.id=a");
        expect("range", describe().partitionAssignor());
        expectFailure(UnsupportedAssignorException.class, () -> pollOnce(name, "group.remote.assignor=other"));
        expectFailure(UnreleasedInstanceIdException.class, () -> pollOnce(name, "group.instance.id=a"));
        expectFailure(InvalidRegularExpression.class, () -> pollOnce("(", "client.id=invalid"));
        var group = new ConfigResource(ConfigResource.Type.GROUP, name);
        var entry = new ConfigEntry("consumer.session.timeout.ms", "50000");
        admin.incrementalAlterConfigs(Map.of(group, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET)))).all().get();
        until("the group has its setting", () ->
                admin.describeConfigs(List.of(group)).all().get().get(group).get(entry.name()).value().equals("50000"));
        closeAll();
    }

    /** Replaces one member at a time, there and back. */
    private void migrate(Class<?> assignor) throws Exception {
        String[] classic = {CLASSIC, "partition.assignment.strategy=" + assignor.getName()};
        join(classic);
        join(classic);
        for (int step = 0; step < 4; step++) {
            if (step < 2) join(CONSUMER);
            else join(classic);
            members.get(0).close();
            settle();
            expect(step < 3 ? GroupType.CONSUMER : GroupType.CLASSIC, describe().type());
        }
        closeAll();
    }

    /** The test replaces the broker twice, and creates a topic each time that it has done so. */
    private void takeover() throws Exception {
        join(CLASSIC);
        join(CONSUMER).close();
        settle();
        join(CONSUMER, "group.instance.id=a");
        for (int round = 1; round <= 2; round++) {
            Member member = new Member(newConsumer(CONSUMER));
            member.consumer.subscribe(new SubscriptionPattern(name), member);
            member.start();
            settle();
            var before = assignments();
            System.out.println("waiting for broker " + round);
            String signal = "broker-" + round;
            until("the next broker runs", () -> admin.listTopics().names().get().contains(signal));
            settle();
            expect(before, assignments());
            member.close();
            settle();
        }
        closeAll();
        System.out.println("done");
    }

    private void createTopic(String topic, int count) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, count, (short) 1))).all().get();
        for (int index = 0; index < count; index++) partitions.add(new TopicPartition(topic, index));
    }

    private KafkaConsumer<String, String> newConsumer(String... settings) {
        Map<String, Object> properties = new HashMap<>(Map.of("bootstrap.servers", server, "group.id", name,
                "auto.offset.reset", "earliest", "enable.auto.commit", "false", "fetch.max.wait.ms", "50"));
        if (settings[0].equals(CLASSIC)) {
            // The session must outlast the start of another broker.
            properties.putAll(Map.of("heartbeat.interval.ms", "100", "session.timeout.ms", "180000"));
        }
        for (String setting : settings) properties.put(setting.split("=")[0], setting.split("=")[1]);
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }

    private Object pollOnce(String regex, String setting) {
        try (var consumer = newConsumer(CONSUMER, setting)) {
            consumer.subscribe(new SubscriptionPattern(regex));
            return consumer.poll(Duration.ofMinutes(1));
        }
    }

    private Member join(String... settings) throws Exception {
        Member member = new Member(newConsumer(settings));
        member.consumer.subscribe(List.of(name), member);
        member.start();
        settle();
        return member;
    }

    /** Waits until the partitions are evenly assigned. Then each must deliver a new record. */
    private void settle() throws Exception {
        until("the group is stable", () -> owners.keySet().equals(partitions)
                && members.stream().allMatch(one -> Collections.frequency(owners.values(), one) >= partitions.size() / members.size())
                && describe().groupState() == GroupState.STABLE);
        for (TopicPartition partition : partitions) {
            String value = UUID.randomUUID().toString();
            unread.add(value);
            producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), null, value));
        }
        until("all records are read", unread::isEmpty);
    }

    /**
     * Each member that leaves starts a rebalance. A cooperative consumer that is closed during a
     * rebalance reports its partitions as lost, so the next member waits until the group is stable.
     */
    private void closeAll() throws Exception {
        while (members.size() > 1) {
            members.get(0).close();
            settle();
        }
        members.get(0).close();
    }

    private ConsumerGroupDescription describe() throws Exception {
        return admin.describeConsumerGroups(List.of(name)).all().get().get(name);
    }

    private Map<String, MemberAssignment> assignments() throws Exception {
        Map<String, MemberAssignment> byId = new HashMap<>();
        describe().members().forEach(member -> byId.put(member.consumerId(), member.assignment()));
        return byId;
    }

    private void until(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
        for (; System.nanoTime() < deadline; Thread.sleep(20)) {
            try {
                if (condition.call()) return;
            } catch (ExecutionException failure) {
                if (!(failure.getCause() instanceof RetriableException)) throw failure;
            }
        }
        throw new AssertionError("timed out until " + what + ": " + describe());
    }

    private static void expect(Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) throw new AssertionError("expected " + expected + ", got " + actual);
    }

    private static void expectFailure(Class<?> expected, Callable<?> action) {
        try {
            expect(expected, action.call());
        } catch (Exception failure) {
            expect(expected, (failure instanceof ExecutionException ? failure.getCause() : failure).getClass());
        }
    }

    private final class Member extends Thread implements ConsumerRebalanceListener {
        final KafkaConsumer<String, String> consumer;
        volatile boolean isClosing;

        Member(KafkaConsumer<String, String> consumer) {
            this.consumer = consumer;
            members.add(this);
        }

        @Override
        public void run() {
            while (!isClosing) {
                var records = consumer.poll(Duration.ofMillis(50));
                if (!records.isEmpty()) consumer.commitSync(records.nextOffsets());
                for (var record : records) {
                    if (!unread.remove(record.value())) throw new AssertionError("read twice: " + record);
                }
            }
            consumer.close();
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            for (TopicPartition partition : assigned) {
                if (owners.put(partition, this) != null) throw new AssertionError("two owners: " + partition);
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> given) {
            revoked.addAndGet(given.size());
            given.forEach(owners::remove);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> lost) {
            throw new AssertionError("the member was fenced and lost " + lost);
        }

        void close() throws InterruptedException {
            isClosing = true;
            join();
            members.remove(this);
        }
    }
}
