/**
 * The traffic stage of one phase of a check. It records the service's writes and commits, and holds
 * or fails the requests that `WriteFaults` picks. `Verdicts` judges what it has recorded.
 */
import { deferred } from '../../../base/deferred';
import type { Offset } from '../../../base/ids';
import { pluralize } from '../../../base/pluralize';
import type { Clock } from '../../../platform/platform';
import type { RequestOf } from '../../../protocol/api';
import type { EndTxn } from '../../../protocol/apis/end-txn';
import type { Fetch } from '../../../protocol/apis/fetch';
import { errorName } from '../../../protocol/errors';
import { CloseConnection } from '../../../server/close-connection';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import { formatList } from '../../helpers/wait';
import { copyBuffers, failRequest } from '../../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../../traffic/traffic';
import {
  formatPositions,
  hasSucceeded,
  isJoin,
  isOnlyGroup,
  listFetchedPartitions,
  type Position,
  readPositions,
} from '../group-requests';
import type { ClientTraits } from './clients';
import { MAX_TRANSACTION_HOLD_MS } from './durations';
import type { Offsets } from './input-topics';
import type { CheckSettings } from './settings';
import { Timeline } from './timeline';
import { type FaultDecision, WriteFaults } from './write-faults';
import { countRecords, isAcknowledged, readBatches, type Write } from './writes';

/** A value of `isolationLevel` in a Fetch (KIP-98). */
const READ_UNCOMMITTED = 0;

/** An accepted commit that advanced the group's offsets. */
export interface Commit {
  /** Only those of its offsets that were ahead of the group's when the commit arrived. */
  readonly positions: readonly Position[];
  /** The highest offsets that the group has committed, including this commit. */
  readonly groupOffsets: Offsets;
  /** The writes as they were when the commit arrived. */
  readonly writes: readonly Write[];
  readonly arrivalMs: number;
  /** Lets the response go out, if the phase has delayed it. */
  readonly release: () => void;
}

interface PhaseOptions extends CheckSettings {
  readonly inputTopics: readonly string[];
  /** How long a held request waits. */
  readonly holdMs: number;
  readonly clientTraits: ClientTraits;
}

/** What has happened in one phase. All times are on the monotonic clock. */
export class CheckPhase implements Stage {
  readonly type = 'check';
  readonly startMs: number;
  readonly timeline: Timeline;
  readonly faults: WriteFaults;

  readonly #inputs: number[] = [];
  readonly #writes: Write[] = [];
  readonly #commits: Commit[] = [];
  readonly #committedOffsets: Map<string, Offset>;
  /** By transactional id, the group's offsets in the open transaction. */
  readonly #transactionOffsets = new Map<string, Position[]>();
  readonly #faultsStopped = deferred();
  #lastActivityMs: number;
  #delaysCommits = false;
  #hasHeldEndTxn = false;
  #readsUncommitted = false;
  #hasRejectedOffsets = false;

  /** The phase treats everything before `startOffsets` as committed. */
  constructor(
    private readonly options: PhaseOptions,
    private readonly clock: Clock,
    startOffsets: Offsets,
  ) {
    this.startMs = clock.monotonicMs();
    this.#lastActivityMs = this.startMs;
    this.timeline = new Timeline(clock, this.startMs);
    this.faults = new WriteFaults(options.deadLetters, options.clientTraits);
    this.#committedOffsets = new Map(startOffsets);
  }

  /** The numbers of the inputs that the test has produced in this phase. */
  get inputs(): readonly number[] {
    return this.#inputs;
  }

  /** The writes to all topics, because a service may keep a message outside its outputs. */
  get writes(): readonly Write[] {
    return this.#writes;
  }

  get commits(): readonly Commit[] {
    return this.#commits;
  }

  /** The highest committed offsets, which are not the latest if a parallel handler goes back. */
  get committedOffsets(): Offsets {
    return this.#committedOffsets;
  }

  /** Whether the group has fetched with isolation.level=read_uncommitted. */
  get readsUncommitted(): boolean {
    return this.#readsUncommitted;
  }

  /** Whether a TxnOffsetCommit of the group has failed. */
  get hasRejectedOffsets(): boolean {
    return this.#hasRejectedOffsets;
  }

  /** Whether a write to an output topic is in a transaction that its producer has not ended. */
  get hasOpenTransaction(): boolean {
    const { outputs } = this.options;
    return this.#writes.some(({ topic, state }) => state === 'open' && outputs.includes(topic));
  }

  addInput(input: number): void {
    this.#inputs.push(input);
    this.timeline.add(`the test produced input ${input}`);
  }

  /**
   * Whether no write is in flight, and for this long the service has not written an output, ended a
   * transaction with an output, joined its group or committed a new offset.
   */
  isQuiet(durationMs: number): boolean {
    const isSending = this.#writes.some(({ state }) => state === 'sent');
    return !isSending && this.clock.monotonicMs() - this.#lastActivityMs >= durationMs;
  }

  /** Restarts the time that `isQuiet` measures. */
  markActive(): void {
    this.#lastActivityMs = this.clock.monotonicMs();
  }

  /** Returns the topics of the successful writes, except inputs, outputs and dead letters. */
  findUndeclaredTopics(writes: readonly Write[]): string[] {
    const topics = writes.filter(({ state }) => state === 'done').map(({ topic }) => topic);
    return [...new Set(topics)].filter(
      (topic) => !this.#isOutputOrDeadLetter(topic) && !this.options.inputTopics.includes(topic),
    );
  }

  /**
   * Delays the response to each commit until its `release`. A service that waits for its commit
   * then cannot write to the user's sink before the check has counted it.
   */
  startDelayingCommits(): void {
    this.#delaysCommits = true;
  }

  stopDelayingCommits(): void {
    this.#delaysCommits = false;
    for (const commit of this.#commits) commit.release();
  }

  /** Releases held requests and stops injecting faults. The phase keeps recording. */
  stopFaults(): void {
    this.faults.stop();
    this.stopDelayingCommits();
    this.#faultsStopped.resolve();
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    const { api, groups, transactionalId } = call.entry;
    // Commits and joins name exactly one group.
    const isFromGroup = groups[0] === this.options.group;
    switch (api) {
      case 'Produce':
        return this.#onProduce(call, next);
      case 'OffsetCommit':
      case 'TxnOffsetCommit':
        return isFromGroup ? this.#onOffsetCommit(call, next) : next();
      case 'EndTxn':
        return this.#onEndTxn(call, next);
      case 'Fetch':
        this.#readsUncommitted ||= isUncommittedRead(call, this.options.group);
        return next();
      case 'InitProducerId':
        // A producer that starts again aborts the transaction of its predecessor.
        if (transactionalId) this.#finishTransaction(transactionalId, 'failed');
        return next();
      default:
        if (isFromGroup && isJoin(call)) this.#onJoin();
        return next();
    }
  }

  #onJoin(): void {
    this.timeline.add(`${this.options.group} rejoined its group`);
    this.markActive();
    // The service has seen the errors. Let it recover, so that the next output can be tested.
    this.faults.acceptRetries();
  }

  async #onProduce(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { clientId } = this.options;
    const isFromService = clientId === undefined || clientId === call.entry.clientId;
    // With the option `clientId`, the outputs and dead letters of other clients do not count.
    const batches = readBatches(call).filter(
      ({ write }) => isFromService || !this.#isOutputOrDeadLetter(write.topic),
    );
    const writes = batches.map(({ write }) => write);
    this.#writes.push(...writes);
    const decision = this.faults.onProduce(batches, this.clock.monotonicMs());
    this.#noteOutputs(writes, decision);

    const { error, isHeld } = decision;
    try {
      if (isHeld) await this.#hold(call);
      const response = error
        ? await failRequest(call, next, error.errorCode, error.topic)
        : await next();
      for (const write of writes) {
        if (!isAcknowledged(call, response, write)) continue;
        write.state = write.transactionalId ? 'open' : 'done';
      }
      // As in Kafka, a producer with acks=0 sees an error only as a closed connection.
      if (error && writes[0]?.acks === 0) {
        throw new CloseConnection('checkGuarantee failed this write');
      }
      return response;
    } finally {
      // A write that is still unacknowledged got an error, or its request was dropped.
      for (const write of writes) {
        if (write.state === 'sent') write.state = 'failed';
      }
    }
  }

  /** Counts a request's outputs and dead letters as activity, and adds them to the timeline. */
  #noteOutputs(writes: readonly Write[], { error, isHeld }: FaultDecision): void {
    const outputs = writes.filter(({ topic }) => this.#isOutputOrDeadLetter(topic));
    if (outputs.length === 0) return;
    this.markActive();

    const messages = pluralize(countRecords(outputs), 'message');
    const topics = formatList([...new Set(outputs.map(({ topic }) => topic))]);
    const event = `${this.options.group} sent ${messages} to ${topics}`;
    if (error) this.timeline.add(`${event}; ottla returned ${errorName(error.errorCode)}`);
    else if (isHeld) this.timeline.add(`${event}; ottla held the request`);
    else this.timeline.add(event);
  }

  /** Delays a request. Drops it with CloseConnection if its client disconnects in the meantime. */
  async #hold({ request, traffic, entry }: ClientRequest): Promise<void> {
    const { holdMs } = this.options;
    const durationMs =
      entry.transactionalId === null ? holdMs : Math.min(holdMs, MAX_TRANSACTION_HOLD_MS);
    copyBuffers(request.body);
    const expiry = deferred();
    const timer = this.clock.setTimer(durationMs, expiry.resolve);
    await Promise.race([expiry.promise, this.#faultsStopped.promise]);
    timer.cancel();

    this.markActive();
    if (!traffic.connections.has(request.session)) {
      throw new CloseConnection('its client disconnected');
    }
    this.timeline.add('ottla released the request');
  }

  /** The offsets of a transaction count as a commit only when EndTxn commits it. */
  async #onOffsetCommit(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { transactionalId } = call.entry;
    const positions = readPositions(call);
    if (transactionalId === null) return await this.#runAndRecordCommit(call, next, positions);

    // Java's client can repeat this request until the transaction times out, and then continue.
    if (positions.some((position) => this.#isAhead(position))) this.markActive();
    const response = await next();
    if (hasSucceeded(call, response)) {
      const earlierPositions = this.#transactionOffsets.get(transactionalId) ?? [];
      this.#transactionOffsets.set(transactionalId, [...earlierPositions, ...positions]);
    } else {
      this.#hasRejectedOffsets = true;
      this.timeline.add('ottla rejected the offsets of a transaction');
    }
    return response;
  }

  async #onEndTxn(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { transactionalId, committed } = call.request.body as RequestOf<typeof EndTxn>;
    const { group, outputs } = this.options;
    const positions = this.#transactionOffsets.get(transactionalId) ?? [];
    const writes = this.#findOpenWrites(transactionalId);
    const hasOffsets = positions.length > 0;
    const hasOutput = writes.some(({ topic }) => outputs.includes(topic));
    if (hasOutput) this.markActive();

    if (!committed) {
      if (hasOffsets || hasOutput) this.timeline.add(`${group} aborted a transaction`);
      this.#finishTransaction(transactionalId, 'failed');
      return await next();
    }

    if (hasOffsets) {
      this.timeline.add(`${group} asked to commit a transaction with its offsets`);
    } else if (hasOutput) {
      // The service commits its offsets separately. One hold shows whether it waits for EndTxn.
      const isHeld = this.faults.isHoldingOutput && !this.#hasHeldEndTxn;
      const event = `${group} asked to commit a transaction without its offsets`;
      this.timeline.add(isHeld ? `${event}; ottla held the request` : event);
      if (isHeld) {
        this.#hasHeldEndTxn = true;
        await this.#hold(call);
      }
    }

    // The writes take effect together with the offsets, so the commit must record them as done.
    this.#finishTransaction(transactionalId, 'done');
    const response = await this.#runAndRecordCommit(call, next, positions);
    if (!hasSucceeded(call, response)) {
      // The transaction stays open until the client tries again or aborts.
      for (const write of writes) {
        write.state = 'open';
        write.isAtomic = false;
      }
      if (hasOffsets) this.#transactionOffsets.set(transactionalId, positions);
    }
    return response;
  }

  #finishTransaction(transactionalId: string, state: 'done' | 'failed'): void {
    const hadOffsets = this.#transactionOffsets.delete(transactionalId);
    for (const write of this.#findOpenWrites(transactionalId)) {
      write.state = state;
      write.isAtomic = hadOffsets;
    }
  }

  /** Runs a request that commits offsets, and adds it to `commits` if it advances any. */
  async #runAndRecordCommit(
    call: ClientRequest,
    next: () => unknown,
    requestedPositions: readonly Position[],
  ): Promise<unknown> {
    const positions = requestedPositions.filter((position) => this.#isAhead(position));
    if (positions.length === 0) return await next();

    // The commit needs copies, because the state of each write can still change.
    const writes = this.#writes.map((write) => ({ ...write }));
    const arrivalMs = this.clock.monotonicMs();
    this.markActive();
    this.timeline.add(`${this.options.group} committed ${formatPositions(positions)}`);
    const response = await next();
    if (!hasSucceeded(call, response)) {
      this.timeline.add('that commit failed');
      return response;
    }

    // The coordinator completes the commits of a group in the order of their arrival, so an
    // earlier commit may have advanced the offsets while this one was waiting.
    const positionsStillAhead = positions.filter((position) => this.#isAhead(position));
    for (const position of positionsStillAhead) {
      this.#committedOffsets.set(toPartitionName(position), position.offset);
    }
    const groupOffsets = new Map(this.#committedOffsets);
    const release = deferred();
    this.#commits.push({ positions, groupOffsets, writes, arrivalMs, release: release.resolve });
    if (this.#delaysCommits) await release.promise;
    return response;
  }

  #findOpenWrites(transactionalId: string): Write[] {
    return this.#writes.filter(
      (write) => write.transactionalId === transactionalId && write.state === 'open',
    );
  }

  #isAhead(position: Position): boolean {
    return position.offset > (this.#committedOffsets.get(toPartitionName(position)) ?? 0);
  }

  #isOutputOrDeadLetter(topic: string): boolean {
    return this.options.outputs.includes(topic) || this.options.deadLetters.includes(topic);
  }
}

function isUncommittedRead(call: ClientRequest, groupId: string): boolean {
  const { isolationLevel } = call.request.body as RequestOf<typeof Fetch>;
  return (
    isolationLevel === READ_UNCOMMITTED &&
    listFetchedPartitions(call).some(({ groupIds }) => isOnlyGroup(groupIds, groupId))
  );
}
