/** One phase of a check: records the service's writes and commits, and injects the faults. */
import { deferred } from '../../base/deferred';
import type { Offset, TopicPartition } from '../../base/ids';
import type { Clock } from '../../platform/platform';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { EndTxn } from '../../protocol/apis/end-txn';
import type { Fetch } from '../../protocol/apis/fetch';
import type { Produce } from '../../protocol/apis/produce';
import { errorName } from '../../protocol/errors';
import { BATCH_OVERHEAD, recordCount } from '../../protocol/records/batch';
import { CloseConnection } from '../../server/close-connection';
import { partitionName } from '../../tools/admin/cluster-client';
import { topicName } from '../../tools/observer/request-names';
import type { PartitionLag } from '../helpers/types';
import { formatList, pluralize } from '../helpers/wait';
import { copyBuffers, failedResponse } from '../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../traffic/traffic';
import { hasSucceeded, isJoin, offsetsOf, type Position } from './commits';
import { FailingWrite } from './failing-write';
import type { GuaranteeOptions } from './types';

/** A phase holds a transaction up to three times. KafkaJS loses its session after 30 s of that. */
const MAX_TRANSACTION_HOLD_MS = 7000;
const MAX_EVENTS = 12;
const HELD = '; ottla held the request';

/** The records of one request for one partition. */
export interface Write {
  readonly topic: string;
  readonly partition: number;
  readonly count: number;
  readonly acks: number;
  readonly transactionalId: string | null;
  /** `open` is in a transaction that has not ended. `failed` includes aborted ones. */
  state: 'sent' | 'open' | 'done' | 'failed';
  /** The transaction that it was part of has also committed the offsets. */
  isAtomic: boolean;
}

/** A commit that advanced the group's offsets, and the writes as they were when it arrived. */
export interface Commit {
  readonly positions: readonly Position[];
  readonly writes: readonly Write[];
  readonly atMs: number;
}

/** The faults for the writes to one topic. Records are numbered from 1. */
export interface FaultPlan {
  readonly topic: string;
  readonly holdMs: number;
  /** The requests with these records are held. */
  readonly hold?: readonly number[];
  /** The request with this record fails, and so do the next ones for its partition. */
  readonly fail?: number;
  /** The first dead letter fails in the same way. */
  readonly failsDeadLetter?: boolean;
  readonly isKafkaJs?: boolean;
}

export class CheckPhase implements Stage {
  readonly type = 'check';
  /** The writes to all topics, because a service may keep a message elsewhere. */
  readonly writes: Write[] = [];
  readonly commits: Commit[] = [];
  readonly startMs: number;
  /** How many inputs the test has produced in this phase. */
  inputs = 0;
  /** When the service last wrote to an output, joined its group, or committed something new. */
  activeMs: number;
  /** The total time for which requests were held. */
  heldMs = 0;
  /** The group has fetched with isolation.level=read_uncommitted. */
  readsUncommitted = false;
  hasRejectedOffsets = false;
  readonly #events: { atMs: number; text: string; count: number }[] = [];
  readonly #ended = deferred();
  /** The offsets in the open transaction of each transactional id. */
  readonly #offsets = new Map<string, Position[]>();
  /** By topic. */
  readonly #failing = new Map<string, FailingWrite>();
  #hasHeldEnd = false;
  /** The offsets of the group so far, by `partitionName`. */
  readonly #committed = new Map<string, Offset>();

  constructor(
    private readonly options: GuaranteeOptions,
    private readonly clock: Clock,
    private readonly partitions: readonly PartitionLag[],
    private plan?: FaultPlan,
  ) {
    this.startMs = this.activeMs = clock.monotonicMs();
    // A phase starts when the group has nothing to read.
    for (const one of partitions) this.#committed.set(partitionName(one), one.endOffset);
  }

  /** A partition of the group as it was when the phase began. */
  startOf(id: TopicPartition): PartitionLag | undefined {
    return this.partitions.find((one) => partitionName(one) === partitionName(id));
  }

  get hasFailedWrite(): boolean {
    return this.#failing.size > 0;
  }

  /** The time between the last two attempts of a write that is still failing. */
  get backoffMs(): number {
    return Math.max(0, ...[...this.#failing.values()].map(({ pauseMs }) => pauseMs));
  }

  /** Releases held requests and stops injecting faults. */
  end(): void {
    this.plan = undefined;
    this.#ended.resolve();
  }

  log(text: string): void {
    const last = this.#events.at(-1);
    if (last?.text === text) last.count += 1;
    else this.#events.push({ atMs: this.clock.monotonicMs() - this.startMs, text, count: 1 });
  }

  get timeline(): string {
    const lines = this.#events.map(({ atMs, text, count }) => {
      const time = `${(atMs / 1000).toFixed(2).padStart(8)} s`;
      return `${time}  ${text}${count > 1 ? ` (${count} times)` : ''}`;
    });
    const excess = lines.length - MAX_EVENTS;
    if (excess > 0) lines.splice(MAX_EVENTS / 2, excess + 1, `  … ${excess + 1} more`);
    return lines.join('\n');
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    const { api, groups, transactionalId } = call.entry;
    if (api === 'Produce') return this.#onProduce(call, next);
    if (api === 'Fetch') this.readsUncommitted ||= isUncommittedRead(call, this.options.group);
    if (api === 'EndTxn') return this.#onEndTxn(call, next);
    // A producer that starts again aborts the transaction of its predecessor.
    if (api === 'InitProducerId' && transactionalId) this.#finish(transactionalId, 'failed');
    if (groups[0] !== this.options.group) return next();
    if (api === 'OffsetCommit' || api === 'TxnOffsetCommit') return this.#onCommit(call, next);
    if (isJoin(call)) {
      this.log(`${this.options.group} rejoined its group`);
      this.activeMs = this.clock.monotonicMs();
      // The service has seen the errors. Let it recover, so that the next output can be tested.
      for (const failing of this.#failing.values()) failing.end();
    }
    return next();
  }

  async #onProduce(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { group, outputs, deadLetters = [], clientId = call.entry.clientId } = this.options;
    const { plan } = this;
    const isOutput = ({ topic }: Write) => outputs.includes(topic) || deadLetters.includes(topic);
    const all = writesOf(call).filter((one) => !isOutput(one) || clientId === call.entry.clientId);
    const ofPlan = (writes: readonly Write[]) => writes.filter((one) => one.topic === plan?.topic);
    const before = sum(ofPlan(this.writes));
    const hasRecord = (nth: number) => before < nth && nth <= before + sum(ofPlan(all));
    this.writes.push(...all);

    const deadLetter = all.find(({ topic }) => deadLetters.includes(topic));
    if (plan?.fail !== undefined && hasRecord(plan.fail))
      this.#startToFail(ofPlan(all).at(-1), plan);
    if (plan?.failsDeadLetter) this.#startToFail(deadLetter, plan);
    const { error, topic } = (plan && this.#nextError(all)) ?? {};
    // A service must also wait for a dead letter.
    const isHeld = plan !== undefined && !error && (deadLetter || plan.hold?.some(hasRecord));
    const writes = all.filter(isOutput);
    if (writes.length > 0) {
      this.activeMs = this.clock.monotonicMs();
      const topics = formatList([...new Set(writes.map(({ topic }) => topic))]);
      const outcome = error ? `; ottla returned ${errorName(error)}` : isHeld ? HELD : '';
      this.log(`${group} sent ${pluralize(sum(writes), 'message')} to ${topics}${outcome}`);
    }
    try {
      if (isHeld) await this.#hold(call, plan);
      const response = await (error ? failedResponse(call, next, error, topic) : next());
      for (const write of all) {
        if (isAcknowledged(call, response, write))
          write.state = write.transactionalId ? 'open' : 'done';
      }
      // As in Kafka, that is how a producer with acks=0 sees an error.
      if (error && all[0]?.acks === 0) {
        throw new CloseConnection('checkGuarantee failed this write');
      }
      return response;
    } finally {
      for (const write of all) if (write.state === 'sent') write.state = 'failed';
    }
  }

  #startToFail(write: Write | undefined, { isKafkaJs = false }: FaultPlan): void {
    if (write === undefined || this.#failing.has(write.topic)) return;
    this.#failing.set(write.topic, new FailingWrite(write.partition, isKafkaJs));
  }

  #nextError(writes: readonly Write[]): { error: number; topic: string } | undefined {
    for (const { topic, partition } of writes) {
      const failing = this.#failing.get(topic);
      const error = failing?.partition === partition && failing.nextError(this.clock.monotonicMs());
      if (error) return { error, topic };
    }
    return undefined;
  }

  async #hold({ request, traffic, entry }: ClientRequest, { holdMs }: FaultPlan): Promise<void> {
    copyBuffers(request.body);
    const { promise: over, resolve } = deferred();
    const startMs = this.clock.monotonicMs();
    const limitMs = entry.transactionalId === null ? holdMs : MAX_TRANSACTION_HOLD_MS;
    const timer = this.clock.setTimer(Math.min(holdMs, limitMs), resolve);
    await Promise.race([over, this.#ended.promise]);
    timer.cancel();
    this.activeMs = this.clock.monotonicMs();
    this.heldMs += this.activeMs - startMs;
    if (!traffic.connections.has(request.session))
      throw new CloseConnection('its client disconnected');
    this.log('ottla released the request');
  }

  async #onCommit(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { transactionalId } = call.entry;
    const positions = offsetsOf(call);
    if (transactionalId === null) return await this.#commit(call, next, positions);
    const response = await next();
    const earlier = this.#offsets.get(transactionalId) ?? [];
    if (hasSucceeded(call, response)) {
      this.#offsets.set(transactionalId, [...earlier, ...positions]);
    } else {
      this.hasRejectedOffsets = true;
      this.log('ottla rejected the offsets of a transaction');
    }
    return response;
  }

  async #onEndTxn(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { transactionalId: id, committed } = call.request.body as RequestOf<typeof EndTxn>;
    const { plan, options } = this;
    const positions = this.#offsets.get(id) ?? [];
    const hasOffsets = positions.length > 0;
    const own = this.#openWrites(id);
    if (hasOffsets || own.some(({ topic }) => options.outputs.includes(topic))) {
      // Without the offsets, the service could commit those before this request has taken effect.
      const isHeld = plan?.hold !== undefined && committed && !hasOffsets && !this.#hasHeldEnd;
      const kind = `a transaction ${hasOffsets ? 'with' : 'without'} its offsets`;
      const what = committed ? `asked to commit ${kind}` : 'aborted a transaction';
      this.log(`${options.group} ${what}${isHeld ? HELD : ''}`);
      this.#hasHeldEnd ||= isHeld;
      if (isHeld) await this.#hold(call, plan);
    }
    this.#finish(id, committed ? 'done' : 'failed');
    const response = await this.#commit(call, next, committed ? positions : []);
    if (committed && !hasSucceeded(call, response)) {
      // The client tries again, or aborts.
      for (const write of own) write.state = 'open';
      if (hasOffsets) this.#offsets.set(id, positions);
    }
    return response;
  }

  #openWrites(id: string): Write[] {
    return this.writes.filter((one) => one.transactionalId === id && one.state === 'open');
  }

  #finish(id: string, state: Write['state']): void {
    const isAtomic = this.#offsets.delete(id);
    for (const write of this.#openWrites(id)) Object.assign(write, { state, isAtomic });
  }

  /** Records the commit before the broker handles it, because the check sees it immediately. */
  async #commit(call: ClientRequest, next: () => unknown, all: readonly Position[]) {
    const committed = this.#committed;
    const positions = all.filter((one) => one.offset > (committed.get(partitionName(one)) ?? 0));
    if (positions.length === 0) return await next();
    const writes = this.writes.map((write) => ({ ...write }));
    const commit = { positions, writes, atMs: this.clock.monotonicMs() };
    this.commits.push(commit);
    this.activeMs = commit.atMs;
    this.log(`${this.options.group} committed ${positionsText(positions)}`);
    let isAccepted = false;
    try {
      const response = await next();
      isAccepted = hasSucceeded(call, response);
      return response;
    } finally {
      if (isAccepted) {
        for (const one of positions) committed.set(partitionName(one), one.offset);
      } else {
        this.commits.splice(this.commits.indexOf(commit), 1);
        this.log('that commit failed');
      }
    }
  }
}

export const sum = (writes: readonly Write[]): number =>
  writes.reduce((total, { count }) => total + count, 0);

export const positionsText = (positions: readonly Position[]): string =>
  formatList(positions.map((one) => `offset ${one.offset} of ${partitionName(one)}`));

function writesOf({ request, services, entry }: ClientRequest): Write[] {
  const { topicData, acks } = request.body as RequestOf<typeof Produce>;
  return topicData.flatMap((named) =>
    named.partitionData.map(({ index, records }) => ({
      topic: topicName(named, services.image()),
      partition: index,
      count: records !== null && records.length >= BATCH_OVERHEAD ? recordCount(records, 0) : 0,
      acks,
      transactionalId: entry.transactionalId,
      state: 'sent',
      isAtomic: false,
    })),
  );
}

const isUncommittedRead = ({ request, connection, traffic }: ClientRequest, groupId: string) =>
  (request.body as RequestOf<typeof Fetch>).isolationLevel === 0 &&
  [...(connection.consumer?.fetching() ?? [])].some(
    ([, , at]) => traffic.reads.groupsOf(at).join() === groupId,
  );

/** With acks=0, there is no response. */
function isAcknowledged({ services }: ClientRequest, response: unknown, write: Write): boolean {
  const { responses = [] } = (response ?? {}) as Partial<ResponseDraft<typeof Produce>>;
  const topic = responses.find((named) => topicName(named, services.image()) === write.topic);
  return !topic?.partitionResponses.find(({ index }) => index === write.partition)?.errorCode;
}
