// Writes numbers with and without transactions, and reads them with all four kinds of groups.
// It reads commands from the standard input, one in each line:
//   progress NAME  prints "done NAME" when each group has processed new records of both producers
//   check          stops writing, and prints "checked …" if nothing is lost or duplicated
// If anything goes wrong, it prints the error and exits with 1.
import java.io.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

public class Load {
  static final String INPUT = "numbers";
  static final List<String> COPIERS = List.of("classic", "consumer");
  static final int PARTITIONS = 6;
  /** The streams application counts the numbers by their remainder. */
  static final int REMAINDERS = 7;
  static final Duration POLL = Duration.ofMillis(100);
  /** A higher rate saturates two cores, and then each restart of a JVM takes minutes. */
  static final int WRITE_INTERVAL_MS = 100, TRANSACTION_MS = 500;
  static String servers;
  static volatile boolean isWriting = true;

  static final AtomicLong next = new AtomicLong();
  /** The numbers whose write or transaction was acknowledged. */
  static final Set<Long> written = ConcurrentHashMap.newKeySet();
  static final AtomicLong lastPlain = new AtomicLong(-1), lastCommitted = new AtomicLong(-1);
  static final AtomicLong longestWriteMs = new AtomicLong();
  /** The numbers in the input topic and in the copies, as a reader of committed records sees them. */
  static final Map<String, Set<Long>> found = new ConcurrentHashMap<>();
  static final Map<Long, Long> counts = new ConcurrentHashMap<>();
  static final Set<Long> shared = ConcurrentHashMap.newKeySet();
  /** The numbers whose acceptance the broker has confirmed to the share group. */
  static final Set<Long> accepted = ConcurrentHashMap.newKeySet();

  /** Arguments: the brokers, the replication factor, a directory for Kafka Streams. */
  public static void main(String[] args) throws Exception {
    servers = args[0];
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    createTopics(Short.parseShort(args[1]));
    var writers = List.of(start(Load::writePlain), start(Load::writeTransactions));
    for (String protocol : COPIERS) start(() -> copy(protocol));
    for (int member = 0; member < 2; member++) start(Load::share);
    count(args[2]);
    start(Load::readResults);

    var commands = new BufferedReader(new InputStreamReader(System.in));
    for (String line = commands.readLine(); line.startsWith("progress "); line = commands.readLine()) {
      progress();
      System.out.println(line.replace("progress", "done"));
    }
    isWriting = false;
    for (Thread writer : writers) writer.join();
    check();
    Runtime.getRuntime().halt(0);
  }

  static void createTopics(short replicas) throws Exception {
    try (Admin admin = Admin.create(settings())) {
      var names = Stream.concat(Stream.of(INPUT, "counts"), COPIERS.stream());
      admin.createTopics(names.map(name -> new NewTopic(name, PARTITIONS, replicas)).toList()).all().get();
      var changes = Map.of("share.auto.offset.reset", "earliest", "share.isolation.level", "read_committed")
          .entrySet().stream()
          .map(entry -> new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET));
      admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, "share"), changes.toList())).all().get();
    }
    for (String topic : List.of(INPUT, "classic", "consumer")) found.put(topic, ConcurrentHashMap.newKeySet());
  }

  static void writePlain() throws Exception {
    try (var producer = new KafkaProducer<Long, Long>(settings())) {
      while (isWriting) {
        long number = next.getAndIncrement(), startedAt = System.nanoTime();
        producer.send(new ProducerRecord<>(INPUT, number, number), (metadata, error) -> {
          if (error != null) fail(error);
          longestWriteMs.accumulateAndGet((System.nanoTime() - startedAt) / 1_000_000, Math::max);
          written.add(number);
          lastPlain.accumulateAndGet(number, Math::max);
        });
        Thread.sleep(WRITE_INTERVAL_MS);
      }
    }
  }

  /** Aborts every third transaction. */
  static void writeTransactions() throws Exception {
    try (var producer = new KafkaProducer<Long, Long>(settings("transactional.id", "writer"))) {
      producer.initTransactions();
      for (int round = 1; isWriting; round++) {
        var numbers = Stream.generate(next::getAndIncrement).limit(10).toList();
        boolean commits = round % 3 != 0;
        boolean isCommitted = transaction(producer, () -> {
          for (long number : numbers) producer.send(new ProducerRecord<>(INPUT, number, number));
          producer.flush();
          // The pause is inside the transaction, so that nearly every move interrupts one.
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TRANSACTION_MS));
          return commits;
        });
        if (isCommitted) {
          written.addAll(numbers);
          lastCommitted.set(Collections.max(numbers));
        }
      }
    }
  }

  /** Commits if `body` returns true and the brokers agree. Returns whether it has committed. */
  static boolean transaction(Producer<Long, Long> producer, BooleanSupplier body) {
    producer.beginTransaction();
    try {
      if (body.getAsBoolean()) {
        producer.commitTransaction();
        return true;
      }
    } catch (TimeoutException error) {
      // The outcome is unknown, so the checks could prove nothing.
      throw error;
    } catch (KafkaException error) {
      // A rebalance is a cause for this. After a fatal error, the abort throws too.
      System.out.println("aborting a transaction after " + error);
    }
    producer.abortTransaction();
    return false;
  }

  /** Copies the input exactly once, to the topic with the name of the group protocol. */
  static void copy(String protocol) {
    var producer = new KafkaProducer<Long, Long>(settings("transactional.id", protocol));
    var consumer = consumer("group.id", protocol, "group.protocol", protocol, "enable.auto.commit", "false");
    producer.initTransactions();
    consumer.subscribe(List.of(INPUT));
    for (;;) {
      var records = consumer.poll(POLL);
      if (records.isEmpty()) continue;
      boolean isCommitted = transaction(producer, () -> {
        records.forEach(record -> producer.send(new ProducerRecord<>(protocol, record.key(), record.value())));
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        return true;
      });
      if (isCommitted) continue;
      for (var partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
    }
  }

  static void share() {
    var consumer = new KafkaShareConsumer<Long, Long>(settings("group.id", "share", "share.acknowledgement.mode", "explicit"));
    consumer.subscribe(List.of(INPUT));
    for (;;) {
      var records = consumer.poll(POLL);
      for (var record : records) {
        require(!accepted.contains(record.value()), "the share group got " + record.value() + " after it had accepted it");
        shared.add(record.value());
        consumer.acknowledge(record);
      }
      consumer.commitSync().forEach((partition, error) -> {
        if (error.isPresent()) return;
        for (var record : records.records(partition.topicPartition())) accepted.add(record.value());
      });
    }
  }

  /** Needs a repartition topic and a changelog topic. */
  static void count(String directory) {
    var builder = new StreamsBuilder();
    builder.<Long, Long>stream(INPUT).groupBy((key, number) -> number % REMAINDERS)
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts"))).toStream().to("counts");
    var settings = new Properties();
    settings.putAll(Map.of(
        "bootstrap.servers", servers, "application.id", "streams", "group.protocol", "streams", "state.dir", directory,
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", "0", "commit.interval.ms", "300",
        "transaction.timeout.ms", "60000", "default.key.serde", Serdes.LongSerde.class, "default.value.serde", Serdes.LongSerde.class));
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setUncaughtExceptionHandler(error -> {
      fail(error);
      return null;
    });
    streams.start();
  }

  static void readResults() {
    var consumer = consumer();
    var topics = Stream.concat(found.keySet().stream(), Stream.of("counts"));
    consumer.assign(topics.flatMap(topic -> IntStream.range(0, PARTITIONS).mapToObj(at -> new TopicPartition(topic, at))).toList());
    for (;;) {
      for (var record : consumer.poll(POLL)) {
        if (record.topic().equals("counts")) {
          long before = counts.getOrDefault(record.key(), 0L);
          require(record.value() == before + 1, "the count of " + record.key() + " went from " + before + " to " + record.value());
          counts.put(record.key(), record.value());
        } else {
          require(found.get(record.topic()).add(record.value()), record.topic() + " has " + record.value() + " twice");
        }
      }
    }
  }

  static void progress() throws Exception {
    long first = next.get();
    await(() -> lastPlain.get() > first && lastCommitted.get() > first ? null : "the producers write nothing");
    var expected = Set.copyOf(written);
    await(() -> missing(expected));
  }

  /** Names a reader that does not have all these numbers yet. Null if there is none. */
  static String missing(Set<Long> expected) {
    var readers = new TreeMap<>(found);
    readers.put("share", shared);
    for (var reader : readers.entrySet()) {
      var lacking = expected.stream().filter(number -> !reader.getValue().contains(number)).sorted().limit(10).toList();
      if (!lacking.isEmpty()) return reader.getKey() + " lacks " + lacking;
    }
    var least = countsOf(expected);
    boolean isBehind = least.keySet().stream().anyMatch(key -> counts.getOrDefault(key, 0L) < least.get(key));
    return isBehind ? "streams has counted " + counts + " instead of " + least : null;
  }

  static void check() throws Exception {
    await(() -> missing(written));
    try (Admin admin = Admin.create(settings())) {
      await(() -> {
        var lags = ask(admin.listShareGroupOffsets(Map.of("share", new ListShareGroupOffsetsSpec())).partitionsToOffsetInfo("share"));
        boolean isDone = lags.size() == PARTITIONS && lags.values().stream().allMatch(info -> info != null && info.lag().equals(Optional.of(0L)));
        return isDone ? null : "the share group has not finished: " + lags;
      });
      var types = ask(admin.listGroups().all()).stream().map(group -> group.groupId() + "=" + group.type().get()).sorted().toList();
      require(types.equals(List.of("classic=Classic", "consumer=Consumer", "share=Share", "streams=Streams")), "the groups are " + types);
    }
    found.forEach((topic, numbers) -> require(numbers.equals(written), topic + " has numbers of aborted transactions"));
    require(shared.equals(written), "the share group got numbers of aborted transactions");
    require(counts.equals(countsOf(written)), "streams has counted " + counts + " instead of " + countsOf(written));
    System.out.println("checked " + written.size() + " records; the longest write took " + longestWriteMs + " ms");
  }

  static Map<Long, Long> countsOf(Set<Long> numbers) {
    return numbers.stream().collect(Collectors.groupingBy(number -> number % REMAINDERS, Collectors.counting()));
  }

  /** Waits until there is no problem. */
  static void await(Supplier<String> problem) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
    for (String text = problem.get(); text != null; text = problem.get()) {
      require(System.nanoTime() < deadline, text);
      Thread.sleep(200);
    }
  }

  static <T> T ask(KafkaFuture<T> future) {
    return future.toCompletionStage().toCompletableFuture().join();
  }

  static void require(boolean condition, String problem) {
    if (!condition) fail(new AssertionError(problem));
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  interface Work {
    void run() throws Exception;
  }

  static Thread start(Work work) {
    var thread = new Thread(() -> {
      try {
        work.run();
      } catch (Exception error) {
        fail(error);
      }
    });
    thread.start();
    return thread;
  }

  static KafkaConsumer<Long, Long> consumer(String... pairs) {
    var settings = settings(pairs);
    settings.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
    return new KafkaConsumer<>(settings);
  }

  static Properties settings(String... pairs) {
    var settings = new Properties();
    settings.putAll(Map.of("bootstrap.servers", servers, "max.block.ms", "180000", "buffer.memory", "4000000"));
    for (String part : List.of("key", "value")) {
      settings.put(part + ".serializer", LongSerializer.class);
      settings.put(part + ".deserializer", LongDeserializer.class);
    }
    for (int at = 0; at < pairs.length; at += 2) settings.put(pairs[at], pairs[at + 1]);
    return settings;
  }
}
