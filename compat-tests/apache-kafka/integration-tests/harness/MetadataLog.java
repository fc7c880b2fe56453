package harness;

import java.io.File;
import java.io.IOException;
import org.apache.kafka.common.metadata.BeginTransactionRecord;
import org.apache.kafka.common.metadata.EndTransactionRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.MetadataRecordSerde;

/** Builds Kafka's image of the metadata from the log that a node of ottla has written. */
final class MetadataLog {
  private final LogFiles files;
  private MetadataImage image = MetadataImage.EMPTY;

  MetadataLog(String logDir) {
    files = new LogFiles(new File(logDir, "__cluster_metadata-0"));
  }

  MetadataImage replayThrough(long lastOffset) throws IOException {
    if (lastOffset <= image.offset()) return image;
    for (RecordBatch batch : files.readBatches()) {
      if (batch.baseOffset() > image.offset() && batch.lastOffset() <= lastOffset) replay(batch);
    }
    return image;
  }

  private void replay(RecordBatch batch) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    if (!batch.isControlBatch()) {
      for (var record : batch) {
        var bytes = new ByteBufferAccessor(record.value());
        var message = MetadataRecordSerde.INSTANCE.read(bytes, record.valueSize()).message();
        boolean isMarker =
            message instanceof BeginTransactionRecord || message instanceof EndTransactionRecord;
        if (!isMarker) delta.replay(message);
      }
    }
    int epoch = batch.partitionLeaderEpoch();
    var provenance = new MetadataProvenance(batch.lastOffset(), epoch, batch.maxTimestamp(), true);
    image = delta.apply(provenance);
  }
}
