/** A group coordinator whose decisions a test can inspect: their records, timers and jobs. */
import type { AssignorRun } from '../../src/group/epochs/update';
import type { GroupDecision, GroupEnv } from '../../src/group/group';
import type { Groups } from '../../src/group/groups';
import type { GroupRecord } from '../../src/group/records';
import { EXPIRATION_TIMER, parseGroupTimer } from '../../src/group/timers';
import { RESOURCE_TYPES } from '../../src/metadata/image/config-resources';
import { type Effect, emptyDecision, type Ticket } from '../../src/state-machine/machine';
import { config } from '../metadata/record-builders';
import { formatRecord } from './consumer-story';
import { GroupDriver } from './group-driver';

export type Overrides = Readonly<Record<string, unknown>>;

/** It starts with the topics `t` and `u` of 2 partitions each, and delays no assignment. */
export class EpochCoordinator extends GroupDriver {
  lastDecision: GroupDecision = emptyDecision;
  /** The assignments that the worker thread has yet to compute. */
  readonly jobs: Extract<Effect, { kind: 'send' }>[] = [];
  readonly #deadlinesMs = new Map<string, number>();
  #nextId = 1;

  constructor(private readonly overrides: Overrides = {}) {
    super({
      'group.share.assignment.interval.ms': 0,
      'group.streams.assignment.interval.ms': 0,
      'group.streams.initial.rebalance.delay.ms': 0,
      ...overrides,
    });
    for (const name of ['t', 'u']) this.addPartitions(name, 2, 1);
  }

  get groups(): Groups {
    return this.machine.decider;
  }

  /** The records of the last decision, as stories show them. */
  get written(): string[] {
    return this.lastDecision.records.map(formatRecord);
  }

  /** The milliseconds until each timer of a group expires, by a name such as `session A`. */
  get timers(): Record<string, number> {
    const timers: Record<string, number> = {};
    for (const [name, atMs] of this.#deadlinesMs) {
      const { groupId: _, ...timer } = parseGroupTimer(name);
      timers[Object.values(timer).join(' ').trim()] = atMs - this.waitedMs;
    }
    return timers;
  }

  get lastRebalance() {
    return this.groups.timelineOf('g').rebalances.at(-1);
  }

  override now(): GroupEnv {
    return { ...super.now(), newUuid: () => String(this.#nextId++) };
  }

  /** The value of the newest record of this type. */
  stored(type: GroupRecord['type']) {
    return this.records.filter((record) => record.type === type).at(-1)?.value;
  }

  configureGroup(name: string, value: string): void {
    this.changeImage([config(RESOURCE_TYPES.group, 'g', name, value)]);
  }

  request<Response>(decide: (groups: Groups, ticket: Ticket, env: GroupEnv) => GroupDecision) {
    this.#apply(decide(this.groups, 1 as Ticket, this.now()));
    const effect = this.lastDecision.effects.find((one) => one.kind === 'respond');
    return effect?.response as Response;
  }

  /** Timers that are due expire at the end of the duration. */
  advance(durationMs: number): void {
    this.waitedMs += durationMs;
    for (const [name, atMs] of this.#deadlinesMs) {
      if (atMs > this.waitedMs) continue;
      this.#deadlinesMs.delete(name);
      this.#apply(this.groups.onTimer(name, this.now()));
    }
  }

  finishJob(): void {
    const job = this.jobs.shift();
    if (job === undefined) throw new Error('the worker has no job');
    const { task, input } = job.request as AssignorRun;
    const response = task.work(input as never);
    this.#apply(this.groups.onResponse(job.id, { kind: 'response', response }, this.now()));
  }

  replay(records: readonly GroupRecord[]): void {
    for (const record of records) {
      this.machine.state.replay(record, { offset: this.records.push(record) - 1 });
    }
  }

  /** A new coordinator that has loaded the records of this one. */
  failOver(): EpochCoordinator {
    const next = new EpochCoordinator(this.overrides);
    next.image = this.image;
    next.waitedMs = this.waitedMs;
    next.replay(this.records);
    next.#apply(next.groups.onLoaded(next.now()));
    next.#deadlinesMs.delete(EXPIRATION_TIMER);
    return next;
  }

  #apply(decision: GroupDecision): void {
    this.lastDecision = decision;
    this.replay(decision.records);
    for (const change of decision.soft) this.machine.soft.apply(change);
    for (const effect of decision.effects) {
      if (effect.kind === 'set-timer') this.#deadlinesMs.set(effect.name, effect.atMs);
      else if (effect.kind === 'cancel-timer') this.#deadlinesMs.delete(effect.name);
      else if (effect.kind === 'send') this.jobs.push(effect);
    }
  }
}
