// Writes a varied history to a broker, or prints the records and offsets that a broker serves.
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

public class History {
  static final List<String> TOPICS = List.of("words", "table");
  static final Duration POLL = Duration.ofMillis(100);
  static String server;

  /** Arguments: the server, then any of write, append and print. */
  public static void main(String[] args) throws Exception {
    server = args[0];
    List<String> steps = List.of(args);
    try (Admin admin = Admin.create(settings())) {
      if (steps.contains("write")) write(admin);
      if (steps.contains("append")) append();
      if (steps.contains("print")) print(admin);
    }
  }

  static void write(Admin admin) throws Exception {
    var small = Map.of("internal.segment.bytes", "1024", "index.interval.bytes", "100");
    var compacted = new HashMap<>(small);
    compacted.putAll(Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0"));
    var words = new NewTopic("words", 1, (short) 1).configs(small);
    admin.createTopics(List.of(words, new NewTopic("table", 1, (short) 1).configs(compacted))).all().get();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) transactions(codec, TOPICS);
    admin.deleteRecords(Map.of(new TopicPartition("words", 0), RecordsToDelete.beforeOffset(2))).all().get();
    var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, "share"), List.of(earliest))).all().get();
    try (var consumer = new KafkaShareConsumer<String, String>(settings("group.id", "share"))) {
      consumer.subscribe(List.of("words"));
      while (consumer.poll(POLL).isEmpty()) continue;
      consumer.commitSync();
    }
    append();
  }

  /** Continues with the same transactional id and the same groups. */
  static void append() throws Exception {
    transactions("none", List.of("words"));
    for (String protocol : List.of("classic", "consumer")) {
      var settings = settings("group.id", protocol, "group.protocol", protocol, "max.poll.records", "3");
      try (var consumer = new KafkaConsumer<String, String>(settings)) {
        consumer.subscribe(List.of("words"));
        while (consumer.poll(POLL).isEmpty()) continue;
        consumer.commitSync();
      }
    }
  }

  static void transactions(String codec, List<String> topics) throws Exception {
    try (var producer = new KafkaProducer<String, String>(settings("transactional.id", codec, "compression.type", codec))) {
      producer.initTransactions();
      for (int round = 0; round < 4; round++) {
        producer.beginTransaction();
        for (String topic : topics) {
          for (String key : List.of(codec, "k" + round, "gone")) {
            var record = new ProducerRecord<>(topic, key, key.equals("gone") ? null : codec + round);
            record.headers().add("round", new byte[] {(byte) round});
            producer.send(record);
          }
        }
        producer.flush();
        if (round == 1) producer.abortTransaction();
        else producer.commitTransaction();
      }
    }
  }

  /** Of the compacted topic, only the last record of each key is certain to exist. */
  static void print(Admin admin) throws Exception {
    var lines = new TreeMap<String, String>();
    for (String topic : TOPICS) {
      var partition = new TopicPartition(topic, 0);
      long end = admin.listOffsets(Map.of(partition, OffsetSpec.latest())).all().get().get(partition).offset();
      try (var consumer = new KafkaConsumer<String, String>(settings("isolation.level", "read_committed"))) {
        consumer.assign(List.of(partition));
        while (consumer.position(partition) < end) {
          for (var record : consumer.poll(POLL)) {
            lines.put(topic + (topic.equals("table") ? record.key() : record.offset()), record.toString());
          }
        }
      }
    }
    lines.values().forEach(System.out::println);
    for (String group : List.of("classic", "consumer", "counter")) {
      System.out.println(group + " " + admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get());
    }
  }

  static Properties settings(String... pairs) {
    var settings = new Properties();
    settings.put("bootstrap.servers", server);
    settings.put("fetch.max.wait.ms", "50");
    // Share consumers refuse this setting.
    if (!List.of(pairs).contains("share")) settings.put("auto.offset.reset", "earliest");
    for (String part : List.of("key", "value")) {
      settings.put(part + ".serializer", StringSerializer.class);
      settings.put(part + ".deserializer", StringDeserializer.class);
    }
    for (int at = 0; at < pairs.length; at += 2) settings.put(pairs[at], pairs[at + 1]);
    return settings;
  }
}
