/** Collects what one input does to one group of any kind: records, responses, timers, log lines. */
import { after } from '../base/times';
import type { Effect, Ticket, TimerName } from '../machine/machine';
import type { Settings } from '../settings/settings';
import type { GroupChange, GroupDecision, GroupNow } from './group';
import type { GroupRecord } from './records';

/** Why a group rebalances. */
export interface RebalanceCause {
  readonly reason: string;
  /** Absent if no member caused it. */
  readonly member?: Readonly<Record<'memberId' | 'clientId' | 'clientHost', string>> | undefined;
}

export class GroupUpdate {
  protected readonly records: GroupRecord[] = [];
  protected readonly changes: GroupChange[] = [];
  protected readonly effects: Effect[] = [];

  constructor(
    readonly groupId: string,
    readonly now: GroupNow,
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
    this.effects.push({ kind: 'set-timer', name, atMs: after(this.now.nowMs, inMs) });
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

  /** Logs the cause in one line with `fields`, and keeps it for the group's description. */
  reportRebalance({ member, reason }: RebalanceCause, fields: Record<string, number>): void {
    const { memberId = '', clientId = '', clientHost = '' } = member ?? {};
    const client = { memberId, clientId, clientHost };
    this.log('info', 'rebalance started', { ...fields, ...(member && client), reason });
    const rebalance = { timestampMs: this.now.wallMs, ...client, reason };
    this.changes.push({ kind: 'rebalance', groupId: this.groupId, rebalance });
  }

  /** Also does all that `decision` does. */
  include({ records, soft, effects }: GroupDecision): void {
    for (const record of records) this.records.push(record);
    for (const change of soft) this.changes.push(change);
    for (const effect of effects) this.effects.push(effect);
  }

  /** `readsAt`: the offset of the newest record that the responses show. */
  decision(readsAt: number): GroupDecision {
    return { records: this.records, soft: this.changes, effects: this.effects, readsAt };
  }
}

/** One decision that does what all of them do, in order. */
export function combine(decisions: readonly GroupDecision[]): GroupDecision {
  return {
    records: decisions.flatMap((decision) => decision.records),
    soft: decisions.flatMap((decision) => decision.soft),
    effects: decisions.flatMap((decision) => decision.effects),
  };
}
