// Counts the keys of the topic "words" exactly once, in a RocksDB state store.
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class Counter {
  /** Arguments: the server, the directory for the state, the group protocol. */
  public static void main(String[] args) {
    var settings = new Properties();
    settings.put("application.id", "counter");
    settings.put("bootstrap.servers", args[0]);
    settings.put("state.dir", args[1]);
    settings.put("group.protocol", args[2]);
    if (args[2].equals("classic")) settings.put("session.timeout.ms", "10000");
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("statestore.cache.max.bytes", "0");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    builder.<String, String>stream("words").groupByKey().count(Materialized.as("store")).toStream()
        .mapValues((word, count) -> word + "=" + count)
        .peek((word, line) -> System.out.println("counted " + line))
        .to("counts", Produced.with(Serdes.String(), Serdes.String()));
    var streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
