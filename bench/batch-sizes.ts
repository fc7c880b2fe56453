/** `npm run bench -- --batch-sizes` shows whether ottla's throughput drops at some batch size. */
import type { CompressionType } from '../src/protocol/records/batch';
import { CODECS, createEventBatch, type EventBatch, missingCodec } from './events';
import { LoadProcess } from './load';
import { median } from './median';
import type { BatchSizesCommand } from './options';
import { produceEvents } from './producer-rows';
import { printLine } from './report';
import { OTTLA, type Target } from './targets';
import { withTls } from './tls';

/** Most sizes lie on either side of a power of two, because limits in the broker tend to be one. */
const UNCOMPRESSED_MEGABYTES = [0.9, 1.1, 1.9, 2.2, 4.3, 7.9, 8.6, 16];
const MEGABYTES_BEFORE_COMPRESSION = [0.032, 0.1, 0.3, 0.9, 1.2, 2.2, 4.3];
const MIN_STEP_RATIO = 0.75;

interface Point {
  readonly megabytes: number;
  readonly events: EventBatch;
  /** The MB/s of each repetition. */
  readonly rates: number[];
}

export async function measureBatchSizes({ select, repetitions }: BatchSizesCommand): Promise<void> {
  const codecs = ['none', ...CODECS] as const;
  const selected = select(codecs);
  // This is the broker of the other produce rows, which deletes the files of a topic at once.
  const target = await (await withTls(OTTLA).prepare())();
  const load = new LoadProcess();
  try {
    for (const codec of codecs.filter((name) => selected.has(name))) {
      printLine(`batch sizes with compression ${codec}`);
      const reason = await missingCodec(codec);
      if (reason === undefined) printSeries(await measureSeries(target, load, codec, repetitions));
      else printLine(`  skipped: ${reason}`);
    }
  } finally {
    load.stop();
    await target.stop();
  }
}

async function measureSeries(
  target: Target,
  load: LoadProcess,
  codec: CompressionType,
  repetitions: number,
): Promise<Point[]> {
  const sizes = codec === 'none' ? UNCOMPRESSED_MEGABYTES : MEGABYTES_BEFORE_COMPRESSION;
  const points: Point[] = [];
  for (const megabytes of sizes) {
    const events = await createEventBatch(target, codec, megabytes * 1e6);
    points.push({ megabytes, events, rates: [] });
  }
  // Each round measures every size, because the speed of a machine drifts. Round 0 is the warm-up.
  for (let round = 0; round <= repetitions; round++) {
    for (const { events, rates } of points) {
      const [throughput] = await produceEvents(target, load, events);
      if (round > 0) rates.push(throughput?.value ?? Number.NaN);
    }
  }
  return points;
}

function printSeries(points: readonly Point[]): void {
  let worstRatio = Number.POSITIVE_INFINITY;
  for (const [index, { megabytes, rates }] of points.entries()) {
    const range = `${Math.min(...rates).toFixed(0)} to ${Math.max(...rates).toFixed(0)}`;
    let line = `  ${`${megabytes} MB`.padEnd(12)} ${median(rates).toFixed(0)} MB/s (${range})`;
    const previous = points[index - 1];
    if (previous !== undefined) {
      const ratio = median(rates) / median(previous.rates);
      worstRatio = Math.min(worstRatio, ratio);
      line += `, ${ratio.toFixed(2)} times the previous rate`;
    }
    printLine(line);
  }
  const result = worstRatio >= MIN_STEP_RATIO ? 'met' : 'missed';
  printLine(`  worst step   ${worstRatio.toFixed(2)} (at least ${MIN_STEP_RATIO}: ${result})`);
}
