/**
 * The state machine of the active controller: handles requests and timers and returns the records
 * to write. It has no I/O.
 */
import type { BrokerEpoch, NodeId, Offset } from '../base/ids';
import { invariant } from '../base/invariant';
import { after, type MonotonicMs, monotonicMs } from '../base/times';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import type { AnyApi } from '../protocol/api';
import { ApiError } from '../protocol/errors';
import type { Decider, Decision, Effect, StateMachine, Ticket } from '../state-machine/machine';
import { activationRecords } from './activation';
import { type BrokerSessionChange, BrokerSessions } from './broker-sessions';
import {
  ControllerContext,
  type ControllerEnv,
  type ControllerSettings,
  type RequestClient,
} from './context';
import { logLines, warn } from './log-lines';
import { inTransactionIfLarge } from './metadata-transactions';
import { fenceBroker } from './partitions/leader-and-isr-updates';
import { handlerOf } from './request-handlers';
import { removeExpiredTokens } from './requests/delegation-tokens';
import { balanceLeaders, electUncleanLeaders } from './requests/elect-leaders';
import { type CommittedState, ControllerState } from './state';

export type ControllerDecision = Decision<MetadataRecord, BrokerSessionChange>;

/** Exists from when the controller becomes active until it is deactivated. */
export class ControllerStateMachine
  implements
    StateMachine<MetadataRecord, BrokerSessionChange, ControllerEnv>,
    Decider<MetadataRecord, BrokerSessionChange, ControllerEnv>
{
  readonly state: ControllerState;
  readonly soft: BrokerSessions;
  readonly decider = this;
  private readonly previous: CommittedState['previousController'];

  constructor(
    committed: CommittedState,
    private readonly settings: ControllerSettings,
    private readonly bootstrap: readonly MetadataRecord[],
  ) {
    this.state = new ControllerState(committed);
    this.previous = committed.previousController;
    this.soft = new BrokerSessions(settings.brokerSessionTimeoutMs);
  }

  /** The current state as request handlers see it; for tests and metrics. */
  get context(): ControllerContext {
    const { state, soft, settings } = this;
    return new ControllerContext(state.image, state.indexes, soft, settings, (broker) =>
      state.registrationOffset(broker),
    );
  }

  /** Handles a request of an API in `request-handlers.ts`. */
  handleRequest(
    api: AnyApi,
    request: unknown,
    client: RequestClient,
    ticket: Ticket,
    env: ControllerEnv,
  ): ControllerDecision {
    const handle = handlerOf(api);
    invariant(handle !== undefined, `the controller does not handle ${api.name}`);
    const { context } = this;
    const respond = (response: unknown): Effect => ({ kind: 'respond', ticket, response });
    try {
      const { records, response, soft = [] } = handle(context, request, { ...env, ...client });
      const timers = this.sessionTimers(soft);
      return this.decide(records, soft, [respond(response), ...timers]);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const response = api.errorResponse(request, error.code, client.apiVersion, error.message);
      return this.decide([], [], [respond(response)]);
    }
  }

  /** The connections of the broker show that it has stopped: fence it and end its session. */
  onBrokerLost(broker: NodeId, epoch: BrokerEpoch, ticket: Ticket): ControllerDecision {
    const { context } = this;
    const registered = context.image.broker(broker);
    const isCurrent = registered?.epoch === epoch;
    const records = isCurrent && !registered.isFenced ? fenceBroker(context, broker) : [];
    const soft: BrokerSessionChange[] = isCurrent ? [{ kind: 'expired', broker }] : [];
    return this.decide(records, soft, [{ kind: 'respond', ticket, response: undefined }]);
  }

  onMetadataApplied(broker: NodeId, offset: Offset, ticket: Ticket): ControllerDecision {
    const soft: BrokerSessionChange[] = [{ kind: 'applied', broker, offset }];
    return this.decide([], soft, [{ kind: 'respond', ticket, response: undefined }]);
  }

  /** Writes records outside of any request. */
  write(records: readonly MetadataRecord[], ticket: Ticket): ControllerDecision {
    return this.decide(records, [], [{ kind: 'respond', ticket, response: undefined }]);
  }

  onLoaded(env: ControllerEnv): ControllerDecision {
    const { state, settings } = this;
    const { image } = state;
    const records = activationRecords({
      metadataVersion: image.metadataVersion,
      hasOpenTransaction: state.hasOpenTransaction,
      bootstrap: this.bootstrap,
      minInsyncReplicas: this.context.staticMinInsyncReplicas,
    });
    // Brokers that were alive get a new session, because this controller has not received
    // heartbeats yet.
    const soft = [...image.brokers.values()].flatMap(({ id: broker, epoch, isFenced }) => {
      const registered: BrokerSessionChange = { kind: 'registered', broker, epoch };
      const atMs = this.sessionStartMs(broker, env);
      const started: BrokerSessionChange = { kind: 'session-started', broker, epoch, atMs };
      return isFenced ? [registered] : [registered, started];
    });
    const timers: Effect[] = this.sessionTimers(soft);
    if (settings.autoLeaderRebalanceEnable) {
      timers.push(timer('balance', env, settings.leaderImbalanceCheckIntervalMs));
    }
    timers.push(timer('unclean', env, settings.uncleanLeaderElectionCheckIntervalMs));
    timers.push(timer('tokens', env, settings.delegationTokens.expiryCheckIntervalMs));
    return this.decide(records, soft, timers);
  }

  onTimer(name: string, env: ControllerEnv): ControllerDecision {
    const { context, settings } = this;
    switch (name) {
      case 'sessions':
        return this.expire(context, env);
      case 'balance':
        return this.decide(
          balanceLeaders(context),
          [],
          [timer(name, env, settings.leaderImbalanceCheckIntervalMs)],
        );
      case 'unclean':
        return this.decide(
          electUncleanLeaders(context),
          [],
          [timer(name, env, settings.uncleanLeaderElectionCheckIntervalMs)],
        );
      case 'tokens': {
        const { records, isComplete } = removeExpiredTokens(context.image, env.wallMs);
        const delayMs = isComplete ? settings.delegationTokens.expiryCheckIntervalMs : 0;
        return this.decide(records, [], [timer(name, env, delayMs)]);
      }
      default:
        return invariant(false, `unknown timer of the controller: ${name}`) as never;
    }
  }

  onResponse(): never {
    invariant(false, 'the controller sends no requests');
  }

  /** Fences one broker whose session has expired. The timer fires again for the next one. */
  private expire(context: ControllerContext, env: ControllerEnv): ControllerDecision {
    const [broker] = context.sessions.expired(env.nowMs);
    if (broker === undefined) {
      const atMs = context.sessions.nextExpiryMs();
      return this.decide([], [], atMs === undefined ? [] : [sessionTimer(atMs)]);
    }
    const registered = context.image.broker(broker);
    const isUp = registered !== undefined && !registered.isFenced;
    const records = isUp ? fenceBroker(context, broker) : [];
    const gone: BrokerSessionChange =
      registered === undefined ? { kind: 'unregistered', broker } : { kind: 'expired', broker };
    const lines = isUp ? [warn('broker session expired', { brokerId: broker })] : [];
    return this.decide(records, [gone], [...lines, sessionTimer(env.nowMs)]);
  }

  /**
   * When the session of a broker starts on a new controller. If the broker runs on the node of the
   * previous controller, the session starts when this node last heard from it, because its failure
   * may be why the controller changed. It still has at least half a session left.
   */
  private sessionStartMs(broker: NodeId, { nowMs }: ControllerEnv): MonotonicMs {
    const { previous } = this;
    if (previous?.nodeId !== broker) return nowMs;
    const earliestMs = nowMs - this.settings.brokerSessionTimeoutMs / 2;
    return monotonicMs(Math.max(previous.atMs, earliestMs));
  }

  /** Starts the session timer with the first session. */
  private sessionTimers(soft: readonly BrokerSessionChange[]): Effect[] {
    if (this.soft.nextExpiryMs() !== undefined) return [];
    const contacts = soft.flatMap((change) =>
      change.kind === 'heartbeat' || change.kind === 'session-started' ? [change.atMs] : [],
    );
    if (contacts.length === 0) return [];
    const firstMs = monotonicMs(Math.min(...contacts));
    return [sessionTimer(after(firstMs, this.settings.brokerSessionTimeoutMs))];
  }

  /** Every response waits until the state that it was computed from is committed. */
  private decide(
    records: readonly MetadataRecord[],
    soft: readonly BrokerSessionChange[],
    effects: readonly Effect[],
  ): ControllerDecision {
    const { image } = this.state;
    const lines = logLines(records, image);
    return {
      records: inTransactionIfLarge(records, image.metadataVersion),
      soft,
      effects: [...lines, ...effects],
      readsAt: image.offset,
    };
  }
}

const timer = (name: string, { nowMs }: ControllerEnv, delayMs: number): Effect => ({
  kind: 'set-timer',
  name,
  atMs: after(nowMs, delayMs),
});

/** The session is still valid at its last millisecond, so the timer fires 1 ms later. */
const sessionTimer = (atMs: number): Effect => ({
  kind: 'set-timer',
  name: 'sessions',
  atMs: monotonicMs(atMs + 1),
});
