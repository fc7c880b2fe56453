/**
 * Runs the core of node 1, for tables of cases and for the fields that stories do not show. It
 * starts in epoch 4. Its log has the offsets 0 to 2 in epoch 1, and 3 to 6 in epoch 3.
 */
import { invariant } from '../../../src/base/invariant';
import { after, type MonotonicMs, monotonicMs } from '../../../src/base/times';
import type { ElectionState } from '../../../src/raft/core/epoch-state';
import { type LogShape, LogView } from '../../../src/raft/core/log-view';
import type {
  InboundResponse,
  QuorumRequest,
  QuorumResponse,
} from '../../../src/raft/core/messages';
import { Raft, type RaftOptions } from '../../../src/raft/core/raft';
import type { LogOperation, RaftSettings, Send } from '../../../src/raft/core/shared-state';
import { staticVoterSet, type Voter, voterSet } from '../../../src/raft/core/voter-set';
import { VoterSetHistory } from '../../../src/raft/core/voter-set-history';
import { endpointsOf, keyOf, leaderOf, requests, responses, voterOf } from './messages';

export const START_MS = 10_000;
/** Random numbers are in the middle of their range, so this is 1.5 times the setting. */
export const ELECTION_MS = 1500;
export const FETCH_TIMEOUT_MS = 2000;
export const REQUEST_TIMEOUT_MS = 1800;
export const BACKOFF_MS = 20;
export const BOOTSTRAP_ID = -2;

const SETTINGS: RaftSettings = {
  electionTimeoutMs: 1000,
  electionBackoffMaxMs: 800,
  fetchTimeoutMs: FETCH_TIMEOUT_MS,
  requestTimeoutMs: REQUEST_TIMEOUT_MS,
  retryBackoffMs: BACKOFF_MS,
  fetchMaxWaitMs: 500,
  fetchMaxBytes: 1000,
  fetchSnapshotMaxBytes: 100,
  autoJoinIsEnabled: false,
};

export interface DriverOptions extends Partial<Omit<RaftOptions, 'settings'>> {
  /** Default: 1, 2 and 3. */
  readonly voters?: readonly (number | Voter)[];
  readonly isStatic?: boolean;
  readonly saved?: Partial<ElectionState>;
  readonly settings?: Partial<RaftSettings>;
}

export function createLogView(changes: Partial<LogShape> = {}): LogView {
  const epochs = [
    { epoch: 1, startOffset: 0 },
    { epoch: 3, startOffset: 3 },
  ];
  return new LogView({ startOffset: 0, endOffset: 7, epochs, snapshots: [], ...changes });
}

function createHistory({ voters = [1, 2, 3], isStatic }: DriverOptions): VoterSetHistory {
  const set = voterSet(voters.map((voter) => (typeof voter === 'number' ? voterOf(voter) : voter)));
  if (isStatic) {
    const servers = [...set.keys()].map((id) => ({ id, host: `host-${id}`, port: 9093 }));
    return new VoterSetHistory(staticVoterSet('CONTROLLER', servers));
  }
  const history = new VoterSetHistory(new Map());
  history.add({ kraftVersion: { offset: 0, level: 1 }, voters: { offset: 0, set } });
  return history;
}

export class Driver {
  readonly raft: Raft;
  nowMs = monotonicMs(START_MS);
  /** Whether only the test reports that a flush is done. */
  isFlushHeld = false;
  /** This and the next three fields have the actions that the last call has caused. */
  saved: ElectionState | undefined;
  operations: LogOperation[] = [];
  sent: string[] = [];
  responses: QuorumResponse[] = [];
  readonly #lastSends = new Map<number, Send>();
  #lastTicket = 0;

  constructor(options: DriverOptions = {}) {
    const saved = { epoch: 4, leaderId: undefined, voted: undefined, voters: [], kraftVersion: 1 };
    const raftOptions: RaftOptions = {
      clusterId: 'cluster',
      self: keyOf(1),
      canBecomeVoter: true,
      endpoints: endpointsOf(1),
      listenerName: 'CONTROLLER',
      bootstrapServers: [{ id: BOOTSTRAP_ID, host: 'bootstrap', port: 9093 }],
      below: (bound) => Math.floor(bound / 2),
      log: createLogView(),
      history: createHistory(options),
      electionState: { ...saved, ...options.saved },
      ...options,
      settings: { ...SETTINGS, ...options.settings },
    };
    this.raft = new Raft(raftOptions, this.nowMs);
    this.#drain();
  }

  get state(): string {
    return `${this.raft.state.kind} in ${this.raft.epoch}`;
  }

  /** Calls the core, and collects the resulting actions. */
  run<Result>(call: (raft: Raft, nowMs: MonotonicMs) => Result): Result {
    this.saved = undefined;
    this.operations = [];
    this.sent = [];
    this.responses = [];
    const result = call(this.raft, this.nowMs);
    this.#drain();
    return result;
  }

  /** Returns the first response that the request causes. */
  request(request: QuorumRequest): QuorumResponse | undefined {
    this.run((raft, nowMs) => raft.handleRequest(++this.#lastTicket, request, nowMs));
    return this.responses[0];
  }

  lastSendTo(id: number): Send {
    const send = this.#lastSends.get(id);
    invariant(send !== undefined, `node ${id} has received a request`);
    return send;
  }

  respond(id: number, response: InboundResponse, { requestId } = this.lastSendTo(id)): void {
    this.run((raft, nowMs) => raft.handleResponse(id, requestId, response, nowMs));
  }

  voteFrom(id: number, isGranted: boolean): void {
    this.respond(id, responses.vote({ isGranted, leader: leaderOf(undefined, this.raft.epoch) }));
  }

  fetchFrom(id: number, fetchOffset = this.raft.log.endOffset): void {
    this.request(requests.fetch({ replica: keyOf(id), fetchOffset }));
  }

  appendRecord(): void {
    const offset = this.raft.log.endOffset;
    this.run((raft, nowMs) => raft.appended(offset, offset, nowMs));
  }

  shutDown(): void {
    this.run((raft, nowMs) => raft.shutDown(nowMs));
  }

  wait(ms: number): void {
    const untilMs = after(this.nowMs, ms);
    this.run(() => {
      while (this.raft.nextTickAtMs <= untilMs) this.#tick();
    });
    this.nowMs = untilMs;
  }

  /** Returns how many milliseconds pass until the next state. */
  waitForTransition(): number {
    return this.run((raft, startMs) => {
      const { state } = raft;
      while (raft.state === state) {
        invariant(raft.nextTickAtMs < startMs + 60_000, 'the state changes');
        this.#tick();
      }
      return this.nowMs - startMs;
    });
  }

  #tick(): void {
    this.nowMs = this.raft.nextTickAtMs;
    this.raft.tick(this.nowMs);
    this.#drain();
  }

  #drain(): void {
    for (let ready = this.raft.takeReady(); ready !== undefined; ready = this.raft.takeReady()) {
      this.saved = ready.electionState ?? this.saved;
      this.operations.push(...ready.log);
      this.responses.push(...ready.replies.map(({ response }) => response));
      for (const send of ready.sends) {
        this.#lastSends.set(send.to.id, send);
        this.sent.push(
          `${send.request.kind} to ${send.to.id === BOOTSTRAP_ID ? 'bootstrap' : send.to.id}`,
        );
      }
      if (!this.isFlushHeld && ready.log.some(({ kind }) => kind === 'flush')) {
        this.raft.flushed(this.raft.log.endOffset, this.nowMs);
      }
    }
    invariant(this.raft.nextTickAtMs > this.nowMs, 'the core has done everything that is due');
  }
}

/** Starts a node that has just entered a state. */
export const start = {
  unattached: (options?: DriverOptions) => new Driver(options),
  follower: (options?: DriverOptions) => new Driver({ saved: { leaderId: 2 }, ...options }),
  candidate: (options?: DriverOptions) => new Driver({ saved: { voted: keyOf(1) }, ...options }),
  prospective(options?: DriverOptions): Driver {
    const node = new Driver(options);
    node.waitForTransition();
    return node;
  },
  /** Its LeaderChange record has the offset 7, and is not committed. */
  leader(options?: DriverOptions): Driver {
    const node = start.candidate(options);
    for (let id = 2; node.raft.state.kind !== 'leader'; id++) node.voteFrom(id, true);
    return node;
  },
  resigned(options?: DriverOptions): Driver {
    const node = start.leader(options);
    node.run((raft, nowMs) => raft.resign(4, nowMs));
    return node;
  },
};
