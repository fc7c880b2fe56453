package harness;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads the directory of a partition. ottla's files have Kafka's format. */
record LogFiles(File dir) {
  /** Returns the sorted entries whose names match. A missing directory has none. */
  static List<File> list(File dir, String pattern) {
    File[] files = dir.listFiles((parent, name) -> name.matches(pattern));
    return files == null ? List.of() : Stream.of(files).sorted().toList();
  }

  List<File> segments() {
    return list(dir, "\\d+\\.log");
  }

  List<RecordBatch> readBatches() throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    for (File segment : segments()) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment.toPath()));
      MemoryRecords.readableRecords(bytes).batches().forEach(batches::add);
    }
    return batches;
  }
}
