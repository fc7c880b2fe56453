/**
 * The controller of a node (Kafka's QuorumController). It is active while the node is the leader of
 * the metadata quorum. The active controller handles all requests that change the metadata of the
 * cluster.
 */
import {
  type BrokerEpoch,
  type LeaderEpoch,
  METADATA_PARTITION,
  type NodeId,
  type Offset,
} from '../base/ids';
import { InvariantError, invariant } from '../base/invariant';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import type { AnyApi, RequestOf, ResponseDraft } from '../protocol/api';
import { type ErrorCode, Errors } from '../protocol/errors';
import type { MachineLog, Now, Rejection, Ticket } from '../state-machine/machine';
import { type MachineLogger, MachineRunner } from '../state-machine/runner';
import type { Timers } from '../state-machine/timers';
import type { BrokerSessionChange } from './broker-sessions';
import type {
  ControllerEnv,
  ControllerRandom,
  ControllerSettings,
  Quorum,
  RequestClient,
} from './context';
import { mustDelayShutdown, waitsForBrokers } from './request-handlers';
import type { CommittedState } from './state';
import { type ControllerDecision, ControllerStateMachine } from './state-machine';

/** The metadata log as the leader sees it. */
export interface ControllerLog {
  /**
   * Appends the records in batches of at most `MAX_RECORDS_PER_BATCH` and returns the offset of the
   * first one. Throws `AppendRejected` if nothing was appended.
   */
  append(epoch: LeaderEpoch, records: readonly MetadataRecord[]): Offset;
  /** The offset of the next record. */
  readonly endOffset: Offset;
  /** All records below this offset are committed. */
  readonly highWatermark: Offset;
}

export interface ControllerOptions {
  readonly settings: ControllerSettings;
  readonly log: ControllerLog;
  /** The first records of an empty log, starting with metadata.version. */
  readonly bootstrap: () => readonly MetadataRecord[];
  readonly now: () => Now;
  readonly random: ControllerRandom;
  readonly quorum: () => Quorum;
  readonly timers: Timers;
  readonly logger: MachineLogger;
  /**
   * Resolves when all unfenced brokers have applied the record at `offset`, or after a timeout.
   * Returns `undefined` if they already have.
   */
  readonly visible: (offset: Offset) => Promise<void> | undefined;
  /** Called after an unexpected error, which is a bug. The node must stop. */
  readonly failed: (error: unknown) => void;
}

/** How long a response waits until its records are committed. */
const COMMIT_TIMEOUT_MS = 30_000;

type Runner = MachineRunner<MetadataRecord, BrokerSessionChange, ControllerEnv>;

export class QuorumController {
  private term: { readonly runner: Runner; readonly machine: ControllerStateMachine } | undefined;

  constructor(private readonly options: ControllerOptions) {}

  get isActive(): boolean {
    return this.term !== undefined;
  }

  /** The state of the active controller, for tests and metrics. */
  get machine(): ControllerStateMachine | undefined {
    return this.term?.machine;
  }

  /** Activates the controller. The node must be the leader and have read all committed records. */
  activate(epoch: LeaderEpoch, committed: CommittedState): void {
    this.deactivate();
    const { settings, bootstrap, logger, timers, failed } = this.options;
    const isNew = committed.image.metadataVersion === 0;
    const machine = new ControllerStateMachine(committed, settings, isNew ? bootstrap() : []);
    const runner: Runner = new MachineRunner(machine, {
      leadership: { name: METADATA_PARTITION, leaderEpoch: epoch },
      log: this.logOf(epoch),
      now: () => this.now(),
      timers,
      sender: { send: () => invariant(false, 'the controller sends no requests') },
      logger,
      commitTimeoutMs: COMMIT_TIMEOUT_MS,
      failed,
    });
    this.term = { runner, machine };
    runner.start();
  }

  /** Called when the node loses the leadership. Rejects pending requests and drops the state. */
  deactivate(): void {
    this.term?.runner.close();
    this.term = undefined;
  }

  /** Completes responses whose records are now committed. Must not be called during an append. */
  onHighWatermarkUpdated(): void {
    this.term?.runner.onHighWatermarkUpdated();
  }

  /**
   * Handles a request. Responds when its records are committed and, for requests of clients, when
   * all brokers have applied them. The promise only rejects if there is a bug.
   */
  async request<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    client: RequestClient,
  ): Promise<ResponseDraft<A>> {
    const { response, offset } = await this.handle(api, request, client);
    if (offset === undefined) return response;
    if (waitsForBrokers(api) && client.skipsVisibility !== true) await this.options.visible(offset);
    if (!mustDelayShutdown(api, request, response)) return response;
    // The broker may stop as soon as the other brokers know the new leaders. Wait for that and
    // handle the heartbeat again.
    await this.options.visible(offset);
    return (await this.handle(api, request, client)).response;
  }

  /** `offset` is the last record that the response needs; undefined for a rejected request. */
  private async handle<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    client: RequestClient,
  ): Promise<{ readonly response: ResponseDraft<A>; readonly offset?: Offset }> {
    const { term } = this;
    const reject = (code: ErrorCode): ResponseDraft<A> =>
      api.errorResponse(request, code, client.apiVersion) as ResponseDraft<A>;
    if (term === undefined) return { response: reject(Errors.NOT_CONTROLLER) };
    const result = await term.runner.request<ResponseDraft<A>>((ticket, env) =>
      term.machine.handleRequest(api, request, client, ticket, env),
    );
    if (result.kind === 'rejected') return { response: reject(CODES[result.rejection]) };
    return result;
  }

  /** For test helpers. The records must fit the image in `machine`: nothing checks them. */
  write(records: readonly MetadataRecord[]): void {
    this.notify((machine, ticket) => machine.write(records, ticket));
  }

  /** Fences a broker that is known to have stopped, without waiting for its session to expire. */
  onBrokerLost(broker: NodeId, epoch: BrokerEpoch): void {
    this.notify((machine, ticket) => machine.onBrokerLost(broker, epoch, ticket));
  }

  /** A request other than a heartbeat showed that the broker has applied the record at `offset`. */
  onMetadataApplied(broker: NodeId, offset: Offset): void {
    // Only brokers that are shutting down need this. For others the next heartbeat is soon enough.
    if (this.term?.machine.soft.isAnyShuttingDown !== true) return;
    this.notify((machine, ticket) => machine.onMetadataApplied(broker, offset, ticket));
  }

  private notify(
    decide: (machine: ControllerStateMachine, ticket: Ticket) => ControllerDecision,
  ): void {
    const { term, options } = this;
    if (term === undefined) return;
    term.runner.request((ticket) => decide(term.machine, ticket)).catch(options.failed);
  }

  private now(): ControllerEnv {
    const { now, log, random, quorum } = this.options;
    return { ...now(), nextOffset: log.endOffset, random, quorum: quorum() };
  }

  private logOf(epoch: LeaderEpoch): MachineLog<MetadataRecord> {
    const { log } = this.options;
    return {
      append: (records) => log.append(epoch, records),
      appendMarker() {
        throw new InvariantError('the metadata log has no transactions of producers');
      },
      get highWatermark() {
        return log.highWatermark;
      },
    };
  }
}

const CODES: Readonly<Record<Rejection, ErrorCode>> = {
  'not-leader': Errors.NOT_CONTROLLER,
  storage: Errors.NOT_CONTROLLER,
  loading: Errors.NOT_CONTROLLER,
  'not-enough-replicas': Errors.NOT_CONTROLLER,
  'too-large': Errors.POLICY_VIOLATION,
  invalid: Errors.INVALID_REQUEST,
  'timed-out': Errors.REQUEST_TIMED_OUT,
  // The metadata log has no producers.
  'producer-fenced': Errors.UNKNOWN_SERVER_ERROR,
  'not-in-transaction': Errors.UNKNOWN_SERVER_ERROR,
  'coordinator-fenced': Errors.UNKNOWN_SERVER_ERROR,
};
