// One instance of an application with the streams protocol (KIP-1071). It counts the values of the
// topic "words" exactly once, so it needs a repartition topic and a changelog.
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;

public class Instance {
  /** Arguments: the server, the directory for the state, the name of the instance. */
  public static void main(String[] args) throws InterruptedException {
    var settings = new Properties();
    settings.put("application.id", "app");
    settings.put("bootstrap.servers", args[0]);
    settings.put("state.dir", args[1]);
    settings.put("client.id", args[2]);
    settings.put("application.server", args[2] + ":1");
    settings.put("group.protocol", "streams");
    settings.put("num.stream.threads", "2");
    settings.put("processing.guarantee", "exactly_once_v2");
    // The survivor waits until the open transaction of a killed instance is aborted.
    settings.put("transaction.timeout.ms", "6000");
    settings.put("statestore.cache.max.bytes", "0");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    var builder = new StreamsBuilder();
    builder.<String, String>stream("words").groupBy((key, word) -> word, Grouped.as("by-word"))
        .count(Materialized.as("store")).toStream()
        .mapValues(count -> count.toString())
        .peek((word, count) -> System.out.println("counted"))
        .to("counts");
    var streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    // Shows where interactive queries would go.
    for (var shown = ""; ; Thread.sleep(100)) {
      if (streams.state() != KafkaStreams.State.RUNNING) continue;
      var hosts = streams.streamsMetadataForStore("store").stream().map(StreamsMetadata::host).sorted().toList().toString();
      if (!hosts.equals(shown)) System.out.println("hosts " + (shown = hosts));
    }
  }
}
