/** The Batch tab of the record pane. */
import { formatNumber } from '../../../lib/format';
import { Bytes, Facts, None, Num } from '../../../ui';
import type { RecordDetail } from '../types';

/** Shows the header fields of the record batch that contains a record. */
export function BatchFacts({ detail }: { detail: RecordDetail }) {
  const { batch, sequence } = detail;
  const facts = {
    Offsets: `${formatNumber(batch.baseOffset)} to ${formatNumber(batch.lastOffset)}`,
    Records: <Num value={batch.recordCount} />,
    Size: <Bytes value={batch.sizeInBytes} />,
    Compression: batch.compression,
    'Producer id': <OptionalNumber value={batch.producerId} />,
    'Producer epoch': <OptionalNumber value={batch.producerEpoch} />,
    'Sequence of this record': <OptionalNumber value={sequence} />,
    Transactional: batch.isTransactional ? 'yes' : 'no',
    'Timestamp type': batch.timestampType,
    'Leader epoch': <OptionalNumber value={batch.leaderEpoch} />,
    CRC: <span class="mono">{formatCrc(batch.crc)}</span>,
  };
  return (
    <div class="batch">
      <Facts facts={facts} />
    </div>
  );
}

/** Shows an id, epoch or sequence number, for which Kafka writes -1 if there is none. */
function OptionalNumber({ value }: { value: number | string }) {
  return Number(value) < 0 ? <None /> : <span class="number">{value}</span>;
}

function formatCrc(crc: number): string {
  const unsignedCrc = crc >>> 0;
  return unsignedCrc.toString(16).padStart(8, '0');
}
