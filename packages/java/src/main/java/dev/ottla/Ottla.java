package dev.ottla;

import com.google.gson.JsonObject;
import com.google.gson.reflect.TypeToken;
import dev.ottla.Results.Explanation;
import dev.ottla.Results.FaultEvent;
import dev.ottla.Results.Group;
import dev.ottla.Results.GuaranteeReport;
import dev.ottla.Results.Info;
import dev.ottla.Results.Position;
import dev.ottla.Results.Request;
import dev.ottla.Results.SchemaVersion;
import dev.ottla.Results.Snapshot;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A Kafka-compatible broker for tests, with its helpers. Get one from {@link OttlaTest}, {@link #builder()} or
 * {@link #connect(String, String)}. Several threads can use it at once.
 *
 * <p>A helper throws an {@link AssertionError} with the broker's explanation if it fails or times out, an
 * {@link IllegalArgumentException} if an argument is invalid, and an {@link IllegalStateException} if the broker does
 * not respond.
 */
public final class Ottla implements AutoCloseable {
    private final Control control;
    /** Null stands for the broker's default. */
    private final Duration timeout;
    /** The suite whose setup has started last, or null if a test may have used the broker since then. */
    volatile String lastSetup;

    Ottla(Control control, Duration timeout) {
        this.control = control;
        this.timeout = timeout;
    }

    /** The options for a new broker: {@code Ottla.builder().topics("orders").start()}. */
    public static OttlaBuilder builder() {
        return new OttlaBuilder();
    }

    /** Uses the control port of a running broker. {@link #close()} leaves that broker running. */
    public static Ottla connect(String url, String token) {
        return new Ottla(new Control(url, token, null, null), null);
    }

    /** The same with the environment variables OTTLA_URL and OTTLA_TOKEN, which {@code ottla exec} sets. */
    public static Ottla connect() {
        return connect(System.getenv("OTTLA_URL"), System.getenv("OTTLA_TOKEN"));
    }

    /**
     * The same broker with another timeout: {@code kafka.withTimeout(ofSeconds(30)).waitForIdle()}. The default is the
     * option {@link OttlaBuilder#waitTimeout}. It is 45 seconds for {@link #redeliver}, {@link #rebalance} and each
     * step of {@link #checkGuarantee}.
     */
    public Ottla withTimeout(Duration timeout) {
        return new Ottla(control, timeout);
    }

    /** The addresses, the version and the credentials of the broker. */
    public Info info() {
        return control.info;
    }

    /** The value for a client's {@code bootstrap.servers}. */
    public String bootstrapServers() {
        return info().bootstrapServers();
    }

    /** The URL of the schema registry, or null if there is none. */
    public String registryUrl() {
        return info().registryUrl();
    }

    /** Environment variables for a child process, such as KAFKA_BOOTSTRAP_SERVERS. */
    public Map<String, String> env() {
        return info().env();
    }

    /**
     * The settings that Kafka's Java clients need: {@code bootstrap.servers} and, with the options {@code users} and
     * {@code tls}, the login of the first user and the certificate to trust. The map is a copy that you can add to.
     */
    public Map<String, Object> clientProperties() {
        var properties = new HashMap<String, Object>();
        properties.put("bootstrap.servers", bootstrapServers());
        String protocol = env().get("KAFKA_SECURITY_PROTOCOL");
        if (protocol != null) properties.put("security.protocol", protocol);
        String user = env().get("KAFKA_SASL_USERNAME");
        if (user != null) {
            properties.put("sasl.mechanism", "PLAIN");
            properties.put(
                    "sasl.jaas.config",
                    "org.apache.kafka.common.security.plain.PlainLoginModule required" + " username=" + quote(user)
                            + " password=" + quote(env().get("KAFKA_SASL_PASSWORD")) + ";");
        }
        String certificate = env().get("KAFKA_SSL_CA_LOCATION");
        if (certificate != null) {
            properties.put("ssl.truststore.type", "PEM");
            properties.put("ssl.truststore.location", certificate);
        }
        return properties;
    }

    private static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /** Creates topics, given as {@code "orders"} or {@code "orders:6"}. Fails if one exists. */
    public void createTopics(String... topics) {
        control.call("createTopics", Json.object("topics", topics));
    }

    /** Creates topics with settings. */
    public void createTopics(List<Topic> topics) {
        control.call("createTopics", Json.object("topics", topics));
    }

    /**
     * Writes messages with {@code acks=all}, and creates the topic if it is missing.
     *
     * <pre>{@code
     * kafka.produce("orders", NewMessage.of("a", Map.of("id", 1)));
     * }</pre>
     */
    public List<Position> produce(String topic, NewMessage... messages) {
        return produce(topic, List.of(messages), null, null);
    }

    /** The same, but encodes the values with a schema. If a value is invalid, nothing is written. */
    public List<Position> produce(String topic, SchemaChoice schema, NewMessage... messages) {
        return produce(topic, List.of(messages), schema, null);
    }

    /** The same with a schema for the values and one for the keys. Each of them can be null. */
    public List<Position> produce(
            String topic, List<NewMessage> messages, SchemaChoice schema, SchemaChoice keySchema) {
        var arguments = timed("topic", topic, "messages", messages, "schema", schema, "keySchema", keySchema);
        return list(Position.class, "produce", arguments);
    }

    /** The language of a schema. */
    public enum SchemaType {
        /** Apache Avro. */
        AVRO,
        /** Protocol Buffers. */
        PROTOBUF,
        /** JSON Schema. */
        JSON
    }

    /**
     * Another schema that a schema uses.
     *
     * @param name the full name of a type (Avro), an import path (Protobuf) or a $ref (JSON Schema)
     * @param subject where it is registered
     * @param version null for the latest
     */
    public record Reference(String name, String subject, Integer version) {}

    /** Registers a schema, or returns the existing one. Fails if it is not compatible with the subject. */
    public SchemaVersion registerSchema(String subject, SchemaType type, String schema, Reference... references) {
        var arguments = Json.object("subject", subject, "type", type, "schema", schema, "references", references);
        return one(SchemaVersion.class, "registerSchema", arguments);
    }

    /** The messages that the topic has now, sorted by partition and offset. Fails if it does not exist. */
    public List<Message> messages(String topic) {
        return messages(topic, new Where());
    }

    /** The same for the messages that match. */
    public List<Message> messages(String topic, Where where) {
        return reader(topic, where).messages();
    }

    /** The same with a lambda, as in {@link Where#matching}. */
    public List<Message> messages(String topic, Predicate<Message> predicate) {
        return messages(topic, new Where().matching(predicate));
    }

    /**
     * Waits for at least {@code count} messages, which must be 1 or more, and returns all of them.
     *
     * <pre>{@code
     * List<Message> invoices = kafka.waitForMessages("invoices", 1);
     * assertEquals("a", invoices.get(0).keyText());
     * }</pre>
     */
    public List<Message> waitForMessages(String topic, int count) {
        return waitForMessages(topic, count, new Where());
    }

    /** The same for the messages that match. After a timeout, the error shows the closest ones. */
    public List<Message> waitForMessages(String topic, int count, Where where) {
        return reader(topic, where).waitFor(count);
    }

    /** The same with a lambda, as in {@link Where#matching}. */
    public List<Message> waitForMessages(String topic, int count, Predicate<Message> predicate) {
        return waitForMessages(topic, count, new Where().matching(predicate));
    }

    /**
     * Expects exactly {@code count} messages, which can be 0, once the service is idle. It watches for at least 500 ms.
     *
     * <pre>{@code
     * kafka.produce("orders", NewMessage.of(Map.of("cancelled", true)));
     * kafka.expectMessages("invoices", 0);
     * }</pre>
     */
    public List<Message> expectMessages(String topic, int count) {
        return expectMessages(topic, count, new Where());
    }

    /**
     * The same for the messages that match. {@code where} can also change the 500 ms, and which groups must be idle.
     */
    public List<Message> expectMessages(String topic, int count, Where where) {
        return reader(topic, where).expect(count);
    }

    /** The same with a lambda, as in {@link Where#matching}. */
    public List<Message> expectMessages(String topic, int count, Predicate<Message> predicate) {
        return expectMessages(topic, count, new Where().matching(predicate));
    }

    /** All groups with their members and lag, sorted by id. */
    public List<Group> groups() {
        return list(Group.class, "groups", timed());
    }

    /** Waits until the group is stable, has a member, and its members have fetched. */
    public Group waitForGroup(String group) {
        return one(Group.class, "waitForGroup", timed("group", group));
    }

    /** The same for exactly this number of members. */
    public Group waitForGroup(String group, int members) {
        return one(Group.class, "waitForGroup", timed("group", group, "members", members));
    }

    /**
     * Waits until these groups (by default those that the broker names, or else all running groups) have committed all
     * their records. Call it before you check an effect outside Kafka. It fails if the test's messages have reached no
     * topic of the groups.
     *
     * <pre>{@code
     * kafka.produce("orders", NewMessage.of(Map.of("id", 1)));
     * kafka.waitForIdle("billing");
     * assertEquals(1, invoiceRepository.count());
     * }</pre>
     */
    public void waitForIdle(String... groups) {
        waitForIdle(groups.length == 0 ? new Idle() : new Idle().groups(groups));
    }

    /** The same with options. */
    public void waitForIdle(Idle options) {
        control.call("waitForIdle", options.addTo(timed()));
    }

    /**
     * Explains why the consumers of a group receive nothing, as far as the broker has evidence. Null means all groups.
     */
    public List<Explanation> explain(String group) {
        return list(Explanation.class, "explain", timed("group", group));
    }

    /** What clients have sent, oldest first. {@code new Requests()} matches everything. */
    public List<Request> requests(Requests filter) {
        return list(Request.class, "requests", filter.fields);
    }

    /** The same with a lambda: {@code requests(request -> request.error() != null)}. */
    public List<Request> requests(Predicate<Request> predicate) {
        return requests(new Requests()).stream().filter(predicate).toList();
    }

    /**
     * Makes requests of clients fail.
     *
     * <pre>{@code
     * kafka.inject(new Fault().api("Produce").nth(1).error("NOT_LEADER_OR_FOLLOWER"));
     * placeOrder();
     * kafka.expectMessages("orders", 1);
     * }</pre>
     */
    public InjectedFault inject(Fault fault) {
        return new InjectedFault(
                control.call("inject", fault.fields).getAsJsonObject().get("id").getAsInt());
    }

    /** What {@link Ottla#inject} returns. */
    public final class InjectedFault {
        private final int id;

        private InjectedFault(int id) {
            this.id = id;
        }

        /** Its id in {@link Ottla#faults()}. */
        public int id() {
            return id;
        }

        /** How many requests it has hit. */
        public int hits() {
            return one(Integer.class, "faultHits", Json.object("id", id));
        }

        /** Ends the fault, and sends the responses that it delays. */
        public void remove() {
            control.callUninterruptibly("removeFaults", Json.object("id", id));
        }
    }

    /** The history of fault hits, oldest first. */
    public List<FaultEvent> faults() {
        return list(FaultEvent.class, "faults", Json.object());
    }

    /** Removes all faults. */
    public void removeFaults() {
        control.call("removeFaults", Json.object());
    }

    /** Writes the input for {@link #checkGuarantee}. */
    @FunctionalInterface
    public interface Input {
        /** Gets 1, 2, 3 and so on. It writes one message, and does not wait for its effects. */
        void produce(int n) throws Exception;
    }

    /**
     * Checks that a running service keeps its guarantee. It delays and fails the service's writes and discards its
     * commits, so the service may have stopped afterwards.
     *
     * <pre>{@code
     * kafka.checkGuarantee(
     *         Guarantee.atLeastOnce("billing").outputs("invoices"),
     *         n -> kafka.produce("orders", NewMessage.of(Map.of("id", n))));
     * }</pre>
     *
     * @throws AssertionError with a timeline if the service loses or repeats messages, and if the check is inconclusive
     * @throws Exception what your functions throw, or an {@link InterruptedException}
     */
    public GuaranteeReport checkGuarantee(Guarantee guarantee, Input input) throws Exception {
        return checkGuarantee(guarantee, input, null);
    }

    /** The same for a service that writes to a sink, such as a table, in place of output topics or beside them. */
    public GuaranteeReport checkGuarantee(Guarantee guarantee, Input input, Sink sink) throws Exception {
        return new Check(control, input, sink).run(guarantee.addTo(timed()));
    }

    /**
     * Redelivers the records that a group has received in this test, and waits until it commits them again. If it has
     * received nothing yet, this applies to the rest of the test, which fails if nothing is redelivered. For
     * transactions and share groups, call it before you produce the input.
     */
    public void redeliver(String group) {
        control.call("redeliver", timed("group", group));
    }

    /**
     * Makes matching requests of clients wait without any effect. Later requests of the same connection wait behind
     * them. A hold counts as a fault, so a test fails if it never hits a request.
     */
    public Hold hold(HoldFilter filter) {
        return new Hold(
                control.call("hold", filter.fields).getAsJsonObject().get("id").getAsInt());
    }

    /** The requests that {@link Ottla#hold} holds. Closing it releases them. */
    public final class Hold implements AutoCloseable {
        private final int id;

        private Hold(int id) {
            this.id = id;
        }

        /** Waits until {@code count} requests have been held, and returns all of them. */
        public List<Request> waitForRequests(int count) {
            return waitForRequests(count, timeout);
        }

        /** The same with another timeout. */
        public List<Request> waitForRequests(int count, Duration timeout) {
            return list(Request.class, "waitForHeld", Json.object("id", id, "count", count, "timeout", timeout));
        }

        /** Lets the requests take effect, and ends the hold. It is idempotent. */
        public void release() {
            control.callUninterruptibly("release", Json.object("id", id));
        }

        /** Closes their connections, as if the requests had never arrived, and ends the hold. */
        public void drop() {
            control.call("release", Json.object("id", id, "drop", true));
        }

        @Override
        public void close() {
            release();
        }
    }

    /**
     * Expires the session of each member, and waits until they have rejoined. They continue at the committed offsets.
     */
    public Group rebalance(String group) {
        return rebalance(group, true);
    }

    /** Without {@code wait}, it returns as soon as the sessions have ended. Use that if a hold blocks a member. */
    public Group rebalance(String group, boolean wait) {
        return one(Group.class, "rebalance", timed("group", group, "wait", wait));
    }

    /**
     * Gives a partition another leader, and returns its node id. A single broker stays the leader, but sends each open
     * connection the error that a move causes.
     */
    public int moveLeader(String topic, int partition) {
        return one(Integer.class, "moveLeader", timed("topic", topic, "partition", partition));
    }

    /** Moves the leadership to the node with this id. */
    public int moveLeader(String topic, int partition, int to) {
        return one(Integer.class, "moveLeader", timed("topic", topic, "partition", partition, "to", to));
    }

    /** The same for a coordinator: {@code moveCoordinator(Coordinator.ofGroup("billing"))}. */
    public int moveCoordinator(Coordinator coordinator) {
        return one(Integer.class, "moveCoordinator", coordinator.addTo(timed()));
    }

    /** What {@link #reset} can delete as well. */
    public enum Delete {
        /** The topics that are not in the broker's options, unless a running consumer reads them. */
        TOPICS,
        /** Only those of them that were created during this test. */
        NEW_TOPICS,
        /** The subjects of the schema registry. */
        SUBJECTS
    }

    /**
     * Waits for idle, empties all topics, and undoes faults, outages and changed settings. Clients can keep running.
     */
    public void reset(Delete... delete) {
        reset(null, delete);
    }

    /** The same, but it gives up waiting after {@code quietPeriod} without a commit or a write, instead of 1 second. */
    public void reset(Duration quietPeriod, Delete... delete) {
        var parts = List.of(delete);
        Object topics = parts.contains(Delete.TOPICS) ? true : parts.contains(Delete.NEW_TOPICS) ? "new" : false;
        boolean subjects = parts.contains(Delete.SUBJECTS);
        control.call(
                "reset", Json.object("deleteTopics", topics, "deleteSubjects", subjects, "quietPeriod", quietPeriod));
    }

    /** Unlike {@link Delete#SUBJECTS}, this does not fail with an external registry, which it leaves unchanged. */
    void resetForReuse() {
        control.call("resetForReuse", Json.object());
        lastSetup = RunnerSupport.OUTERMOST_SUITE;
    }

    /** Waits for idle as a reset does, and saves the messages, offsets and topics for {@link #restore}. */
    public Snapshot snapshot() {
        return one(Snapshot.class, "snapshot", Json.object());
    }

    /** Restores a snapshot of this broker. Running members continue at the restored offsets. */
    public void restore(Snapshot snapshot) {
        control.call("restore", Json.object("snapshot", snapshot));
    }

    /** Moves the broker's clock, and returns when retention, compaction and expiry have run. */
    public void advanceTime(Duration duration) {
        advanceTime(duration, false);
    }

    /** Moves the broker's clock. With {@code sessions}, members and idle connections time out too. */
    public void advanceTime(Duration duration, boolean sessions) {
        control.call("advanceTime", Json.object("duration", duration, "sessions", sessions));
    }

    /** Breaks the connections of a single broker, and refuses new ones. */
    public void kill() {
        control.call("kill", Json.object());
    }

    /** The same for one node of a cluster. */
    public void kill(int node) {
        control.call("kill", Json.object("node", node));
    }

    /** Restarts a single broker, with the same port and data. */
    public void restart() {
        control.call("restart", Json.object());
    }

    /** The same for one node of a cluster. */
    public void restart(int node) {
        control.call("restart", Json.object("node", node));
    }

    /** Keeps the connections of a single broker open, but sends no responses. */
    public void pause() {
        control.call("pause", Json.object());
    }

    /** The same for one node of a cluster. */
    public void pause(int node) {
        control.call("pause", Json.object("node", node));
    }

    /** Resumes a single broker. */
    public void resume() {
        control.call("resume", Json.object());
    }

    /** The same for one node of a cluster. */
    public void resume(int node) {
        control.call("resume", Json.object("node", node));
    }

    /** Stops a broker that this JVM started, and waits until it exits. It is idempotent. */
    @Override
    public void close() {
        if (control.process != null) control.process.stop();
    }

    BrokerProcess process() {
        return control.process;
    }

    void startTest() {
        lastSetup = null;
        control.call("startTest", Json.object());
    }

    void checkFaults() {
        control.callUninterruptibly("checkFaults", Json.object());
    }

    void startSetup(String suite) {
        lastSetup = suite;
        control.call("startSetup", Json.object("suite", suite));
    }

    void checkSetup(List<String> suites) {
        control.call("checkSetup", Json.object("suites", suites, "hook", "@BeforeEach"));
    }

    private JsonObject timed(Object... namesAndValues) {
        var arguments = Json.object(namesAndValues);
        arguments.add("timeout", Json.tree(timeout));
        return arguments;
    }

    private <T> T one(Class<T> type, String method, JsonObject arguments) {
        return Json.RESULTS.fromJson(control.call(method, arguments), type);
    }

    private <T> List<T> list(Class<T> type, String method, JsonObject arguments) {
        var listType = TypeToken.getParameterized(List.class, type).getType();
        return Json.RESULTS.fromJson(control.call(method, arguments), listType);
    }

    private MessageReader reader(String topic, Where where) {
        var arguments = where.addTo(timed("topic", topic, "decoded", true));
        return new MessageReader(control, arguments, where.predicate);
    }
}
