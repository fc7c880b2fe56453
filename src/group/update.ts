/** Collects what one input does to one group of any type: records, responses, timers, log lines. */
import { after } from '../base/times';
import type { Settings } from '../settings/settings';
import type { Effect, Ticket, TimerName } from '../state-machine/machine';
import type { GroupChange, GroupDecision, GroupEnv } from './group';
import type { RebalanceCause, RebalanceProgress } from './rebalance-history';
import type { GroupRecord } from './records';

export class GroupUpdate {
  protected readonly records: GroupRecord[] = [];
  protected readonly changes: GroupChange[] = [];
  protected readonly effects: Effect[] = [];

  constructor(
    readonly groupId: string,
    readonly env: GroupEnv,
    readonly settings: Settings,
  ) {}

  write(record: GroupRecord): void {
    this.records.push(record);
  }

  get hasRecords(): boolean {
    return this.records.length > 0;
  }

  respond(ticket: Ticket, response: unknown): void {
    this.effects.push({ kind: 'respond', ticket, response });
  }

  setTimer(name: TimerName, inMs: number): void {
    this.effects.push({ kind: 'set-timer', name, atMs: after(this.env.nowMs, inMs) });
  }

  cancelTimer(name: TimerName): void {
    this.effects.push({ kind: 'cancel-timer', name });
  }

  log(
    level: 'debug' | 'info' | 'warn' | 'error',
    event: string,
    fields: Readonly<Record<string, unknown>>,
  ): void {
    this.effects.push({ kind: 'log', level, event, fields: { group: this.groupId, ...fields } });
  }

  /** Logs the cause in one line with `fields`, and starts an entry in the group's timeline. */
  reportRebalance(cause: RebalanceCause, fields: Record<string, number>): void {
    const { member, reason } = cause;
    const { memberId, clientId, clientHost } = member ?? {};
    const client = member && { memberId, clientId, clientHost };
    this.log('info', 'rebalance started', { ...fields, ...client, reason });
    this.addToTimeline({ cause });
  }

  addToTimeline(progress: RebalanceProgress): void {
    const { groupId, env } = this;
    this.changes.push({ kind: 'rebalance', groupId, atMs: env.wallMs, progress });
  }

  /** Merges `decision` into this update. */
  include({ records, soft, effects }: GroupDecision): void {
    for (const record of records) this.records.push(record);
    for (const change of soft) this.changes.push(change);
    for (const effect of effects) this.effects.push(effect);
  }

  /** `readsAt`: the newest offset that the responses depend on. */
  decision(readsAt: number): GroupDecision {
    return { records: this.records, soft: this.changes, effects: this.effects, readsAt };
  }
}

/** Merges the decisions, in order. */
export function combine(decisions: readonly GroupDecision[]): GroupDecision {
  return {
    records: decisions.flatMap((decision) => decision.records),
    soft: decisions.flatMap((decision) => decision.soft),
    effects: decisions.flatMap((decision) => decision.effects),
  };
}
