/**
 * Compacts the logs with `cleanup.policy=compact` (Kafka's LogCleaner): looks for logs that are
 * due, and runs a `Cleaning` for each of them, the dirtiest first.
 */
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { coalesceCalls } from '../../platform/disk/coalesce-calls';
import type { Offload, Timer } from '../../platform/platform';
import { crash, crashOnBug } from '../../platform/process/crash';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import type { Settings } from '../../settings/settings';
import type { StorageContext } from '../context';
import { CleaningAbortedError, StorageError } from '../errors';
import type { Log } from '../log/log';
import type { Cleaning } from './cleaning';
import { type SharedOffsetMap, SLOT_BYTES } from './offset-map';
import { type CleaningPlan, planCleaning } from './plan';
import { Throttler } from './throttler';

export interface CleanerOptions {
  readonly offload: Offload;
  /** For `log.cleaner.*`. Each cleaning uses the current values. */
  readonly settings: Pick<Settings, 'get'>;
}

interface CleanerTargets {
  readonly logs: () => Iterable<Log>;
  /** A copy must not get an old value of a key and then miss its tombstone. */
  readonly isMoving: (log: Log) => boolean;
  readonly writeCheckpoints: (log: Log) => Promise<void>;
}

const MIN_BACKOFF_MS = 10;
const LOGS_PER_TURN = 256;
/** More would block the event loop. */
const MAX_READ_BYTES = 1024 * 1024;
/** For one cleaning, as in Kafka. */
const MAX_MAP_BYTES = 2 ** 31 - 1;
/** If the worker thread dies in this many cleanings of a log in a row, the log is the cause. */
const MAX_LOST_WORKERS = 3;
const COORDINATOR_TOPICS = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC];
/** About 10,000 commits. */
const COORDINATOR_ROLL_BYTES = 1024 * 1024;

export class LogCleaner {
  readonly #context: StorageContext;
  readonly #options: CleanerOptions;
  readonly #targets: CleanerTargets;
  readonly #throttler: Throttler;
  readonly #uncleanable = new WeakSet<Log>();
  readonly #forced = new WeakSet<Log>();
  readonly #lostWorkers = new WeakMap<Log, number>();
  /**
   * The memory of each thread's map. The garbage collector frees shared memory late, so cleanings
   * reuse it while it exists.
   */
  readonly #memories: WeakRef<SharedArrayBuffer>[] = [];
  #timer: Timer | undefined;
  /** Undefined until `start` is called. */
  #backoffMs: number | undefined;
  /** How many have succeeded. */
  #cleanings = 0;
  #isStopped = false;

  constructor(context: StorageContext, options: CleanerOptions, targets: CleanerTargets) {
    this.#context = context;
    this.#options = options;
    this.#targets = targets;
    this.#throttler = new Throttler(context.clock, () =>
      options.settings.get('log.cleaner.io.max.bytes.per.second'),
    );
  }

  /** Call it again when the settings may have changed. */
  start(): void {
    const backoffMs = this.#options.settings.get('log.cleaner.backoff.ms');
    if (backoffMs === this.#backoffMs) return;
    this.#backoffMs = backoffMs;
    this.#schedule(backoffMs);
  }

  /**
   * Waits for the cleanings that are running, then compacts all logs that are due. The `forced`
   * logs are due however few of their records are dirty.
   */
  cleanNow(forced: readonly Log[] = []): Promise<void> {
    for (const log of forced) this.#forced.add(log);
    return this.#cleanInTurn();
  }

  readonly #cleanInTurn = coalesceCalls(() => this.#cleanDueLogs(), false);

  /** Aborts the cleanings. Resolves when they have removed their temporary files. */
  stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#throttler.wakeUp();
    return this.cleanNow();
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#context;
    this.#timer?.cancel();
    if (this.#isStopped || delayMs === Number.POSITIVE_INFINITY) return;
    this.#timer = clock.setTimer(Math.max(delayMs, MIN_BACKOFF_MS), () => {
      const before = this.#cleanings;
      this.cleanNow().then(
        // Other logs may have become due during a cleaning.
        () => this.#schedule(this.#cleanings > before ? 0 : (this.#backoffMs as number)),
        (error: unknown) => crash(clock, error),
      );
    });
  }

  async #cleanDueLogs(): Promise<void> {
    if (this.#isStopped || this.#backoffMs === undefined) return;
    const due = await this.#findDueLogs();
    const threads = Math.min(this.#options.settings.get('log.cleaner.threads'), due.length);
    const work = async (thread: number): Promise<void> => {
      for (let plan = due.pop(); plan !== undefined; plan = due.pop()) {
        await this.#clean(plan, thread);
      }
    };
    await Promise.all(Array.from({ length: threads }, (_, thread) => work(thread)));
  }

  /** The dirtiest log comes last. */
  async #findDueLogs(): Promise<CleaningPlan[]> {
    const { clock } = this.#context;
    const due: CleaningPlan[] = [];
    for (const [at, log] of [...this.#targets.logs()].entries()) {
      if (at > 0 && at % LOGS_PER_TURN === 0) await nextTurn(clock);
      if (!this.#isCleanable(log)) continue;
      try {
        // Retention skips a log during a cleaning, so it might never get to a busy one.
        log.deleteOldSegments(clock.wallMs());
        if (shouldRollEarly(log)) log.roll();
        const plan = this.#plan(log, this.#forced.has(log));
        if (plan === undefined) this.#forced.delete(log);
        else due.push(plan);
      } catch (error) {
        this.#failed(log, error);
      }
    }
    return due.sort((one, other) => one.dirtyRatio - other.dirtyRatio);
  }

  /** Cleans several times if the keys do not fit into the map. */
  async #clean({ log, endOffset }: CleaningPlan, thread: number): Promise<void> {
    const isForced = this.#forced.delete(log);
    try {
      while (this.#isCleanable(log)) {
        const plan = this.#plan(log, isForced);
        if (plan === undefined) break;
        await this.#newCleaning(plan, thread).run();
        this.#cleanings++;
        this.#lostWorkers.delete(log);
        if ((log.segments.firstDirtyOffset ?? 0) >= Math.min(endOffset, plan.endOffset)) break;
      }
    } catch (error) {
      this.#failed(log, error);
    }
  }

  #plan(log: Log, isForced: boolean): CleaningPlan | undefined {
    const context = this.#context;
    return planCleaning(log, context.clock.wallMs(), context.brokerTimeIn(log), isForced);
  }

  #newCleaning(plan: CleaningPlan, thread: number): Cleaning {
    const { settings, offload } = this.#options;
    const threads = settings.get('log.cleaner.threads');
    // Half of the buffer is for reading and half for writing.
    const readBytes = Math.floor(settings.get('log.cleaner.io.buffer.size') / threads / 2);
    const limitBytes = this.#context.disk.memory?.maxOffsetMapBytes ?? Number.POSITIVE_INFINITY;
    const mapBytes = Math.min(settings.get('log.cleaner.dedupe.buffer.size'), limitBytes) / threads;
    const tools = {
      context: this.#context,
      offload,
      throttler: this.#throttler,
      map: this.#newMap(plan, thread, Math.min(mapBytes, MAX_MAP_BYTES)),
      readBytes: Math.min(readBytes, MAX_READ_BYTES),
      writeCheckpoints: this.#targets.writeCheckpoints,
      isStopped: () => this.#isStopped || this.#targets.isMoving(plan.log),
    };
    // Most test brokers never compact a log.
    const loaded: typeof import('./cleaning') = require('./cleaning');
    return new loaded.Cleaning(tools, plan);
  }

  /** A log cannot have more keys than offsets, so a small log gets a small map. */
  #newMap(plan: CleaningPlan, thread: number, maxBytes: number): SharedOffsetMap {
    const loadFactor = this.#options.settings.get('log.cleaner.io.buffer.load.factor');
    const maxSlots = Math.floor(maxBytes / SLOT_BYTES);
    const maxKeys = Math.min(Math.floor(maxSlots * loadFactor), maxSlots - 1);
    if (!(maxKeys >= 1)) {
      throw new OperatorError(
        'The log cleaner has no room for a single key. Increase log.cleaner.dedupe.buffer.size ' +
          'or log.cleaner.io.buffer.load.factor.',
      );
    }
    const capacity = Math.min(maxKeys, Math.max(plan.endOffset - plan.firstDirtyOffset, 1));
    const slots = Math.min(maxSlots, 2 ** Math.ceil(Math.log2(capacity * 1.5)));
    let memory = this.#memories[thread]?.deref();
    if (memory === undefined || memory.byteLength < slots * SLOT_BYTES) {
      memory = new SharedArrayBuffer(slots * SLOT_BYTES);
      this.#memories[thread] = new WeakRef(memory);
    }
    return { memory, slots, capacity };
  }

  #isCleanable(log: Log): boolean {
    if (!log.settings.isCompacting || this.#isStopped || this.#targets.isMoving(log)) return false;
    return !log.isClosed && log.failure === undefined && !this.#uncleanable.has(log);
  }

  #mayTryNewWorker(log: Log, error: unknown): boolean {
    if (!(error instanceof WorkerLostError)) return false;
    const count = (this.#lostWorkers.get(log) ?? 0) + 1;
    this.#lostWorkers.set(log, count);
    return count < MAX_LOST_WORKERS;
  }

  #failed(log: Log, cause: unknown): void {
    crashOnBug(this.#context.clock, cause);
    if (cause instanceof CleaningAbortedError || log.isClosed) return;
    const { path, dir } = log;
    const error = dir.toStorageError(`compacting ${path}`, cause);
    // A directory that went offline has logged why.
    if (dir.isOffline) return;
    if (error instanceof StorageError || this.#mayTryNewWorker(log, error)) {
      this.#context.log.recurring('warn', 'compaction is delayed', { path, error });
      return;
    }
    this.#uncleanable.add(log);
    this.#context.log.error('log cannot be compacted and will grow until the next startup', {
      path,
      error,
      advice: 'if it is corrupt and other replicas are in sync, stop the broker and remove it',
    });
  }
}

/**
 * A coordinator reads its whole log when it loads, and the active segment is never compacted. So
 * that segment must not get much larger than the rest. Kafka lets it grow to 100 MiB.
 */
function shouldRollEarly({ topic, segments }: Log): boolean {
  const { size } = segments.active;
  if (size < COORDINATOR_ROLL_BYTES || !COORDINATOR_TOPICS.includes(topic)) return false;
  return size > segments.sizeInBytes / 2;
}
