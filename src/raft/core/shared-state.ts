/**
 * The state that all files of the core share, and the outbox (`Ready`) in which they put what the
 * client has to write, send and log.
 */
import type { LeaderEpoch, NodeId, Offset } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import type { Logger } from '../../platform/platform';
import { type ElectionState, type EpochState, electionStateOf, leaderOf } from './epoch-state';
import type { LeaderContact } from './leader-state';
import type { LogView, OffsetAndEpoch } from './log-view';
import type {
  ControlRecord,
  CurrentLeader,
  FetchedBatch,
  OutboundRequest,
  QuorumResponse,
} from './messages';
import type { RequestId, RequestManager } from './request-manager';
import {
  type Destination,
  destinationOf,
  type Endpoint,
  isOnlyVoter,
  isVoter,
  type ReplicaKey,
  type Voter,
} from './voter-set';
import type { VoterSetHistory } from './voter-set-history';

/** The event of the log line for each new state, with its epoch and leader. */
export const QUORUM_STATE_CHANGED = 'quorum state changed';

/** The levels of the feature kraft.version that this release supports. */
export const MIN_KRAFT_VERSION = 0;
export const MAX_KRAFT_VERSION = 1;

export interface RaftSettings {
  readonly electionTimeoutMs: number;
  readonly electionBackoffMaxMs: number;
  readonly fetchTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  /** How long the leader may delay the response to our Fetch. */
  readonly fetchMaxWaitMs: number;
  readonly fetchMaxBytes: number;
  readonly fetchSnapshotMaxBytes: number;
  readonly autoJoinIsEnabled: boolean;
}

/** Identifies a request of another node until the core responds to it; the client chooses it. */
export type Ticket = number;

/** A change of the log, its snapshots or what is durable. */
export type LogOperation =
  /** Append these records as one batch. */
  | {
      readonly kind: 'append-control';
      readonly baseOffset: Offset;
      readonly epoch: LeaderEpoch;
      readonly records: readonly ControlRecord[];
    }
  | { readonly kind: 'append-fetched'; readonly batches: readonly FetchedBatch[] }
  | { readonly kind: 'truncate'; readonly offset: Offset }
  /** Start an fsync, and call `flushed` when it is done. */
  | { readonly kind: 'flush' }
  | { readonly kind: 'begin-snapshot'; readonly id: OffsetAndEpoch }
  | {
      readonly kind: 'append-snapshot';
      readonly id: OffsetAndEpoch;
      readonly position: number;
      readonly bytes: Uint8Array;
    }
  | { readonly kind: 'drop-snapshot'; readonly id: OffsetAndEpoch }
  /** The snapshot is complete: replace the log with it, then call `installed`. */
  | { readonly kind: 'install-snapshot'; readonly id: OffsetAndEpoch };

export interface Send {
  readonly to: Destination;
  readonly requestId: RequestId;
  readonly request: OutboundRequest;
}

interface Reply {
  readonly ticket: Ticket;
  readonly response: QuorumResponse;
}

export interface LogLine {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly event: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** The actions that the client must perform, strictly in the order of the fields. */
export interface Ready {
  /** Must be durable before anything else happens. */
  readonly electionState: ElectionState | undefined;
  readonly log: readonly LogOperation[];
  readonly sends: readonly Send[];
  readonly replies: readonly Reply[];
  readonly lines: readonly LogLine[];
}

/** A state that the node leaves at once, as when the only voter starts, is logged as debug. */
export function writeLogLines(log: Logger, { lines }: Ready): void {
  lines.forEach(({ level, event, fields }, index) => {
    const isPassing =
      event === QUORUM_STATE_CHANGED && lines[index + 1]?.event === QUORUM_STATE_CHANGED;
    // A voter without a majority repeats the same state changes about every second.
    if (isPassing) log.debug(event, fields);
    else log.recurring(level, event, fields, JSON.stringify(fields));
  });
}

export interface Outbox {
  electionState: ElectionState | undefined;
  log: LogOperation[];
  sends: Send[];
  replies: Reply[];
  lines: LogLine[];
}

export const emptyOutbox = (): Outbox => ({
  electionState: undefined,
  log: [],
  sends: [],
  replies: [],
  lines: [],
});

export interface Core {
  readonly clusterId: string;
  readonly self: ReplicaKey;
  readonly canBecomeVoter: boolean;
  /** The controller listeners of this node. */
  readonly endpoints: readonly Endpoint[];
  /** The listener that the voters use among themselves. */
  readonly listenerName: string;
  readonly settings: RaftSettings;
  readonly below: (bound: number) => number;
  readonly requests: RequestManager;
  /** Voters that cannot take over while this node shuts down: unreachable or shutting down too. */
  readonly unavailable: Set<NodeId>;
  /** The last leader that this node fetched from. */
  leaderContact: LeaderContact | undefined;
  /** The number of consecutive elections in which this node was denied a vote. */
  lostElections: number;
  /** How many elections and pre-votes have timed out since this node last found a leader. */
  timedOutElections: number;
  readonly log: LogView;
  readonly history: VoterSetHistory;
  state: EpochState;
  /** The highest high watermark that this node has known since it started. */
  highWatermark: Offset | undefined;
  /** Whether the log has reached the leader's high watermark at least once since startup. */
  isCaughtUp: boolean;
  /**
   * The end (exclusive) of the committed records that this node has applied. It is reported to the
   * leader as this node's high watermark. Undefined if the client does not report it.
   */
  appliedEnd: Offset | undefined;
  /** Fetch offset and time of the last Fetch. */
  lastFetch: { readonly offset: Offset; readonly atMs: MonotonicMs } | undefined;
  flushedEnd: Offset;
  isFlushing: boolean;
  /** A fetched snapshot is replacing the log; until it has, the log must not change. */
  isInstalling: boolean;
  isShuttingDown: boolean;
  out: Outbox;
}

export const selfIsVoter = (core: Core): boolean => isVoter(core.history.lastVoters, core.self);
export const selfIsOnlyVoter = (core: Core): boolean =>
  isOnlyVoter(core.history.lastVoters, core.self);

export const selfAsVoter = (core: Core): Voter => ({
  key: core.self,
  endpoints: core.endpoints,
  minKraftVersion: MIN_KRAFT_VERSION,
  maxKraftVersion: MAX_KRAFT_VERSION,
});

export const currentLeader = (core: Core): NodeId | undefined => leaderOf(core.state, core.self.id);

/** The leader as this node names it in its responses. */
export function knownLeader(core: Core): CurrentLeader {
  const { state } = core;
  const endpoints =
    state.kind === 'follower' || state.kind === 'prospective'
      ? state.leaderEndpoints
      : state.kind === 'leader' || state.kind === 'resigned'
        ? core.endpoints
        : [];
  return { leaderId: currentLeader(core), epoch: state.epoch, endpoints };
}

/** Changes the state, and saves epoch, leader and vote before anything else is sent. */
export function setStateDurably(core: Core, state: EpochState): void {
  setState(core, state);
  const { lastVoters, lastKraftVersion } = core.history;
  core.out.electionState = electionStateOf(state, core.self, lastVoters, lastKraftVersion);
}

export function setState(core: Core, state: EpochState): void {
  logEvent(core, 'info', QUORUM_STATE_CHANGED, {
    state: state.kind,
    epoch: state.epoch,
    leaderId: leaderOf(state, core.self.id),
    from: core.state.kind,
  });
  core.state = state;
}

export function respond(core: Core, ticket: Ticket, response: QuorumResponse): void {
  core.out.replies.push({ ticket, response });
}

export function logEvent(
  core: Core,
  level: LogLine['level'],
  event: string,
  fields: LogLine['fields'],
): void {
  core.out.lines.push({ level, event, fields });
}

/**
 * Sends a request, unless the node has yet to respond to the last one or a backoff applies. Returns
 * when to try again.
 */
export function trySend(
  core: Core,
  to: Destination,
  nowMs: MonotonicMs,
  request: () => OutboundRequest,
): MonotonicMs {
  if (core.requests.isReady(to.id, nowMs)) {
    const requestId = core.requests.sent(to.id, nowMs);
    core.out.sends.push({ to, requestId, request: request() });
  }
  return core.requests.readyAtMs(to.id, nowMs);
}

/** Undefined if the voter has no endpoint for the listener that the voters use. */
export function destinationOfVoter(core: Core, id: NodeId): Destination | undefined {
  const endpoints = core.history.lastVoters.get(id)?.endpoints ?? [];
  const destination = destinationOf(id, endpoints, core.listenerName);
  if (destination === undefined) {
    const { listenerName } = core;
    logEvent(core, 'error', 'voter has no endpoint for the listener', { id, listenerName });
  }
  return destination;
}

/** Requests an fsync, unless one is under way or the whole log is durable. */
export function requestFlush(core: Core): void {
  if (core.isFlushing || core.flushedEnd >= core.log.endOffset) return;
  core.isFlushing = true;
  core.out.log.push({ kind: 'flush' });
}

/** Appends control records as the leader. New voters and levels apply at once. */
export function appendControlRecords(
  core: Core,
  epoch: LeaderEpoch,
  records: readonly ControlRecord[],
): Offset {
  const baseOffset = core.log.endOffset;
  core.out.log.push({ kind: 'append-control', baseOffset, epoch, records });
  core.log.append(baseOffset, baseOffset + records.length - 1, epoch);
  for (const [delta, record] of records.entries()) {
    const offset = baseOffset + delta;
    if (record.kind === 'kraft-version') {
      core.history.add({ kraftVersion: { offset, level: record.level } });
    } else if (record.kind === 'voters') {
      core.history.add({ voters: { offset, set: record.voters } });
    }
  }
  return baseOffset + records.length - 1;
}

/**
 * Between one and two election timeouts, so that elections rarely start at the same time. A timeout
 * below the maximum backoff doubles each time that it expires. Otherwise no election could
 * succeed on a disk that needs longer than the timeout to save the votes.
 */
export const randomElectionTimeoutMs = (core: Core): number => {
  const { electionTimeoutMs, electionBackoffMaxMs } = core.settings;
  if (electionTimeoutMs === 0) return 0;
  const backoffMs = Math.min(electionTimeoutMs * 2 ** core.timedOutElections, electionBackoffMaxMs);
  const timeoutMs = Math.max(electionTimeoutMs, backoffMs);
  return timeoutMs + core.below(timeoutMs);
};
