/** Measures the validation of record batches in this process. */
import { wallMs } from '../src/base/times';
import { type ValidationSettings, validateAppend } from '../src/protocol/records/validate';
import { batchOf } from './frames';
import { measureRound } from './resource-usage';
import { formatWarmUp, warmUp } from './warm-up';

const SECONDS = 0.5;
const WARM_UP = { periodSeconds: 1, maxSeconds: 10 };
const SETTINGS: ValidationSettings = {
  isCompacted: false,
  maxMessageBytes: 1_048_588,
  segmentBytes: 1_073_741_824,
  compressionType: 'producer',
  timestampType: 'CreateTime',
  timestampBeforeMaxMs: 2n ** 63n - 1n,
  timestampAfterMaxMs: 3_600_000n,
  maxDecompressedBytes: 128 * 1024 * 1024,
  maxRecordBytes: Infinity,
};

/** Prints one line for each record size. */
export async function measureValidation(printLine: (line: string) => void): Promise<void> {
  for (const recordBytes of [100, 1024, 10 * 1024]) {
    const batch = batchOf(recordBytes, 16 * 1024);
    const round = () => measureRound([process.pid], async () => microsPerBatch(batch));
    const warmedUp = formatWarmUp('warm-up', await warmUp(round, WARM_UP));
    const micros = microsPerBatch(batch);
    const perRecord = (micros * 1000) / batch.readInt32BE(57);
    const gigabytes = batch.length / micros / 1000;
    printLine(
      `validation, ${recordBytes} B records in 16 KiB batches: ${micros.toFixed(2)} us per batch, ` +
        `${perRecord.toFixed(0)} ns per record, ${gigabytes.toFixed(2)} GB/s; ${warmedUp}`,
    );
  }
}

function microsPerBatch(batch: Buffer): number {
  const now = wallMs(Date.now());
  const startedAt = process.cpuUsage();
  let [batches, micros] = [0, 0];
  while (micros < SECONDS * 1e6) {
    for (let at = 0; at < 100; at++) validateAppend(batch, SETTINGS, now);
    batches += 100;
    const { user, system } = process.cpuUsage(startedAt);
    micros = user + system;
  }
  return micros / batches;
}
