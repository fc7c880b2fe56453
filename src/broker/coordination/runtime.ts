/**
 * The coordinators of one internal topic: one state machine for each partition that this node
 * leads. A machine runs from the election of this node until another broker becomes the leader.
 *
 * In the types, `Coordinator` decides on requests, and `Table` defines the records of the topic.
 * `Soft` is a change of the state that is not in the log. `Env` is what a machine reads from the
 * rest of the node, such as the time.
 */
import type { LeaderEpoch } from '../../base/ids';
import { isPromise } from '../../base/when-ready';
import type { MetadataDelta } from '../../metadata/image/delta';
import type { MetadataImage } from '../../metadata/image/image';
import type { Clock, Logger } from '../../platform/platform';
import { ApiError, type ErrorCode, Errors, MalformedFrameError } from '../../protocol/errors';
import {
  CodecUnavailableError,
  CorruptRecordError,
  isCodecOutOfDescriptors,
} from '../../protocol/records/corrupt-record-error';
import type { Partition } from '../../replication/partition/partition';
import { Change } from '../../replication/purgatory';
import type { ReplicaManager } from '../../replication/replica-manager';
import type { CoordinatorRequest, Coordinators, CoordinatorTopic } from '../../server/coordinators';
import type {
  Decider,
  Leadership,
  Marker,
  Now,
  Rejection,
  RequestResult,
  StateMachine,
} from '../../state-machine/machine';
import {
  type RecordCodec,
  type RecordOf,
  type RecordTable,
  recordCodec,
} from '../../state-machine/record-codec';
import { MachineRunner, type Sender, type TaskScheduler } from '../../state-machine/runner';
import { CorruptLogError, isTooManyOpenFiles, StorageError } from '../../storage/errors';
import { TOO_MANY_OPEN_FILES_RETRY_MS } from '../../storage/files/sync';
import type { Log } from '../../storage/log/log';
import { KeyPartitions } from './key-partitions';
import { CoordinatorLog, loadSteps } from './log';

/** What all coordinators need from the node. */
export interface CoordinatorContext {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly replicas: ReplicaManager;
  readonly scheduler: TaskScheduler;
  /** The newest published metadata image. */
  readonly image: () => MetadataImage;
  /** Called on an unexpected error, which is a bug. The node must stop. */
  readonly failed: (error: unknown) => void;
}

export interface CoordinatorRuntimeOptions<
  Coordinator,
  Table extends RecordTable,
  Soft,
  Env extends Now,
> {
  readonly context: CoordinatorContext;
  readonly topic: CoordinatorTopic;
  readonly table: Table;
  /** Creates an empty machine for one term of leadership. */
  readonly machine: (leadership: Leadership) => StateMachine<RecordOf<Table>, Soft, Env> & {
    readonly decider: Coordinator;
  };
  /** Adds what the machine reads from the rest of the node. */
  readonly now: (now: Now) => Env;
  readonly sender: Sender;
  /** For a batch of such records, the limit is `segment.bytes` instead of `max.message.bytes`. */
  readonly mayExceedMaxBytes?: (record: RecordOf<Table>) => boolean;
  /** How long a response waits for its records to be committed. */
  readonly commitTimeoutMs: number;
}

/** One term of leadership over one partition. */
interface Term<Coordinator, Table extends RecordTable, Soft, Env extends Now> {
  readonly leaderEpoch: LeaderEpoch;
  readonly decider: Coordinator;
  readonly runner: MachineRunner<RecordOf<Table>, Soft, Env>;
  readonly stopWatching: () => void;
}

export class CoordinatorRuntime<
  Coordinator extends Decider<RecordOf<Table>, Soft, Env>,
  Table extends RecordTable,
  Soft,
  Env extends Now,
> implements Coordinators<Coordinator, RecordOf<Table>, Soft, Env>
{
  readonly topic: CoordinatorTopic;
  readonly #options: CoordinatorRuntimeOptions<Coordinator, Table, Soft, Env>;
  readonly #codec: RecordCodec<Table>;
  readonly #partitions: KeyPartitions;
  readonly #terms = new Map<number, Term<Coordinator, Table, Soft, Env>>();
  readonly #stopListening: () => void;

  /** Adopts the partitions that are already open. The others are added when they are opened. */
  constructor(options: CoordinatorRuntimeOptions<Coordinator, Table, Soft, Env>) {
    const { topic, table, context } = options;
    this.#options = options;
    this.topic = topic;
    this.#codec = recordCodec(table);
    this.#partitions = new KeyPartitions(topic.name, context.image);
    const onChange = (partition: Partition): void => this.#onPartitionChange(partition);
    this.#stopListening = context.replicas.addListener({ changed: onChange, removed: onChange });
    for (const partition of context.replicas.opened()) onChange(partition);
  }

  partitionFor(key: string): number | undefined {
    return this.#partitions.of(key);
  }

  request<Response>(
    key: string,
    decide: CoordinatorRequest<Coordinator, RecordOf<Table>, Soft, Env>,
  ): Promise<Response> {
    return this.requestPartition(this.partitionFor(key) ?? -1, decide);
  }

  handle<Response>(
    key: string,
    decide: CoordinatorRequest<Coordinator, RecordOf<Table>, Soft, Env>,
    onError: (errorCode: ErrorCode) => Response,
  ): Response | Promise<Response> {
    const term = this.#terms.get(this.partitionFor(key) ?? -1);
    if (term === undefined) return onError(Errors.NOT_COORDINATOR);
    const result = term.runner.handle<Response>((ticket, now) => decide(term.decider, ticket, now));
    if (isPromise(result)) return result.then((ready) => responseOr(ready, onError));
    return responseOr(result, onError);
  }

  async requestAll<Response>(
    decide: CoordinatorRequest<Coordinator, RecordOf<Table>, Soft, Env>,
  ): Promise<readonly Response[]> {
    const responses = this.partitions().map(async (partition) => {
      try {
        return [await this.requestPartition<Response>(partition, decide)];
      } catch (error) {
        if (error instanceof ApiError && error.code === Errors.NOT_COORDINATOR) return [];
        throw error;
      }
    });
    return (await Promise.all(responses)).flat();
  }

  async requestPartition<Response>(
    partition: number,
    decide: CoordinatorRequest<Coordinator, RecordOf<Table>, Soft, Env>,
  ): Promise<Response> {
    const { decider, runner } = this.#termOf(partition);
    return responseOf(
      await runner.request<Response>((ticket, now) => decide(decider, ticket, now)),
    );
  }

  async completeTransaction(partition: number, marker: Marker): Promise<void> {
    responseOf(await this.#termOf(partition).runner.completeTransaction(marker));
  }

  /** The partitions that this node coordinates. */
  partitions(): readonly number[] {
    return [...this.#terms.keys()];
  }

  /** The running machines by partition, for `reset` and `advanceTime`. */
  get terms(): ReadonlyMap<number, Omit<Term<Coordinator, Table, Soft, Env>, 'stopWatching'>> {
    return this.#terms;
  }

  /** Whether all coordinators have read their logs. */
  get isLoaded(): boolean {
    for (const { runner } of this.#terms.values()) if (runner.phase === 'loading') return false;
    return true;
  }

  onMetadataUpdate(image: MetadataImage, _delta: MetadataDelta): void {
    this.#partitions.onMetadataUpdate(image);
  }

  /** Rejects all waiting requests. */
  close(): void {
    this.#stopListening();
    for (const partition of this.partitions()) this.#end(partition);
  }

  #termOf(partition: number): Term<Coordinator, Table, Soft, Env> {
    const term = this.#terms.get(partition);
    if (term === undefined) throw new ApiError(Errors.NOT_COORDINATOR);
    return term;
  }

  #onPartitionChange(partition: Partition): void {
    const { topic, index, leaderEpoch, log } = partition;
    if (topic !== this.topic.name) return;
    const term = this.#terms.get(index);
    const isLeader = partition.isLeader && log !== undefined;
    if (isLeader && term?.leaderEpoch === leaderEpoch) return;
    if (term !== undefined) this.#end(index);
    if (isLeader) this.#begin(partition, log);
  }

  #begin(partition: Partition, log: Log): void {
    const { index, leaderEpoch } = partition;
    const { context, now, sender, commitTimeoutMs } = this.#options;
    const { clock, logger, scheduler } = context;
    const name = `${partition.topic}-${index}`;
    const leadership = { name, leaderEpoch };
    const machine = this.#options.machine(leadership);
    const runner = new MachineRunner<RecordOf<Table>, Soft, Env>(machine, {
      leadership,
      log: new CoordinatorLog(partition, this.#codec, clock, this.#options.mayExceedMaxBytes),
      now: () => now({ nowMs: clock.monotonicMs(), wallMs: clock.wallMs() }),
      timers: clock,
      sender,
      logger: logger.with({ coordinator: name }),
      commitTimeoutMs,
      failed: (error: unknown) => this.#failed(partition, error),
    });
    const stopWatching = partition.watchers.addListener(
      (changes) => {
        if ((changes & Change.highWatermark) !== 0) runner.onHighWatermarkUpdated();
        if ((changes & Change.role) !== 0) this.#onPartitionChange(partition);
      },
      (changes) => runner.isWaitingForCommit || (changes & Change.role) !== 0,
    );
    this.#terms.set(index, { leaderEpoch, decider: machine.decider, runner, stopWatching });
    const startedAtMs = clock.monotonicMs();
    const records = log.endOffset - log.startOffset;
    const onReplayed = (): void => {
      if (records === 0) return;
      const durationMs = clock.monotonicMs() - startedAtMs;
      logger.debug('coordinator loaded its log', { log: name, leaderEpoch, records, durationMs });
    };
    // While it is read, the log can move to another directory.
    const { startOffset, endOffset, path } = log;
    const read: Log['read'] = (...args) => (partition.log ?? log).read(...args);
    const steps = loadSteps({ startOffset, endOffset, path, read }, this.#codec);
    runner.start({ steps, scheduler, onReplayed });
  }

  #end(partition: number): void {
    const term = this.#terms.get(partition);
    if (term === undefined) return;
    this.#terms.delete(partition);
    term.stopWatching();
    term.runner.close();
  }

  /** If the log cannot be read, the partition has no coordinator. Any other error is a bug. */
  #failed(partition: Partition, error: unknown): void {
    const { logger, failed } = this.#options.context;
    const isUnreadable =
      error instanceof StorageError ||
      error instanceof CorruptLogError ||
      error instanceof CorruptRecordError ||
      error instanceof CodecUnavailableError ||
      error instanceof MalformedFrameError;
    const log = `${partition.topic}-${partition.index}`;
    const isTransient = isTooManyOpenFiles(error) || isCodecOutOfDescriptors(error);
    if (!isUnreadable) failed(error);
    else if (isTransient) this.#retryLater(partition, error);
    else logger.error('coordinator cannot load its log', { log, error });
  }

  /** Loads the log again later, unless another broker has become the leader. */
  #retryLater(partition: Partition, error: unknown): void {
    const { clock, logger } = this.#options.context;
    const { topic, index, leaderEpoch } = partition;
    logger.recurring('warn', 'too many open files, coordinators load later', { topic, error });
    clock.setTimer(TOO_MANY_OPEN_FILES_RETRY_MS, () => {
      const term = this.#terms.get(index);
      if (term?.leaderEpoch !== leaderEpoch || term.runner.phase !== 'closed') return;
      this.#end(index);
      this.#onPartitionChange(partition);
    });
  }
}

function responseOf<Response>(result: RequestResult<Response>): Response {
  if (result.kind === 'rejected') throw new ApiError(ERROR_CODES[result.rejection]);
  return result.response;
}

const responseOr = <Response>(
  result: RequestResult<Response>,
  onError: (errorCode: ErrorCode) => Response,
): Response =>
  result.kind === 'response' ? result.response : onError(ERROR_CODES[result.rejection]);

/** Some handlers replace some of these codes. */
const ERROR_CODES: Readonly<Record<Rejection, ErrorCode>> = {
  'not-leader': Errors.NOT_COORDINATOR,
  storage: Errors.NOT_COORDINATOR,
  'not-enough-replicas': Errors.COORDINATOR_NOT_AVAILABLE,
  'timed-out': Errors.COORDINATOR_NOT_AVAILABLE,
  'too-large': Errors.UNKNOWN_SERVER_ERROR,
  invalid: Errors.INVALID_REQUEST,
  'producer-fenced': Errors.INVALID_PRODUCER_EPOCH,
  'not-in-transaction': Errors.INVALID_TXN_STATE,
  'coordinator-fenced': Errors.TRANSACTION_COORDINATOR_FENCED,
  loading: Errors.COORDINATOR_LOAD_IN_PROGRESS,
};
