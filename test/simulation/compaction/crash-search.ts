/**
 * Runs one history of a compacted log again and again, and ends the process at each of its disk
 * operations in turn: while it rolls, deletes, compacts, swaps and writes checkpoints. The
 * operation can be torn, and the machine can lose power. The next start crashes, too.
 */
import type { Platform } from '../../../src/platform/platform';
import type { Log } from '../../../src/storage/log/log';
import type { LogManager } from '../../../src/storage/log-manager';
import { COMPACTED, cleanerSettings, temporaryFiles } from '../../storage/cleaner/support';
import { CrashingHost, openLogs, prepare } from '../../storage/recovery/crashing-host';
import { TOPIC_ID } from '../../storage/support';
import { RandomStream } from '../engine/random-stream';
import type { CrashKind } from '../engine/simulated-disk';
import { Violation } from '../world/history';
import { Ledger } from './ledger';

const CRASHES: readonly CrashKind[] = ['process-crash', 'power-loss'];
const SETTINGS = { ...COMPACTED, segmentBytes: 700, indexIntervalBytes: 100, deleteRetentionMs: 0 };
/** The second map has room for only some of the keys. */
const CLEANERS = [cleanerSettings(), cleanerSettings({ 'log.cleaner.dedupe.buffer.size': 24 * 6 })];
/** A marker is removed in the third cleaning. */
const ROUNDS = 3;

/**
 * Returns the number of crashes, or throws a Violation. With a `stride` above 1 it leaves out
 * operations.
 */
export async function searchCrashes(seed: number, stride = 1): Promise<number> {
  let crashes = 0;
  for (let operation = 0; ; operation += stride) {
    for (const kind of CRASHES) {
      try {
        if (!(await new Trial(seed, `${operation} ${kind}`).run(operation, kind))) return crashes;
      } catch (cause) {
        const where = `seed ${seed}, ${kind} at disk operation ${operation}`;
        throw new Violation(`${where}: ${(cause as Error).message}`, { cause });
      }
      crashes++;
    }
  }
}

class Trial {
  readonly #seed: number;
  readonly #host: CrashingHost;
  readonly #ledger = new Ledger();
  /** All trials have the same history, but each must lose other data. */
  readonly #crashRng: RandomStream;
  #log: Log | undefined;
  /** The log must reach this offset after the next start. */
  #safeEndOffset = 0;
  /** The same after a power loss. */
  #flushedEndOffset = 0;
  #deletedUntil = 0;

  constructor(seed: number, name: string) {
    this.#crashRng = new RandomStream(seed, name);
    this.#seed = seed;
    this.#host = new CrashingHost(seed);
  }

  /** Returns false if the history ended before the operation. */
  async run(operation: number, kind: CrashKind): Promise<boolean> {
    await prepare(this.#host);
    if (!(await this.#crashDuring(operation, kind, (p) => this.#history(p)))) return false;
    const rng = this.#crashRng;
    const early = rng.below(rng.pick([8, 40]));
    await this.#crashDuring(early, rng.pick(CRASHES), (platform) => this.#open(platform));
    let isChecked = false;
    await this.#host.run(async (platform) => {
      await this.#check(platform);
      isChecked = true;
    });
    if (!isChecked) throw new Violation('the start or the next cleaning hangs');
    return true;
  }

  async #crashDuring(
    operation: number,
    kind: CrashKind,
    work: (platform: Platform) => Promise<unknown>,
  ): Promise<boolean> {
    const { machine } = this.#host;
    let hasCrashed = false;
    await this.#host.run(async (platform) => {
      this.#log = undefined;
      machine.disk?.crashAt(operation, (doPart) => {
        hasCrashed = true;
        this.#flushedEndOffset = this.#log?.flushedEndOffset ?? this.#flushedEndOffset;
        this.#safeEndOffset = this.#log?.endOffset ?? this.#safeEndOffset;
        if (kind === 'power-loss') this.#safeEndOffset = this.#flushedEndOffset;
        machine.crash(kind, doPart, this.#crashRng);
      });
      await work(platform);
    });
    return hasCrashed;
  }

  async #history(platform: Platform): Promise<void> {
    const { rng } = this.#host;
    const logs = await this.#open(platform);
    const log = logs.create({ topic: 'table', partition: 0 }, TOPIC_ID);
    this.#log = log;
    for (let round = 1; round <= ROUNDS; round++) {
      for (let batch = 0; batch < 8; batch++) this.#appendAnything(log, platform);
      this.#endTransactions(log, platform);
      log.roll();
      if (round === ROUNDS) {
        this.#deletedUntil = log.segments.at(1).baseOffset + rng.below(2);
        log.increaseStartOffset(this.#deletedUntil);
      }
      const compacting = logs.compactNow();
      await platform.clock.sleep(rng.below(150));
      if (rng.chance(0.5)) this.#appendAnything(log, platform);
      await compacting;
    }
    await logs.close(1);
  }

  #appendAnything(log: Log, { clock }: Platform): void {
    const { rng } = this.#host;
    const producerId = rng.pick([undefined, 1, 2]);
    const words = Array.from({ length: rng.between(1, 2) }, (_, index) => {
      const key = rng.pick([...'aabbcdefgh']);
      return rng.chance(0.3) ? key : `${key}=${log.endOffset + index}`;
    });
    const isEnd = producerId !== undefined && rng.chance(0.3);
    const text = isEnd ? rng.pick(['commit', 'abort']) : words.join(' ');
    this.#ledger.append(log, text, clock.wallMs(), producerId);
    if (rng.chance(0.2)) log.roll();
  }

  #endTransactions(log: Log, { clock }: Platform): void {
    for (const { producerId, currentTxnFirstOffset } of log.activeProducers()) {
      if (currentTxnFirstOffset < 0) continue;
      const outcome = this.#host.rng.pick(['commit', 'abort']);
      this.#ledger.append(log, outcome, clock.wallMs(), producerId);
    }
  }

  async #check(platform: Platform): Promise<void> {
    const logs = await this.#open(platform);
    const log = logs.get('table', 0);
    // The start flushes in the background, with temporary files of its own.
    await platform.clock.sleep(1000);
    const [left] = temporaryFiles(platform.disk);
    if (left !== undefined) throw new Violation(`${left} remains after the start`);
    if ((log?.endOffset ?? 0) < this.#safeEndOffset) {
      throw new Violation(`the records from ${log?.endOffset} to ${this.#safeEndOffset} are lost`);
    }
    if (log === undefined) return;
    // A log that was never flushed can lose its first segment, too.
    if (log.startOffset > this.#deletedUntil && this.#safeEndOffset > 0) {
      throw new Violation(`the records below ${log.startOffset} are lost`);
    }
    if (log.startOffset > this.#deletedUntil) return;
    // Some corruption shows only when the tombstones expire, in the second cleaning. That takes
    // long, and neighbouring operations leave similar files, so a sample is enough.
    const cleanings = this.#crashRng.chance(0.25) ? 2 : 0;
    for (let cleaning = 0; cleaning < cleanings; cleaning++) {
      this.#ledger.check(log);
      this.#endTransactions(log, platform);
      this.#ledger.append(log, `z=${log.endOffset}`, platform.clock.wallMs());
      log.roll();
      await logs.compactNow();
      if (log.segments.firstDirtyOffset !== log.endOffset) throw new Violation('a cleaning failed');
    }
    this.#ledger.check(log);
  }

  async #open(platform: Platform): Promise<LogManager> {
    const logs = await openLogs(platform, () => SETTINGS, CLEANERS[this.#seed % CLEANERS.length]);
    logs.startRetention();
    return logs;
  }
}
