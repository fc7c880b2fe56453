/**
 * Crashes of the process and power losses at every disk operation. Afterwards a log must have every
 * record that it acknowledged, and no others.
 */
import type { Platform } from '../../../src/platform/platform';
import type { Log } from '../../../src/storage/log/log';
import type { LogManager } from '../../../src/storage/log-manager';
import type { RandomStream } from '../../simulation/engine/random-stream';
import type { CrashKind } from '../../simulation/engine/simulated-disk';
import { samplePositions, sampleSeeds } from '../../support/variants';
import { batchBy, TOPIC_ID, withDefaults } from '../support';
import { CrashingHost, openLogs, prepare } from './crashing-host';

/** Small segments, so that a short run creates and deletes several. */
const SETTINGS = {
  segmentBytes: 1000,
  indexIntervalBytes: 200,
  fileDeleteDelayMs: 0,
  segmentMs: Number.POSITIVE_INFINITY,
  retentionMs: -1,
};
const TOPICS = { synced: 1, relaxed: Number.POSITIVE_INFINITY } as const;
/** New enough that the producer does not expire. */
const YOUNG = 4_000_000_000_000;
type Topic = keyof typeof TOPICS;

/** What the clients of a log know about it. */
interface Acknowledged {
  /** The sequence of each record. The index is its offset. */
  readonly appended: number[];
  /** The appends below this offset returned before the crash. */
  end: number;
  /** A flush up to this offset resolved before the crash. */
  flushedEnd: number;
  startOffset: number;
  isCreated: boolean;
  /** The run in which the log was created, or an older log with its name was moved to stray. */
  createdInRun: number;
}

const nothing = (run = 0): Acknowledged => ({
  appended: [],
  end: 0,
  flushedEnd: 0,
  startOffset: 0,
  isCreated: false,
  createdInRun: run,
});

/** Remembers what was acknowledged. */
type CheckedHost = CrashingHost & { readonly acknowledged: Record<Topic, Acknowledged> };

const newHost = (seed: number): CheckedHost =>
  Object.assign(new CrashingHost(seed), {
    acknowledged: { synced: nothing(), relaxed: nothing() },
  });

const settingsOf = (topic: string) =>
  withDefaults({ ...SETTINGS, flushMessages: TOPICS[topic as Topic] });

/** Compares each log with what was acknowledged, and continues with its actual contents. */
function check(logs: LogManager, host: CheckedHost, lost: CrashKind | 'nothing'): void {
  for (const topic of Object.keys(TOPICS) as Topic[]) {
    const acknowledged = host.acknowledged[topic];
    const log = logs.get(topic, 0);
    const mustHave = lost === 'power-loss' ? acknowledged.flushedEnd : acknowledged.end;
    if (log === undefined) {
      expect(mustHave).toBe(0);
      expect(acknowledged.isCreated && lost !== 'power-loss').toBe(false);
      host.acknowledged[topic] = nothing(host.runs);
      continue;
    }
    const isUnnamed = log.topicId === undefined;
    const isEmpty = log.startOffset === log.endOffset || log.endOffset <= acknowledged.startOffset;
    // The power loss may have brought back a stray log with the same name instead of this one.
    const isNew = acknowledged.createdInRun === host.runs - 1;
    const isUnsure = isUnnamed || isEmpty || isNew;
    if (lost === 'power-loss' && mustHave <= acknowledged.startOffset && isUnsure) {
      // Nothing was acknowledged, so start with a new log.
      logs.moveToStray(log);
      host.acknowledged[topic] = nothing(host.runs);
      continue;
    }
    expect(log.topicId).toBe(TOPIC_ID);
    expect(log.endOffset).toBeGreaterThanOrEqual(mustHave);
    expect(log.endOffset).toBeLessThanOrEqual(acknowledged.appended.length);
    expect(log.startOffset).toBeLessThanOrEqual(log.endOffset);
    // A power loss can bring back deleted segments. Their records do not matter.
    const from = Math.min(Math.max(acknowledged.startOffset, log.startOffset), log.endOffset);
    const sequences = sequencesOf(log).filter((sequence) => sequence >= from);
    expect(sequences).toEqual(acknowledged.appended.slice(from, log.endOffset));
    acknowledged.appended.length = log.endOffset;
    acknowledged.end = log.endOffset;
    acknowledged.flushedEnd = Math.min(acknowledged.flushedEnd, log.endOffset);
    acknowledged.startOffset = Math.max(acknowledged.startOffset, log.startOffset);
    acknowledged.isCreated = true;
    checkDuplicate(log, acknowledged);
  }
}

/** The log must recognize the last batch if the producer sends it again. */
function checkDuplicate(log: Log, acknowledged: Acknowledged): void {
  const last = acknowledged.appended[log.endOffset - 1];
  if (last === undefined || log.startOffset >= log.endOffset) return;
  const again = log.appendAsLeader(batchBy(7, 0, last, 1, YOUNG), 1, 'client');
  expect(again).toMatchObject({ outcome: 'duplicate', baseOffset: log.endOffset - 1 });
}

function sequencesOf(log: Log): number[] {
  const sequences: number[] = [];
  for (let next = log.startOffset; next < log.endOffset; ) {
    const read = log.readBytes(next, { maxBytes: 1, atLeastOneBatch: true });
    if (read === undefined || read.bytes.length === 0) break;
    sequences.push(read.bytes.readInt32BE(53));
    next = read.nextOffset;
  }
  return sequences;
}

/** Random operations. The process may have crashed after each await. */
async function work(
  logs: LogManager,
  host: CheckedHost,
  platform: Platform,
  hasCrashed: () => boolean,
  steps: number,
): Promise<void> {
  for (let step = 0; step < steps && !hasCrashed(); step++) {
    const topic = host.rng.pick(Object.keys(TOPICS) as Topic[]);
    const acknowledged = host.acknowledged[topic];
    const log = logs.get(topic, 0) ?? create(logs, topic, acknowledged, hasCrashed, host.runs);
    const choice = host.rng.below(20);
    if (choice < 13) append(log, acknowledged, hasCrashed, 1 + host.rng.below(3));
    else if (choice < 15) await flush(log, acknowledged, hasCrashed);
    else if (choice === 15) log.roll();
    else if (choice === 16) advance(log, acknowledged, platform, host.rng);
    else await platform.clock.sleep(host.rng.below(120));
  }
}

function create(
  logs: LogManager,
  topic: Topic,
  acknowledged: Acknowledged,
  hasCrashed: () => boolean,
  run: number,
): Log {
  const log = logs.create({ topic, partition: 0 }, TOPIC_ID);
  if (!hasCrashed()) acknowledged.isCreated = true;
  acknowledged.createdInRun = run;
  const { flushMessages } = log.settings;
  log.setListener({
    flushed: () => {
      if (!hasCrashed() && flushMessages === 1) acknowledged.flushedEnd = log.flushedEndOffset;
    },
  });
  return log;
}

function append(
  log: Log,
  acknowledged: Acknowledged,
  hasCrashed: () => boolean,
  count: number,
): void {
  for (let index = 0; index < count; index++) {
    const sequence = (acknowledged.appended[acknowledged.appended.length - 1] ?? -1) + 1;
    acknowledged.appended.push(sequence);
    const result = log.appendAsLeader(batchBy(7, 0, sequence, 1, YOUNG), 1, 'client');
    if (hasCrashed()) return;
    const lastOffset = acknowledged.appended.length - 1;
    // `expect` is slow, and there are many appends.
    if (result.outcome !== 'appended' || result.lastOffset !== lastOffset) {
      expect(result).toMatchObject({ outcome: 'appended', lastOffset });
    }
    acknowledged.end = log.endOffset;
  }
}

async function flush(
  log: Log,
  acknowledged: Acknowledged,
  hasCrashed: () => boolean,
): Promise<void> {
  const { endOffset } = log;
  await log.flush();
  if (!hasCrashed()) acknowledged.flushedEnd = Math.max(acknowledged.flushedEnd, endOffset);
}

/** DeleteRecords up to a random offset, then retention. The last record is always kept. */
function advance(
  log: Log,
  acknowledged: Acknowledged,
  platform: Platform,
  rng: RandomStream,
): void {
  log.setHighWatermark(log.endOffset);
  if (log.endOffset === 0) return;
  acknowledged.startOffset = Math.max(acknowledged.startOffset, rng.below(log.endOffset));
  log.increaseStartOffset(Math.min(acknowledged.startOffset, log.endOffset));
  log.deleteOldSegments(platform.clock.wallMs());
}

const KINDS = ['process-crash', 'power-loss'] as const;

test.each(KINDS)('a %s at any disk operation loses no acknowledged record', async (kind) => {
  const SEED = 4;
  let total = 0;
  for (const at of samplePositions(4)) {
    if (total > 0 && at > total) break;
    const host = newHost(SEED);
    await prepare(host);
    await host.run(async (platform, hasCrashed) => {
      const disk = host.machine.disk;
      const before = disk?.operations ?? 0;
      if (total > 0) disk?.crashAt(at, (doPart) => host.machine.crash(kind, doPart));
      const logs = await openLogs(platform, settingsOf);
      await work(logs, host, platform, hasCrashed, 28);
      if (!hasCrashed()) await logs.close(3);
      if (!hasCrashed() && total === 0) total = (disk?.operations ?? 0) - before;
    });
    await host.run(async (platform) => {
      const logs = await openLogs(platform, settingsOf);
      check(logs, host, at < total ? kind : 'nothing');
      await logs.close(4);
    });
  }
  expect(total).toBeGreaterThan(50);
});

test('a log has exactly the acknowledged records after many random crashes', async () => {
  for (const seed of sampleSeeds(25, 5)) {
    const host = newHost(seed);
    await prepare(host);
    let lost: CrashKind | 'nothing' = 'nothing';
    for (let run = 0; run < 8; run++) {
      const kind = host.rng.pick(KINDS);
      const isClean = host.rng.chance(0.3);
      const previously = lost;
      let hasStopped = false;
      await host.run(async (platform, hasCrashed) => {
        const logs = await openLogs(platform, settingsOf);
        check(logs, host, previously);
        if (!isClean) {
          const at = host.rng.below(120);
          host.machine.disk?.crashAt(at, (doPart) => host.machine.crash(kind, doPart));
        }
        await work(logs, host, platform, hasCrashed, 30);
        if (hasCrashed()) return;
        await logs.close(run);
        hasStopped = !hasCrashed();
      });
      lost = hasStopped ? 'nothing' : kind;
    }
  }
});
