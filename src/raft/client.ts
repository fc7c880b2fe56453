/**
 * This node's member of the quorum. It runs the core (`core/raft.ts`) on a real log, network and
 * clock: it performs the core's outbox actions, and delivers committed records to the listener.
 */
import type { LeaderEpoch, NodeId, Offset } from '../base/ids';
import { InvariantError, invariant } from '../base/invariant';
import { asError } from '../base/system-error';
import type { MonotonicMs } from '../base/times';
import { ChannelError } from '../client/channel';
import type { Timer } from '../platform/platform';
import type { ErrorName } from '../protocol/errors';
import { isTooManyOpenFiles } from '../storage/errors';
import { TOO_MANY_OPEN_FILES_RETRY_MS } from '../storage/files/sync';
import { type EpochState, votedFor } from './core/epoch-state';
import type { LeaderContact } from './core/leader-state';
import type { OffsetAndEpoch } from './core/log-view';
import type { QuorumRequest } from './core/messages';
import { type QuorumStatus, Raft } from './core/raft';
import { NEVER } from './core/request-manager';
import { type LogOperation, type Ready, type Send, writeLogLines } from './core/shared-state';
import { type Destination, staticVoterSet, type VoterSet } from './core/voter-set';
import { RaftCounters } from './counters';
import { type Appended, type LeaderAndEpoch, NotLeaderError } from './listener';
import { ListenerContext } from './listener-context';
import { leaderBatches } from './log/batches';
import { controlBatch } from './log/control-records';
import { MetadataLog } from './log/metadata-log';
import { SnapshotDownloads } from './log/snapshot-downloads';
import type { RaftClientOptions } from './options';
import { PendingRequests, type ServedResponse } from './pending-requests';
import { SnapshotGenerator } from './snapshot-generator';
import { WriteBarrier } from './write-barrier';

/** How long a node that shuts down waits for another voter to lead. */
const TRANSFER_TIMEOUT_MS = 700;
/** How long the leader may delay the response to our Fetch; the same value as in Kafka. */
const FETCH_MAX_WAIT_MS = 500;

export interface ElectionStatus {
  readonly state: EpochState['kind'];
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId | undefined;
  readonly votedId: NodeId | undefined;
}

export class RaftClient<R> {
  readonly counters: RaftCounters;
  readonly #options: RaftClientOptions<R>;
  readonly #metadataLog: MetadataLog;
  readonly #raft: Raft;
  readonly #listener: ListenerContext<R>;
  readonly #pendingRequests: PendingRequests;
  readonly #downloads: SnapshotDownloads;
  readonly #snapshots: SnapshotGenerator<R>;
  readonly #barrier: WriteBarrier;
  #timer: { readonly atMs: number; readonly timer: Timer } | undefined;
  #flushIsDone = false;
  #deliveryIsScheduled = false;
  #failure: Error | undefined;
  #isClosed = false;
  #transfer: Promise<void> | undefined;
  /** Ends the wait for a new leader. */
  #transferred: (() => void) | undefined;

  private constructor(options: RaftClientOptions<R>, metadataLog: MetadataLog) {
    const { platform } = options;
    this.#options = options;
    this.#metadataLog = metadataLog;
    this.counters = new RaftCounters(platform.clock.monotonicMs());
    this.#barrier = new WriteBarrier(platform, {
      isStopped: () => this.#failure !== undefined || this.#isClosed,
      released: () => this.#drain(),
      failed: (error) => this.#fail(error),
    });
    this.#pendingRequests = new PendingRequests(metadataLog, platform.log);
    this.#downloads = new SnapshotDownloads(metadataLog, platform);
    this.#raft = createCore(options, metadataLog);
    this.#listener = new ListenerContext(options, metadataLog, this.#raft);
    this.#snapshots = new SnapshotGenerator(options, metadataLog, this.#listener, this.#raft);
    metadataLog.log.setListener({ failed: (error) => this.#fail(error) });
  }

  /**
   * Opens the log and joins the quorum; the only voter of a cluster leads at once. The listener is
   * first called after this returns. Throws if the log cannot be used.
   */
  static async open<R>(options: RaftClientOptions<R>): Promise<RaftClient<R>> {
    const { platform, dir, settings } = options;
    const client = new RaftClient(options, await MetadataLog.open(platform, dir, settings));
    client.#drain();
    client.#scheduleDelivery();
    return client;
  }

  /** The leader as the listener knows it. */
  get leader(): LeaderAndEpoch {
    return this.#listener.leader;
  }

  /** What this node knows of the current epoch. The listener learns of a leader later. */
  get election(): ElectionStatus {
    const { state, epoch, leaderId } = this.#raft;
    const self = { id: this.#options.nodeId, directoryId: this.#options.dir.directoryId };
    // A leader has voted for itself, although its state does not need to store that.
    const votedId = leaderId === self.id ? self.id : votedFor(state, self)?.id;
    return { state: state.kind, epoch, leaderId, votedId };
  }

  /** Undefined if no leader is known, or if this node is the leader. */
  get leaderDestination(): Destination | undefined {
    return this.#raft.leaderDestination;
  }

  /** This node was elected, but has yet to commit and deliver the records of earlier leaders. */
  get isAboutToLead(): boolean {
    if (this.#failure !== undefined || this.#isClosed) return false;
    return this.#raft.state.kind === 'leader' && !this.#listener.leader.isSelf;
  }

  /** If this node leads: the leader that it followed before. */
  get previousLeader(): LeaderContact | undefined {
    return this.#raft.previousLeader;
  }

  /** Exclusive: all records before it are committed. 0 while unknown. */
  get highWatermark(): Offset {
    return this.#raft.highWatermark ?? 0;
  }

  /** The offset of the next record. */
  get endOffset(): Offset {
    return this.#raft.log.endOffset;
  }

  /** The first offset of the log. Older records are in the latest snapshot. */
  get startOffset(): Offset {
    return this.#raft.log.startOffset;
  }

  get isVoter(): boolean {
    return this.#raft.isVoter;
  }

  /** The latest level in the log, committed or not. */
  get kraftVersion(): number {
    return this.#raft.history.lastKraftVersion;
  }

  /** The latest voters in the log, committed or not. */
  get voters(): VoterSet {
    return this.#raft.history.lastVoters;
  }

  /** Why this node no longer takes part in the quorum; undefined while it does. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  /**
   * The records that `storage format` left for the first leader to append to the empty log (in the
   * bootstrap snapshot, or in the bootstrap.checkpoint of older releases).
   */
  bootstrapRecords(): readonly R[] | undefined {
    return this.#metadataLog.bootstrapRecords(this.#options.serde);
  }

  /**
   * Appends at least one record as the leader of `epoch`. Returns before the records are durable:
   * they are committed when the high watermark passes `lastOffset`. They form one atomic batch, or
   * several if there are more than `maxRecordsPerBatch`; a new leader may then have only the first
   * ones.
   * Throws NotLeaderError, BatchTooLargeError or a storage error; nothing was appended then.
   */
  append(epoch: LeaderEpoch, records: readonly R[], maxRecordsPerBatch = Infinity): Appended {
    invariant(records.length > 0, 'an append has a record');
    this.#assertLeading(epoch);
    const { platform, serde } = this.#options;
    const { clock } = platform;
    const baseOffset = this.#raft.log.endOffset;
    const timestampMs = clock.wallMs();
    const options = { baseOffset, epoch, timestampMs, maxRecordsPerBatch };
    // All batches are built before the first is written: if one is too large, nothing is appended.
    const batches = leaderBatches(records, serde, options);
    this.#write(Buffer.concat(batches.map(({ bytes }) => bytes)));
    for (const { batch } of batches) this.#listener.appended(batch);
    const lastOffset = baseOffset + records.length - 1;
    this.counters.appended(baseOffset, records.length, clock.preciseMs());
    this.#raft.appended(baseOffset, lastOffset, clock.monotonicMs());
    this.#drain();
    return { baseOffset, lastOffset };
  }

  /** Gives up the leadership of `epoch` and asks the other voters to elect a new leader. */
  resign(epoch: LeaderEpoch): void {
    this.#input((nowMs) => this.#raft.resign(epoch, nowMs));
  }

  /**
   * The listener has applied everything delivered before `endOffset`. The leader is told this
   * offset as the node's high watermark. Requires the option `reportsAppliedOffset`.
   */
  applied(endOffset: Offset): void {
    this.#input((nowMs) => this.#raft.applied(endOffset, nowMs));
  }

  /** Handles a request of another node or a tool. */
  request(request: QuorumRequest): Promise<ServedResponse> {
    if (this.#failure !== undefined || this.#isClosed) {
      const error = this.#isClosed ? 'BROKER_NOT_AVAILABLE' : 'KAFKA_STORAGE_ERROR';
      return Promise.resolve({ kind: 'failed', error });
    }
    const { ticket, response } = this.#pendingRequests.add();
    this.#input((nowMs) => this.#raft.handleRequest(ticket, request, nowMs));
    return response;
  }

  /** Undefined unless this node leads. */
  status(): QuorumStatus | undefined {
    return this.#raft.status(this.#options.platform.clock.monotonicMs());
  }

  /**
   * If this node leads: an upper bound for the time since a majority of voters last heard from it.
   * Otherwise 0. A leader that is cut off resigns only later.
   */
  get leaderSilenceMs(): number {
    const { nodeId, platform } = this.#options;
    const voters = this.status()?.voters ?? [];
    if (voters.length <= 1) return 0;
    const silencesMs = voters
      .filter(({ key }) => key.id !== nodeId)
      .map(({ lastFetchAtMs = -Infinity }) => platform.clock.monotonicMs() - lastFetchAtMs)
      .sort((one, other) => one - other);
    const ofMajorityMs = silencesMs[Math.floor(voters.length / 2) - 1] ?? Infinity;
    // Other voters whose Fetch merely waited for records are healthy too, and may lead next.
    return Math.max(...silencesMs.filter((ms) => ms <= ofMajorityMs + FETCH_MAX_WAIT_MS));
  }

  /** For UpdateFeatures of kraft.version (KIP-853). Returns the error, or NONE. */
  upgradeKraftVersion(level: number, validateOnly: boolean): ErrorName {
    const { clock } = this.#options.platform;
    const error = this.#raft.upgradeKraftVersion(level, validateOnly, clock.monotonicMs());
    this.#drain();
    return error;
  }

  /**
   * Resigns, and waits until another voter leads or none can. This node must keep serving requests
   * meanwhile, because the others may need its vote and its records.
   */
  transferLeadership(): Promise<void> {
    this.#transfer ??= this.#transferLeadership();
    return this.#transfer;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    await this.transferLeadership();
    this.#isClosed = true;
    this.#timer?.timer.cancel();
    this.#options.transport?.close();
    this.#pendingRequests.close('BROKER_NOT_AVAILABLE');
    await this.#snapshots.stop();
    await this.#barrier.whenReleased();
    this.#downloads.dropAll();
    await this.#metadataLog.close(this.#failure !== undefined);
  }

  #assertLeading(epoch: LeaderEpoch): void {
    if (this.#failure !== undefined) throw this.#failure;
    const isLeading = this.#listener.leader.isSelf && this.#raft.state.kind === 'leader';
    if (!isLeading || this.#raft.epoch !== epoch || this.#isClosed) {
      throw new NotLeaderError(`node ${this.#options.nodeId} does not lead epoch ${epoch}`);
    }
    const { openError } = this.#barrier;
    if (openError !== undefined) throw this.#options.dir.toStorageError('appending', openError);
    invariant(!this.#barrier.isActive, 'a node leads only after it has saved that it does');
  }

  /** Passes an event to the core, and performs the resulting actions. */
  #input(handle: (nowMs: MonotonicMs) => void): void {
    if (this.#failure !== undefined || this.#isClosed) return;
    this.#orFail(() => handle(this.#options.platform.clock.monotonicMs()));
    this.#drain();
  }

  /** There is no caller to handle an error here, so the node leaves the quorum. */
  #orFail(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Empties the core's outbox, until it has to wait for a write. */
  #drain(): void {
    this.#orFail(() => {
      while (!this.#barrier.isActive && this.#failure === undefined) {
        const ready = this.#raft.takeReady();
        if (ready !== undefined) this.#process(ready);
        else if (this.#flushIsDone) {
          this.#flushIsDone = false;
          const nowMs = this.#options.platform.clock.monotonicMs();
          this.#raft.flushed(this.#metadataLog.log.flushedEndOffset, nowMs);
        } else break;
      }
      this.#setTimer();
      this.#countCommits();
      if (this.#raft.isDone) this.#transferred?.();
      if (this.#listener.hasUpdates) this.#scheduleDelivery();
    });
  }

  #countCommits(): void {
    if (this.#raft.state.kind !== 'leader') this.counters.notLeading();
    else this.counters.committed(this.highWatermark, this.#options.platform.clock.preciseMs());
  }

  /** The election state must be durable before anything else is done or sent. */
  #process(ready: Ready): void {
    writeLogLines(this.#options.platform.log, ready);
    if (ready.electionState === undefined) this.#execute(ready);
    else {
      const saved = this.#metadataLog.writeElectionState(ready.electionState);
      this.#barrier.waitFor(saved, () => this.#execute(ready));
    }
  }

  #execute({ log, sends, replies }: Ready): void {
    const remaining = [...log];
    this.#barrier.retryWhileTooManyOpenFiles(() => {
      for (; remaining[0] !== undefined; remaining.shift()) this.#applyLogOperation(remaining[0]);
      for (const send of sends) this.#send(send);
      for (const { ticket, response } of replies) this.#pendingRequests.respond(ticket, response);
    });
  }

  #applyLogOperation(operation: LogOperation): void {
    const { log } = this.#metadataLog;
    switch (operation.kind) {
      case 'append-control': {
        const { records, baseOffset, epoch } = operation;
        const { clock } = this.#options.platform;
        const timestampMs = clock.wallMs();
        this.#metadataLog.append(controlBatch(records, { baseOffset, epoch, timestampMs }));
        this.counters.appended(baseOffset, records.length, clock.preciseMs());
        return;
      }
      case 'append-fetched': {
        const before = log.endOffset;
        this.#metadataLog.append(Buffer.concat(operation.batches.map(({ bytes }) => bytes)));
        this.counters.fetchedRecords += log.endOffset - before;
        return;
      }
      case 'truncate':
        log.truncateTo(operation.offset);
        return;
      case 'flush':
        // This lets one fsync cover all records that result from this event.
        this.#options.platform.clock.afterTurn(() => this.#flush());
        return;
      case 'begin-snapshot':
      case 'append-snapshot':
      case 'drop-snapshot':
        this.#downloads.operate(operation);
        return;
      case 'install-snapshot':
        this.#install(operation.id);
        return;
    }
  }

  #flush(): void {
    if (this.#failure !== undefined || this.#isClosed) return;
    this.#metadataLog.log.flush().then(
      () => {
        this.#flushIsDone = true;
        this.#drain();
      },
      (error: unknown) => this.#fail(error),
    );
  }

  #install(id: OffsetAndEpoch): void {
    const replaceLog = () => {
      const { quorum } = this.#metadataLog.headOf(id);
      this.#metadataLog.startAt(id);
      this.#raft.installed(id, quorum, this.#options.platform.clock.monotonicMs());
    };
    const completed = this.#downloads.complete(id);
    this.#barrier.waitFor(completed, () => this.#barrier.retryWhileTooManyOpenFiles(replaceLog));
  }

  #send({ to, requestId, request }: Send): void {
    const { transport } = this.#options;
    invariant(transport !== undefined, 'only a node without other voters has no transport');
    transport.send(to, request).then(
      (response) =>
        this.#input((nowMs) => this.#raft.handleResponse(to.id, requestId, response, nowMs)),
      (error: unknown) => {
        if (error instanceof InvariantError) this.#fail(error);
        const isGone = error instanceof ChannelError && error.isConnectionRefused;
        const failed = { kind: 'failed', error: 'BROKER_NOT_AVAILABLE', isGone } as const;
        this.#input((nowMs) => this.#raft.handleResponse(to.id, requestId, failed, nowMs));
      },
    );
  }

  #setTimer(): void {
    const atMs = this.#raft.nextTickAtMs;
    if (this.#isClosed || this.#failure !== undefined) return;
    if (this.#timer !== undefined) {
      // An early tick does no harm and is cheaper than replacing the timer each time.
      if (this.#timer.atMs <= atMs && atMs !== NEVER) return;
      this.#timer.timer.cancel();
      this.#timer = undefined;
    }
    if (atMs === NEVER) return;
    const { clock } = this.#options.platform;
    const timer = clock.setTimer(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#timer = undefined;
      this.#input((nowMs) => this.#raft.tick(nowMs));
    });
    this.#timer = { atMs, timer };
  }

  /** The listener is called later, never from within a call to this class. */
  #scheduleDelivery(): void {
    if (this.#deliveryIsScheduled || this.#isClosed) return;
    this.#deliveryIsScheduled = true;
    this.#options.platform.clock.afterTurn(() => {
      this.#deliveryIsScheduled = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    if (this.#isClosed || this.#failure !== undefined) return;
    const { clock } = this.#options.platform;
    this.#orFail(() => {
      try {
        const hasMore = this.#listener.update(!this.#barrier.isActive);
        this.#snapshots.maybeStart();
        if (hasMore) clock.nextTurn(() => this.#deliver());
      } catch (error) {
        if (!isTooManyOpenFiles(error)) throw error;
        clock.setTimer(TOO_MANY_OPEN_FILES_RETRY_MS, () => this.#deliver());
      }
    });
  }

  /** The log directory failed, or has records that this release cannot read. */
  #fail(cause: unknown): void {
    if (this.#failure !== undefined || this.#isClosed) return;
    const { dir, platform } = this.#options;
    const error = asError(dir.toStorageError(`using ${this.#metadataLog.path}`, cause));
    // A failing directory notifies all its logs, so this method may have run within the last call.
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#timer?.timer.cancel();
    this.#transferred?.();
    this.#pendingRequests.close('KAFKA_STORAGE_ERROR');
    platform.clock.nextTurn(() => this.#listener.fail(error));
  }

  /**
   * After a failed write it is unknown what the log contains, so this node leaves the quorum. If
   * there are only too many open files, the log is unchanged.
   */
  #write(batches: Buffer): void {
    try {
      this.#metadataLog.append(batches);
    } catch (error) {
      if (!isTooManyOpenFiles(error)) this.#fail(error);
      throw error;
    }
  }

  async #transferLeadership(): Promise<void> {
    this.#input((nowMs) => this.#raft.shutDown(nowMs));
    if (this.#raft.isDone || this.#failure !== undefined) return;
    await new Promise<void>((resolve) => {
      const timer = this.#options.platform.clock.setTimer(TRANSFER_TIMEOUT_MS, resolve);
      this.#transferred = () => {
        timer.cancel();
        resolve();
      };
    });
  }
}

function createCore<R>(options: RaftClientOptions<R>, log: MetadataLog): Raft {
  const { platform, listenerName } = options;
  return new Raft(
    {
      clusterId: options.clusterId,
      self: { id: options.nodeId, directoryId: options.dir.directoryId },
      canBecomeVoter: options.isController,
      endpoints: options.endpoints,
      listenerName,
      bootstrapServers: bootstrapServers(options),
      settings: { ...options.settings, fetchMaxWaitMs: FETCH_MAX_WAIT_MS },
      below: (bound) => platform.random.below(bound),
      log: log.view(),
      history: log.history(staticVoterSet(listenerName, options.staticVoters)),
      electionState: log.readElectionState(),
      reportsAppliedOffset: options.reportsAppliedOffset === true,
    },
    platform.clock.monotonicMs(),
  );
}

/** Excludes this node. Servers whose ids are unknown get the ids -2, -3, … as in Kafka. */
function bootstrapServers<R>(options: RaftClientOptions<R>): readonly Destination[] {
  if (options.bootstrapServers.length === 0) {
    return options.staticVoters.filter(({ id }) => id !== options.nodeId);
  }
  const isSelf = (server: Destination) =>
    options.endpoints.some(({ host, port }) => host === server.host && port === server.port);
  return options.bootstrapServers
    .map(({ host, port }, index) => ({ id: -2 - index, host, port }))
    .filter((server) => !isSelf(server));
}
