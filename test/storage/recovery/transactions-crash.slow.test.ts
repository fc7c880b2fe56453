/**
 * Crashes and power losses at random disk operations while transactions are written. Afterwards the
 * log must know which of its transactions are ongoing and which were aborted.
 */
import type { Platform } from '../../../src/platform/platform';
import * as batch from '../../../src/protocol/records/batch';
import { batchPositions } from '../../../src/protocol/records/batches';
import type { Log } from '../../../src/storage/log/log';
import type { LogManager } from '../../../src/storage/log-manager';
import type { RandomStream } from '../../simulation/engine/random-stream';
import type { CrashKind } from '../../simulation/engine/simulated-disk';
import { samplePositions, sampleSeeds } from '../../support/variants';
import { batchBy, batchOf, markerBy, TOPIC_ID, withDefaults } from '../support';
import { CrashingHost, openLogs, prepare } from './crashing-host';

const TOPIC = 'transactions';
/** New enough that no producer expires. */
const YOUNG = 4_000_000_000_000;
const PRODUCERS = [1, 2, 3];

type Kind = 'plain' | 'data' | 'commit' | 'abort';

/** One record. Its index in the list is its offset. */
interface Appended {
  readonly kind: Kind;
  readonly producerId: number;
}

interface Acknowledged {
  readonly appended: Appended[];
  /** The appends below this offset returned before the crash. */
  end: number;
  /** A flush up to this offset resolved before the crash. */
  flushedEnd: number;
}

const settingsOf = (flushMessages: number) => () =>
  withDefaults({
    segmentBytes: 600,
    indexIntervalBytes: 200,
    fileDeleteDelayMs: 0,
    segmentMs: Number.POSITIVE_INFINITY,
    retentionMs: -1,
    flushMessages,
  });

const bytesOf = ({ kind, producerId }: Appended): Buffer => {
  if (kind === 'plain') return batchOf(1, YOUNG);
  if (kind === 'data') return batchBy(producerId, 0, 0, 1, YOUNG, { isTransactional: true });
  return markerBy(producerId, 0, kind, 1, YOUNG);
};

const logOf = (logs: LogManager): Log => {
  const log = logs.get(TOPIC, 0);
  if (log === undefined) throw new Error('the log was flushed before the first crash');
  return log;
};

function append(
  log: Log,
  acknowledged: Acknowledged,
  one: Appended,
  hasCrashed: () => boolean,
): void {
  acknowledged.appended.push(one);
  expect(log.appendAsLeader(bytesOf(one), 1, 'coordinator').outcome).toBe('appended');
  if (!hasCrashed()) acknowledged.end = log.endOffset;
}

async function work(
  logs: LogManager,
  acknowledged: Acknowledged,
  rng: RandomStream,
  { clock }: Platform,
  hasCrashed: () => boolean,
  steps: number,
): Promise<void> {
  const log = logOf(logs);
  log.setListener({
    flushed: () => {
      if (!hasCrashed())
        acknowledged.flushedEnd = Math.max(acknowledged.flushedEnd, log.flushedEndOffset);
    },
  });
  const kinds: readonly Kind[] = ['plain', 'data', 'data', 'data', 'commit', 'abort', 'abort'];
  for (let step = 0; step < steps && !hasCrashed(); step++) {
    const choice = rng.below(22);
    if (choice < 14) {
      const one = { kind: rng.pick(kinds), producerId: rng.pick(PRODUCERS) };
      append(log, acknowledged, one, hasCrashed);
    } else if (choice < 16) await log.flush();
    else if (choice === 16) log.roll();
    else if (choice === 17) log.writeIndexes();
    else if (choice === 18) makeAnother(logs);
    else await clock.sleep(rng.below(120));
  }
}

/** Creating a log writes the recovery points of all logs. */
function makeAnother(logs: LogManager): void {
  let partition = 1;
  while (logs.get(TOPIC, partition) !== undefined) partition++;
  logs.create({ topic: TOPIC, partition }, TOPIC_ID);
}

/** Continues with the actual contents, which are the first part of what was appended. */
function check(log: Log, acknowledged: Acknowledged, lost: CrashKind | 'nothing'): void {
  const mustHave = lost === 'power-loss' ? acknowledged.flushedEnd : acknowledged.end;
  expect(log.endOffset).toBeGreaterThanOrEqual(mustHave);
  expect(log.endOffset).toBeLessThanOrEqual(acknowledged.appended.length);
  acknowledged.appended.length = log.endOffset;
  acknowledged.end = log.endOffset;
  acknowledged.flushedEnd = Math.min(acknowledged.flushedEnd, log.endOffset);
  expect(producersIn(log)).toEqual(acknowledged.appended.map((one) => producerOf(one)));
  log.setHighWatermark(log.endOffset);
  const { open, aborted } = outcome(acknowledged.appended);
  expect(log.lastStableOffset).toBe(Math.min(log.endOffset, ...open.values()));
  const found = log.abortedTransactions(0, log.endOffset);
  expect(found.map(({ lastStableOffset: _, ...rest }) => rest)).toEqual(aborted);
}

const producerOf = ({ kind, producerId }: Appended): number =>
  kind === 'plain' ? batch.NO_PRODUCER_ID : producerId;

function producersIn(log: Log): number[] {
  const found: number[] = [];
  for (let next = 0; next < log.endOffset; ) {
    const read = log.readBytes(next, { maxBytes: 4096, atLeastOneBatch: true });
    if (read === undefined || read.bytes.length === 0) break;
    for (const at of batchPositions(read.bytes)) found.push(batch.producerId(read.bytes, at));
    next = read.nextOffset;
  }
  return found;
}

function outcome(appended: readonly Appended[]) {
  const open = new Map<number, number>();
  const aborted: { producerId: number; firstOffset: number; lastOffset: number }[] = [];
  appended.forEach(({ kind, producerId }, lastOffset) => {
    const firstOffset = open.get(producerId);
    if (kind === 'data' && firstOffset === undefined) open.set(producerId, lastOffset);
    if (kind === 'data' || kind === 'plain' || firstOffset === undefined) return;
    open.delete(producerId);
    if (kind === 'abort') aborted.push({ producerId, firstOffset, lastOffset });
  });
  aborted.sort((a, b) => a.firstOffset - b.firstOffset);
  return { open, aborted };
}

/** A flushed log with one record. */
async function begin(host: CrashingHost, flushMessages: number): Promise<Acknowledged> {
  const acknowledged: Acknowledged = { appended: [], end: 0, flushedEnd: 0 };
  await prepare(host);
  await host.run(async (platform, hasCrashed) => {
    const logs = await openLogs(platform, settingsOf(flushMessages));
    const log = logs.create({ topic: TOPIC, partition: 0 }, TOPIC_ID);
    append(log, acknowledged, { kind: 'plain', producerId: 1 }, hasCrashed);
    await log.flush();
    acknowledged.flushedEnd = 1;
    await logs.close(1);
  });
  return acknowledged;
}

const KINDS = ['process-crash', 'power-loss'] as const;

test.each(KINDS)('a %s at any operation of the disk loses no transaction', async (kind) => {
  let total = 0;
  for (const at of samplePositions(4)) {
    if (total > 0 && at > total) break;
    const host = new CrashingHost(11);
    const acknowledged = await begin(host, Number.POSITIVE_INFINITY);
    const settings = settingsOf(Number.POSITIVE_INFINITY);
    await host.run(async (platform, hasCrashed) => {
      const { disk } = host.machine;
      const before = disk?.operations ?? 0;
      if (total > 0) disk?.crashAt(at, (doPart) => host.machine.crash(kind, doPart));
      const logs = await openLogs(platform, settings);
      await work(logs, acknowledged, host.rng, platform, hasCrashed, 24);
      if (!hasCrashed()) await logs.close(2);
      if (!hasCrashed() && total === 0) total = (disk?.operations ?? 0) - before;
    });
    await host.run(async (platform) => {
      const logs = await openLogs(platform, settings);
      check(logOf(logs), acknowledged, at < total ? kind : 'nothing');
      await logs.close(3);
    });
  }
  expect(total).toBeGreaterThan(50);
});

test('a log knows its ongoing and aborted transactions after many random crashes', async () => {
  for (const seed of sampleSeeds(20, 5)) {
    const host = new CrashingHost(seed);
    const settings = settingsOf(host.rng.chance(0.5) ? 1 : Number.POSITIVE_INFINITY);
    const acknowledged = await begin(host, settings().flushMessages);
    let lost: CrashKind | 'nothing' = 'nothing';
    for (let run = 0; run < 8; run++) {
      const kind = host.rng.pick(KINDS);
      const isClean = host.rng.chance(0.3);
      const previously = lost;
      let hasStopped = false;
      await host.run(async (platform, hasCrashed) => {
        const logs = await openLogs(platform, settings);
        check(logOf(logs), acknowledged, previously);
        if (!isClean) {
          const at = host.rng.below(120);
          host.machine.disk?.crashAt(at, (doPart) => host.machine.crash(kind, doPart));
        }
        await work(logs, acknowledged, host.rng, platform, hasCrashed, 40);
        if (hasCrashed()) return;
        await logs.close(run);
        hasStopped = !hasCrashed();
      });
      lost = hasStopped ? 'nothing' : kind;
    }
  }
});
