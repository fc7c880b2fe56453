/**
 * The core of the quorum: the KRaft protocol without I/O (KIP-595, KIP-630, KIP-853, KIP-996). The
 * client calls a method for each event: `tick`, `handleRequest`, `handleResponse`, `appended`,
 * `flushed`, `applied`, `installed`. Then `takeReady` returns what to save, append, send and log,
 * in this order.
 */
import type { LeaderEpoch, NodeId, Offset } from '../../base/ids';
import { invariant, unreachable } from '../../base/invariant';
import { type MonotonicMs, monotonicMs } from '../../base/times';
import type { ErrorName } from '../../protocol/errors';
import { handleVoteRequest, pollElection } from './election';
import type { ElectionState, EpochState } from './epoch-state';
import { pollFollower, pollUnattached } from './follower';
import { pollLeader, pollResigned } from './leader';
import { handleFetchRequest, handleFetchSnapshotRequest } from './leader-fetch';
import { activeObservers, type LeaderContact, type ReplicaState } from './leader-state';
import type { LogView, OffsetAndEpoch } from './log-view';
import type { InboundResponse, QuorumRequest, QuorumResponse } from './messages';
import { handleBeginQuorumEpochRequest, handleEndQuorumEpochRequest } from './quorum-epoch';
import { NEVER, type RequestId, RequestManager } from './request-manager';
import { handleResponse } from './responses';
import {
  type Core,
  currentLeader,
  emptyOutbox,
  knownLeader,
  type RaftSettings,
  type Ready,
  respond,
  selfIsOnlyVoter,
  selfIsVoter,
  type Ticket,
} from './shared-state';
import { setInitialState, transitionToProspective } from './transitions';
import {
  handleAddVoterRequest,
  handleRemoveVoterRequest,
  handleUpdateVoterRequest,
  upgradeKraftVersion,
} from './voter-changes';
import {
  type Destination,
  destinationOf,
  type Endpoint,
  majority,
  type ReplicaKey,
} from './voter-set';
import type { QuorumRecords, VoterSetHistory } from './voter-set-history';

export interface RaftOptions {
  readonly clusterId: string;
  readonly self: ReplicaKey;
  readonly canBecomeVoter: boolean;
  readonly endpoints: readonly Endpoint[];
  readonly listenerName: string;
  readonly bootstrapServers: readonly Destination[];
  readonly settings: RaftSettings;
  /** An integer from 0 to bound - 1. */
  readonly below: (bound: number) => number;
  /** The log on disk. All of it must be durable. */
  readonly log: LogView;
  readonly history: VoterSetHistory;
  /** Undefined at the first startup. */
  readonly electionState: ElectionState | undefined;
  /** The client calls `applied`. Default: false. */
  readonly reportsAppliedOffset?: boolean;
}

/** What the leader knows about the quorum, for DescribeQuorum. */
export interface QuorumStatus {
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  /** -1: unknown. */
  readonly highWatermark: Offset;
  readonly voters: readonly ReplicaState[];
  readonly observers: readonly ReplicaState[];
}

export class Raft {
  readonly #core: Core;
  #nextTickAtMs = NEVER;

  constructor(options: RaftOptions, nowMs: MonotonicMs) {
    const { settings, bootstrapServers, below, log, electionState, ...others } = options;
    const { reportsAppliedOffset, ...rest } = others;
    const { requestTimeoutMs, retryBackoffMs } = settings;
    this.#core = {
      ...rest,
      settings,
      below,
      log,
      requests: new RequestManager({ requestTimeoutMs, retryBackoffMs, bootstrapServers, below }),
      unavailable: new Set(),
      leaderContact: undefined,
      lostElections: 0,
      timedOutElections: 0,
      state: {
        kind: 'unattached',
        epoch: 0,
        leaderId: undefined,
        voted: undefined,
        electionAtMs: NEVER,
      },
      // Everything in a snapshot is committed.
      highWatermark: log.latestSnapshot?.offset || undefined,
      isCaughtUp: false,
      appliedEnd: reportsAppliedOffset === true ? 0 : undefined,
      lastFetch: undefined,
      flushedEnd: log.endOffset,
      isFlushing: false,
      isInstalling: false,
      isShuttingDown: false,
      out: emptyOutbox(),
    };
    setInitialState(this.#core, electionState, nowMs);
    const { kind } = this.#core.state;
    if (selfIsOnlyVoter(this.#core) && kind !== 'leader' && kind !== 'candidate') {
      transitionToProspective(this.#core, nowMs);
    }
    this.#settle(nowMs);
  }

  get state(): EpochState {
    return this.#core.state;
  }

  get epoch(): LeaderEpoch {
    return this.#core.state.epoch;
  }

  get leaderId(): NodeId | undefined {
    return currentLeader(this.#core);
  }

  /** Undefined if no leader is known, or if this node is the leader. */
  get leaderDestination(): Destination | undefined {
    const { leaderId, endpoints } = knownLeader(this.#core);
    if (leaderId === undefined || leaderId === this.#core.self.id) return undefined;
    return destinationOf(leaderId, endpoints, this.#core.listenerName);
  }

  /** On a leader: the leader that this node followed before. */
  get previousLeader(): LeaderContact | undefined {
    const { state } = this.#core;
    return state.kind === 'leader' ? state.previousLeader : undefined;
  }

  /** Undefined while unknown. Never decreases. */
  get highWatermark(): Offset | undefined {
    return this.#core.highWatermark;
  }

  /** Whether the log has reached the leader's high watermark at least once since startup. */
  get isCaughtUp(): boolean {
    return this.#core.isCaughtUp;
  }

  get log(): LogView {
    return this.#core.log;
  }

  get history(): VoterSetHistory {
    return this.#core.history;
  }

  get isVoter(): boolean {
    return selfIsVoter(this.#core);
  }

  /** When to call `tick` at the latest. */
  get nextTickAtMs(): MonotonicMs {
    return this.#nextTickAtMs;
  }

  /** The actions that have accumulated since the last call; undefined if there are none. */
  takeReady(): Ready | undefined {
    const { out } = this.#core;
    const isEmpty =
      out.electionState === undefined &&
      out.log.length + out.sends.length + out.replies.length + out.lines.length === 0;
    if (isEmpty) return undefined;
    this.#core.out = emptyOutbox();
    return out;
  }

  tick(nowMs: MonotonicMs): void {
    this.#settle(nowMs);
  }

  /** The response is in the next `Ready` or a later one. */
  handleRequest(ticket: Ticket, request: QuorumRequest, nowMs: MonotonicMs): void {
    const response = handleRequest(this.#core, ticket, request, nowMs);
    if (response !== undefined) respond(this.#core, ticket, response);
    this.#settle(nowMs);
  }

  /** `failed` with BROKER_NOT_AVAILABLE if there is no response. */
  handleResponse(
    fromId: NodeId,
    requestId: RequestId,
    response: InboundResponse,
    nowMs: MonotonicMs,
  ): void {
    const { requests } = this.#core;
    if (!requests.isExpected(fromId, requestId, nowMs)) return;
    const wasUseful = handleResponse(this.#core, fromId, response, nowMs);
    requests.completed(fromId, requestId, wasUseful, nowMs);
    this.#settle(nowMs);
  }

  /** The leader has appended records, which need not be durable yet. */
  appended(baseOffset: Offset, lastOffset: Offset, nowMs: MonotonicMs): void {
    invariant(this.#core.state.kind === 'leader', 'only a leader appends');
    this.#core.log.append(baseOffset, lastOffset, this.epoch);
    this.#settle(nowMs);
  }

  /** Everything before `endOffset` is durable. Call it only when the last `Ready` is done. */
  flushed(endOffset: Offset, nowMs: MonotonicMs): void {
    const core = this.#core;
    core.isFlushing = false;
    core.flushedEnd = Math.max(core.flushedEnd, Math.min(endOffset, core.log.endOffset));
    this.#settle(nowMs);
  }

  /** This node has applied all committed records before `endOffset`. */
  applied(endOffset: Offset, nowMs: MonotonicMs): void {
    this.#core.appliedEnd = Math.max(this.#core.appliedEnd ?? 0, endOffset);
    this.#settle(nowMs);
  }

  /** The fetched snapshot has replaced the log. `records` are its control records. */
  installed(id: OffsetAndEpoch, records: QuorumRecords, nowMs: MonotonicMs): void {
    const core = this.#core;
    invariant(core.isInstalling, 'a snapshot is installed only on request');
    core.isInstalling = false;
    core.log.startAtSnapshot(id);
    core.history.reset(records);
    core.flushedEnd = id.offset;
    core.highWatermark = Math.max(core.highWatermark ?? 0, id.offset);
    if (core.state.kind === 'follower') core.state.fetchingSnapshot = undefined;
    this.#settle(nowMs);
  }

  snapshotWritten(id: OffsetAndEpoch): void {
    this.#core.log.addSnapshot(id);
    this.#core.history.truncateBefore(id.offset);
  }

  /** Segments and snapshots before this snapshot were deleted. */
  deletedBefore(id: OffsetAndEpoch): void {
    this.#core.log.deleteBefore(id);
  }

  /** Resigns, if this node is the leader of this epoch. */
  resign(epoch: LeaderEpoch, nowMs: MonotonicMs): void {
    const { state } = this.#core;
    if (state.kind !== 'leader' || state.epoch !== epoch) return;
    state.isResignRequested = true;
    this.#settle(nowMs);
  }

  /** Resigns and stops being a candidate. `isDone` tells when the node can stop. */
  shutDown(nowMs: MonotonicMs): void {
    this.#core.isShuttingDown = true;
    this.#settle(nowMs);
  }

  get isDone(): boolean {
    const core = this.#core;
    const leaderId = currentLeader(core);
    return (
      !selfIsVoter(core) ||
      // Until there is a new leader, the others may need our vote.
      (leaderId !== undefined && leaderId !== core.self.id) ||
      !canElectAnotherLeader(core)
    );
  }

  /** For UpdateFeatures. Returns the error, or NONE. */
  upgradeKraftVersion(level: number, validateOnly: boolean, nowMs: MonotonicMs): ErrorName {
    const { state } = this.#core;
    if (state.kind !== 'leader') return 'NOT_LEADER_OR_FOLLOWER';
    const error = upgradeKraftVersion(this.#core, state, level, validateOnly);
    this.#settle(nowMs);
    return error;
  }

  /** Undefined unless this node leads. */
  status(nowMs: MonotonicMs): QuorumStatus | undefined {
    const { state } = this.#core;
    if (state.kind !== 'leader') return undefined;
    return {
      leaderId: state.self.id,
      epoch: state.epoch,
      highWatermark: state.highWatermark ?? -1,
      voters: [...state.voters.values()],
      observers: activeObservers(state, nowMs),
    };
  }

  /** Does everything that is due now, until the state no longer changes. */
  #settle(nowMs: MonotonicMs): void {
    for (let round = 0; ; round++) {
      invariant(round < 100, 'the state of the quorum settles');
      const before = this.#core.state;
      const atMs = poll(this.#core, nowMs);
      if (this.#core.state === before) {
        this.#nextTickAtMs = monotonicMs(Math.max(atMs, nowMs));
        return;
      }
    }
  }
}

/** Whether another voter could still win an election, with our vote and the available ones. */
function canElectAnotherLeader(core: Core): boolean {
  const voters = core.history.lastVoters;
  const others = [...voters.keys()].filter(
    (id) => id !== core.self.id && !core.unavailable.has(id),
  );
  return others.length > 0 && others.length + 1 >= majority(voters);
}

function poll(core: Core, nowMs: MonotonicMs): MonotonicMs {
  const { state } = core;
  switch (state.kind) {
    case 'unattached':
      return pollUnattached(core, state, nowMs);
    case 'prospective':
    case 'candidate':
      return pollElection(core, state, nowMs);
    case 'follower':
      return pollFollower(core, state, nowMs);
    case 'leader':
      return pollLeader(core, state, nowMs);
    case 'resigned':
      return pollResigned(core, state, nowMs);
  }
}

/** Undefined if the response follows later. */
function handleRequest(
  core: Core,
  ticket: Ticket,
  request: QuorumRequest,
  nowMs: MonotonicMs,
): QuorumResponse | undefined {
  switch (request.kind) {
    case 'vote':
      return handleVoteRequest(core, request, nowMs);
    case 'begin-quorum-epoch':
      return handleBeginQuorumEpochRequest(core, request, nowMs);
    case 'end-quorum-epoch':
      return handleEndQuorumEpochRequest(core, request, nowMs);
    case 'fetch':
      return handleFetchRequest(core, ticket, request, nowMs);
    case 'fetch-snapshot':
      return handleFetchSnapshotRequest(core, request, nowMs);
    case 'add-voter':
      return handleAddVoterRequest(core, ticket, request, nowMs);
    case 'remove-voter':
      return handleRemoveVoterRequest(core, ticket, request, nowMs);
    case 'update-voter':
      return handleUpdateVoterRequest(core, request, nowMs);
    default:
      return unreachable(request, 'a request of an unknown kind');
  }
}
