import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Function;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.*;

/** The clients of one scenario. Its share group and its first topic have the same name. */
class Scenario implements AutoCloseable {
    static final Duration POLL = Duration.ofMillis(200);
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);
    static String servers;
    static Admin admin;

    final String name;
    final TopicPartition partition;
    private final Deque<AutoCloseable> clients = new ConcurrentLinkedDeque<>();
    private Producer<String, String> producer;

    Scenario(String name) {
        this.name = name;
        partition = new TopicPartition(name, 0);
    }

    /** Creates a topic with one partition, for a group that starts at its first record. */
    void begin(String... groupSettings) throws Exception {
        configure(name, groupSettings);
        createTopic(name, 1);
    }

    /** A broker that knows a topic also knows the settings that were changed before its creation. */
    static void configure(String group, String... settings) throws Exception {
        var changes = properties(settings, "share.auto.offset.reset=earliest").entrySet().stream()
                .map(each -> new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET));
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes.toList())).all().get();
    }

    /** Creates a topic, and waits until the leaders of its partitions answer. */
    static void createTopic(String topic, int partitions, String... settings) throws Exception {
        var wanted = new NewTopic(topic, Optional.of(partitions), Optional.empty()).configs(properties(settings));
        admin.createTopics(List.of(wanted)).all().get();
        awaitLeaders(topic, partitions);
    }

    static void awaitLeaders(String topic, int partitions) throws Exception {
        var ends = IntStream.range(0, partitions).boxed()
                .collect(Collectors.toMap(index -> new TopicPartition(topic, index), index -> OffsetSpec.latest()));
        until("the leaders of " + topic + " answer", () -> admin.listOffsets(ends).all().get() != null);
    }

    /** Waits until each broker knows all changes so far. Each leads one partition of a new topic. */
    static void awaitMetadata() throws Exception {
        createTopic("marker-" + UUID.randomUUID(), admin.describeCluster().nodes().get().size());
    }

    /** It sends only when it is flushed, so the scenario decides where a batch ends. */
    Producer<String, String> newProducer(String... settings) {
        var properties = clientProperties(settings, "linger.ms=60000", "delivery.timeout.ms=180000");
        return closeLater(new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer()));
    }

    /** Writes one batch of records to the first partition. */
    void produce(int count) throws Exception {
        produce(partition, count);
    }

    void produce(TopicPartition target, int count) throws Exception {
        send(Collections.nCopies(count, new ProducerRecord<>(target.topic(), target.partition(), "key", "value")));
    }

    void send(List<ProducerRecord<String, String>> records) throws Exception {
        if (producer == null) producer = newProducer();
        send(producer, records);
    }

    static void send(Producer<String, String> producer, List<ProducerRecord<String, String>> records) throws Exception {
        var results = records.stream().map(producer::send).toList();
        producer.flush();
        for (var result : results) result.get();
    }

    /** A consumer without a group, which reads the first partition of a topic from its start. */
    KafkaConsumer<String, String> newReader(String topic) {
        var properties = clientProperties(new String[0], "auto.offset.reset=earliest", "fetch.max.wait.ms=200");
        var reader = closeLater(new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer()));
        reader.assign(List.of(new TopicPartition(topic, 0)));
        return reader;
    }

    /** The member acknowledges explicitly, unless the settings say otherwise. It joins when it polls. */
    Member newMember(String... settings) {
        return closeLater(new Member(settings));
    }

    /** A member that gets at most `count` records with each poll. */
    Member newMember(int count) {
        return newMember("share.acquire.mode=record_limit", "max.poll.records=" + count);
    }

    ShareGroupDescription describe() throws Exception {
        return admin.describeShareGroups(List.of(name)).all().get().get(name);
    }

    /** The partitions that have a start offset. */
    Map<TopicPartition, SharePartitionOffsetInfo> offsets() throws Exception {
        var all = admin.listShareGroupOffsets(Map.of(name, new ListShareGroupOffsetsSpec())).all().get();
        var known = new HashMap<>(all.get(name));
        known.values().removeIf(Objects::isNull);
        return known;
    }

    void awaitLag(long lag) throws Exception {
        until("the lag is " + lag, () -> !offsets().isEmpty()
                && offsets().values().stream().allMatch(each -> each.lag().equals(Optional.of(lag))));
    }

    void awaitEmptyGroup() throws Exception {
        until("the group is empty", () -> describe().groupState() == GroupState.EMPTY);
    }

    <T extends AutoCloseable> T closeLater(T client) {
        clients.push(client);
        return client;
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable client : clients) client.close();
    }

    static Map<String, Object> clientProperties(String[] settings, String... defaults) {
        Map<String, Object> properties = new HashMap<>(properties(settings, defaults));
        properties.put("bootstrap.servers", servers);
        properties.put("enable.metrics.push", false);
        return properties;
    }

    private static Map<String, String> properties(String[] settings, String... defaults) {
        return Stream.concat(Stream.of(defaults), Stream.of(settings)).map(setting -> setting.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, last) -> last));
    }

    static void until(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + WAIT_TIMEOUT.toNanos();
        for (; System.nanoTime() < deadline; Thread.sleep(50)) {
            try {
                if (condition.call()) return;
            } catch (ExecutionException failure) {
                if (!(failure.getCause() instanceof RetriableException)) throw failure;
            }
        }
        throw new AssertionError("timed out until " + what);
    }

    static void expect(Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) throw new AssertionError("expected " + expected + ", got " + actual);
    }

    interface Action {
        void run() throws Exception;
    }

    static void expectFailure(Class<?> expected, Action action) {
        try {
            action.run();
        } catch (Exception failure) {
            Throwable cause = failure instanceof ExecutionException ? failure.getCause() : failure;
            if (cause.getClass() == expected) return;
            throw new AssertionError("expected " + expected, failure);
        }
        throw new AssertionError("expected " + expected + ", got no failure");
    }

    /** For example `0-2 5#2`: the first delivery of the offsets 0 to 2, and the second one of 5. */
    static String deliveries(List<ConsumerRecord<String, String>> records) {
        var text = new StringJoiner(" ");
        for (int first = 0, last = 0; first < records.size(); first = ++last) {
            var record = records.get(first);
            while (last + 1 < records.size() && records.get(last + 1).offset() == records.get(last).offset() + 1
                    && records.get(last + 1).deliveryCount().equals(record.deliveryCount())) last++;
            int count = record.deliveryCount().orElseThrow();
            text.add(record.offset() + (last > first ? "-" + records.get(last).offset() : "") + (count == 1 ? "" : "#" + count));
        }
        return text.toString();
    }

    /** A share consumer. Only one thread at a time may use it. */
    final class Member implements AutoCloseable {
        final ShareConsumer<String, String> consumer;
        /** The records of the last poll that returned any. */
        List<ConsumerRecord<String, String>> held = List.of();

        private Member(String[] settings) {
            var properties = clientProperties(settings, "group.id=" + name, "share.acknowledgement.mode=explicit", "fetch.max.wait.ms=200");
            consumer = new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
            consumer.subscribe(List.of(name));
        }

        /** Polls once, and returns whether there were records. */
        boolean poll() {
            return poll(POLL);
        }

        private boolean poll(Duration timeout) {
            var records = consumer.poll(timeout);
            if (!records.isEmpty()) held = StreamSupport.stream(records.spliterator(), false).toList();
            return !records.isEmpty();
        }

        /**
         * Waits for records, and returns their `deliveries`. It polls only once, because a poll that
         * starts while a response arrives makes the client acquire more records in the background.
         */
        String take() {
            if (!poll(WAIT_TIMEOUT)) throw new AssertionError("timed out until a member gets records");
            return deliveries(held);
        }

        /** The client reports renewed records and errors only when a poll starts or times out. */
        String takeInShortPolls() throws Exception {
            until("a member gets records", this::poll);
            return deliveries(held);
        }

        /** Acknowledges the records that it holds, and throws the broker's error. */
        void answer(Function<ConsumerRecord<String, String>, AcknowledgeType> type) {
            for (var record : held) consumer.acknowledge(record, type.apply(record));
            commit();
        }

        void answer(AcknowledgeType type) {
            answer(record -> type);
        }

        void commit() {
            for (var error : consumer.commitSync().values()) {
                if (error.isPresent()) throw error.get();
            }
        }

        /** Accepts records until it has at least `count`, and returns them. */
        List<ConsumerRecord<String, String>> accept(int count) {
            List<ConsumerRecord<String, String>> all = new ArrayList<>();
            while (all.size() < count) {
                take();
                all.addAll(held);
                answer(AcknowledgeType.ACCEPT);
            }
            return all;
        }

        /** A broker serves the lowest offset first. So if a new record comes next, all others are finished. */
        void expectOnlyNewRecord(long offset) throws Exception {
            produce(1);
            expect("" + offset, deliveries(accept(1)));
        }

        void expectNothing() {
            for (int round = 0; round < 5; round++) {
                if (poll()) throw new AssertionError("expected no records, got " + deliveries(held));
            }
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
