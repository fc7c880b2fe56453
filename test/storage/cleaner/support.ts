/** A broker's logs with a log cleaner, and functions that write and read records with keys. */
import type { Disk } from '../../../src/platform/platform';
import { type BatchHeader, readBatchHeader } from '../../../src/protocol/records/batch';
import { batchPositions } from '../../../src/protocol/records/batches';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';
import { type BatchRecord, readAllRecords } from '../../../src/protocol/records/record';
import type { Settings } from '../../../src/settings/settings';
import type { Log } from '../../../src/storage/log/log';
import type { LogManager } from '../../../src/storage/log-manager';
import type { LogSettings } from '../../../src/storage/settings';
import { testSettings } from '../../support/settings';
import { type TestMachine, TestWorld } from '../../support/world';
import { openLogs } from '../recovery/crashing-host';
import { DIR, DIRECTORY_ID, format, markerBy, TOPIC_ID, withDefaults } from '../support';

export const COMPACTED = withDefaults({
  isCompacting: true,
  isDeleting: false,
  minCleanableDirtyRatio: 0,
  deleteRetentionMs: 10_000,
  fileDeleteDelayMs: 0,
});

/** The cleaner runs only if the test asks for it, unless the test sets a backoff. */
export const cleanerSettings = (properties: Record<string, string | number> = {}): Settings =>
  testSettings({ 'log.cleaner.backoff.ms': 1e9, ...properties });

export class CleanerFixture {
  readonly world = new TestWorld();
  readonly machine: TestMachine = this.world.machine('host');
  readonly disk: Disk = this.machine.disk;
  logs!: LogManager;
  log!: Log;

  private constructor(
    readonly logSettings: LogSettings,
    readonly settings: Settings,
    readonly topic: string,
  ) {}

  static async start(
    logSettings: Partial<LogSettings> = {},
    settings = cleanerSettings(),
    topic = 'table',
  ): Promise<CleanerFixture> {
    const fixture = new CleanerFixture({ ...COMPACTED, ...logSettings }, settings, topic);
    await format(fixture.disk, DIR, DIRECTORY_ID);
    await fixture.open();
    return fixture;
  }

  async open(): Promise<void> {
    const { machine, logSettings, settings, topic } = this;
    this.logs = await this.world.outcome(openLogs(machine, () => logSettings, settings));
    this.log = this.logs.get(topic, 0) ?? this.logs.create({ topic, partition: 0 }, TOPIC_ID);
    this.log.setHighWatermark(this.log.endOffset);
    this.logs.startRetention();
  }

  stop(isClean: boolean): Promise<void> {
    return this.world.outcome(isClean ? this.logs.close(1) : this.logs.closeWithoutFlush());
  }

  /** Appends one batch. See `keyedBatch`. */
  write(text: string, options?: BatchOptions): void {
    appendCommitted(this.log, keyedBatch(text, this.machine.clock.wallMs(), options));
  }

  /** Each text becomes a closed segment with one batch. */
  writeSegments(...texts: string[]): void {
    for (const text of texts) {
      this.write(text);
      this.log.roll();
    }
  }

  end(producerId: number, outcome: 'commit' | 'abort', epoch = 0): void {
    appendCommitted(this.log, markerBy(producerId, epoch, outcome, 0, this.machine.clock.wallMs()));
  }

  /** Returns what the log contains afterwards. */
  async compact(): Promise<string> {
    await this.world.outcome(this.logs.compactNow());
    return this.contents;
  }

  /** For example `3:a=1 4:b 5:marker 6:empty`. */
  get contents(): string {
    const texts = batchesOf(this.log).flatMap(({ baseOffset, isControl, records }) => {
      if (records.length === 0) return `${baseOffset}:empty`;
      return records.map((record) => `${record.offset}:${isControl ? 'marker' : textOf(record)}`);
    });
    return texts.join(' ');
  }
}

/** Stands for a key without bytes, because `=1` has no key at all. */
export const EMPTY_KEY = '_';

/** `a=1 b c=` is a record with key a and value 1, a tombstone for b, and an empty value for c. */
export function keyedBatch(text: string, timestamp: number, options?: BatchOptions): Buffer {
  const records = text.split(' ').map((word) => {
    const [key, value = null] = word.split('=');
    return { timestamp, key: key === EMPTY_KEY ? '' : key || null, value };
  });
  return buildBatch(records, options);
}

export function textOf({ key, value }: BatchRecord): string {
  const keyText = key?.length === 0 ? EMPTY_KEY : `${key}`;
  return value === null ? keyText : `${keyText}=${value}`;
}

export function appendCommitted(log: Log, bytes: Buffer): void {
  const result = log.appendAsLeader(bytes, 0, 'coordinator');
  if (result.outcome === 'rejected') throw new Error(result.message);
  log.setHighWatermark(log.endOffset);
}

export interface ReadBatch extends BatchHeader {
  readonly records: readonly BatchRecord[];
}

/** Reads like a consumer, which continues after the last batch that it got. */
export function batchesOf(log: Log, from = log.startOffset, maxBytes = 500): ReadBatch[] {
  const batches: ReadBatch[] = [];
  for (let next = from; ; ) {
    const bytes = log.readBytes(next, { maxBytes, atLeastOneBatch: true })?.bytes;
    if (bytes === undefined || bytes.length === 0) return batches;
    for (const at of batchPositions(bytes)) {
      const header = readBatchHeader(bytes, at);
      const records = readAllRecords(bytes, at).filter(({ offset }) => offset >= from);
      batches.push({ ...header, records });
      next = header.lastOffset + 1;
    }
  }
}

export function temporaryFiles(disk: Disk, dir = DIR): string[] {
  return disk.list(dir).flatMap(({ name, isDir }) => {
    if (isDir) return temporaryFiles(disk, `${dir}/${name}`);
    return /\.(cleaned|swap|deleted|tmp|new)$/.test(name) ? [name] : [];
  });
}
