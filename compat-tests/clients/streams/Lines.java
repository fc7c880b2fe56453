// Two connectors for Kafka Connect: from the lines of a file to the topic "lines", and back to a file.
import java.io.*;
import java.nio.file.*;
import java.util.*;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.*;
import org.apache.kafka.connect.source.*;

public class Lines {
  public static class Source extends SourceConnector {
    Map<String, String> settings;

    public String version() { return "1"; }
    public ConfigDef config() { return new ConfigDef(); }
    public Class<? extends Task> taskClass() { return Reader.class; }
    public void start(Map<String, String> given) { settings = given; }
    public List<Map<String, String>> taskConfigs(int count) { return List.of(settings); }
    public void stop() {}
  }

  /** Continues after the line that Connect has stored in its topic for offsets. */
  public static class Reader extends SourceTask {
    Map<String, String> partition;
    int done;

    public String version() { return "1"; }
    public void stop() {}

    public void start(Map<String, String> settings) {
      partition = Map.of("file", settings.get("file"));
      var stored = context.offsetStorageReader().offset(partition);
      done = stored == null ? 0 : ((Number) stored.get("done")).intValue();
    }

    public List<SourceRecord> poll() throws InterruptedException {
      Thread.sleep(50);
      try {
        var lines = Files.readAllLines(Path.of(partition.get("file")));
        if (done == lines.size()) return null;
        String line = lines.get(done++);
        return List.of(new SourceRecord(partition, Map.of("done", done), "lines", Schema.STRING_SCHEMA, line));
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
  }

  public static class Sink extends SinkConnector {
    Map<String, String> settings;

    public String version() { return "1"; }
    public ConfigDef config() { return new ConfigDef(); }
    public Class<? extends Task> taskClass() { return Writer.class; }
    public void start(Map<String, String> given) { settings = given; }
    public List<Map<String, String>> taskConfigs(int count) { return List.of(settings); }
    public void stop() {}
  }

  public static class Writer extends SinkTask {
    Path file;

    public String version() { return "1"; }
    public void start(Map<String, String> settings) { file = Path.of(settings.get("file")); }
    public void stop() {}

    public void put(Collection<SinkRecord> records) {
      var lines = records.stream().map(record -> (String) record.value()).toList();
      try {
        Files.write(file, lines, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
  }
}
