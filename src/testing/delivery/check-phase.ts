/** One phase of a check: records the service's writes and commits, and injects the faults. */
import { deferred } from '../../base/deferred';
import type { Offset } from '../../base/ids';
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
import { formatList, pluralize } from '../helpers/wait';
import { copyBuffers, failedResponse } from '../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../traffic/traffic';
import { hasSucceeded, isJoin, offsetsOf, type Position } from './commits';
import { attemptOf, FailingWrite } from './failing-write';
import type { Offsets } from './input-topics';
import type { CheckSettings } from './types';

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

/** An accepted commit that advanced the group's offsets. */
export interface Commit {
  readonly positions: readonly Position[];
  /** The highest offsets that the group has committed, including this commit. */
  readonly offsets: Offsets;
  /** The writes as they were when the commit arrived. */
  readonly writes: readonly Write[];
  readonly atMs: number;
  /** Lets the response go out, if the phase `delaysCommits`. */
  readonly release: () => void;
}

/** The fault for the writes to one topic. Records are numbered from 1. */
interface TopicFault {
  readonly topic: string;
  /** The requests with these records are held. */
  readonly hold?: readonly number[];
  /** The request with this record fails. */
  readonly fail?: number;
  /** All later requests fail too. */
  readonly isOutage?: boolean;
}

interface PhaseOptions extends CheckSettings {
  readonly inputTopics: readonly string[];
  readonly holdMs: number;
  readonly isKafkaJs: boolean;
}

export class CheckPhase implements Stage {
  readonly type = 'check';
  /** The writes to all topics, because a service may keep a message elsewhere. */
  readonly writes: Write[] = [];
  readonly commits: Commit[] = [];
  /** The numbers of the inputs that the test has produced in this phase. */
  readonly inputs: number[] = [];
  /** By topic. */
  readonly failing = new Map<string, FailingWrite>();
  /** The highest offsets that the group has committed. A parallel handler can also go back. */
  readonly committed: Map<string, Offset>;
  readonly startMs: number;
  fault: TopicFault | undefined;
  /** A service must also wait for its dead letters, and handle their errors. */
  deadLetterFault: 'hold' | 'fail' | undefined;
  /** A service that waits for its commit then cannot write before the user's sink is counted. */
  delaysCommits = false;
  /** When the service last wrote to an output, joined its group, or sent new offsets. */
  activeMs: number;
  /** The group has fetched with isolation.level=read_uncommitted. */
  readsUncommitted = false;
  hasRejectedOffsets = false;
  readonly #events: { atMs: number; text: string; count: number }[] = [];
  readonly #ended = deferred();
  /** The offsets in the open transaction of each transactional id. */
  readonly #offsets = new Map<string, Position[]>();
  #hasHeldEnd = false;
  /** The number of records that the service has sent to the topic of the fault. */
  #sent = 0;

  /** A phase starts when the group has read everything up to `startOffsets`. */
  constructor(
    private readonly options: PhaseOptions,
    private readonly clock: Clock,
    startOffsets: Offsets,
  ) {
    this.startMs = this.activeMs = clock.monotonicMs();
    this.committed = new Map(startOffsets);
  }

  get nowMs(): number {
    return this.clock.monotonicMs();
  }

  /** The time between the last two attempts of a write that is still failing. */
  get backoffMs(): number {
    return Math.max(0, ...[...this.failing.values()].map(({ backoffMs }) => backoffMs));
  }

  isQuiet(durationMs: number): boolean {
    const isSending = this.writes.some(({ state }) => state === 'sent');
    return !isSending && this.nowMs - this.activeMs >= durationMs;
  }

  /** The topics that the user has not named, and that received one of these writes. */
  otherTopics({ writes }: Pick<Commit, 'writes'>): string[] {
    const { outputs, deadLetters, inputTopics } = this.options;
    const known = [...outputs, ...deadLetters, ...inputTopics];
    const topics = writes.filter(({ state }) => state === 'done').map(({ topic }) => topic);
    return [...new Set(topics)].filter((topic) => !known.includes(topic));
  }

  stopDelayingCommits(): void {
    this.delaysCommits = false;
    for (const commit of this.commits) commit.release();
  }

  /** Releases held requests and stops injecting faults. */
  end(): void {
    this.fault = this.deadLetterFault = undefined;
    this.stopDelayingCommits();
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
      for (const failing of this.failing.values()) failing.end();
    }
    return next();
  }

  async #onProduce(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { group, outputs, deadLetters, clientId = call.entry.clientId } = this.options;
    const { fault } = this;
    const isOutput = ({ topic }: Write) => outputs.includes(topic) || deadLetters.includes(topic);
    const batches = batchesOf(call).filter(
      ({ write }) => !isOutput(write) || clientId === call.entry.clientId,
    );
    const all = batches.map(({ write }) => write);
    const before = this.#sent;
    this.#sent += sum(all.filter(({ topic }) => topic === fault?.topic));
    const hasRecord = (nth: number) => before < nth && nth <= this.#sent;
    this.writes.push(...all);

    const { error, topic } = this.#nextError(batches) ?? {};
    const holdsDeadLetter =
      !error &&
      this.deadLetterFault === 'hold' &&
      all.some(({ topic }) => deadLetters.includes(topic));
    if (holdsDeadLetter) this.deadLetterFault = undefined;
    const isHeld = holdsDeadLetter || fault?.hold?.some(hasRecord);
    const writes = all.filter(isOutput);
    if (writes.length > 0) {
      this.activeMs = this.clock.monotonicMs();
      const topics = formatList([...new Set(writes.map(({ topic }) => topic))]);
      const outcome = error ? `; ottla returned ${errorName(error)}` : isHeld ? HELD : '';
      this.log(`${group} sent ${pluralize(sum(writes), 'message')} to ${topics}${outcome}`);
    }
    try {
      if (isHeld) await this.#hold(call);
      const response = await (error ? failedResponse(call, next, error, topic) : next());
      for (const write of all) {
        if (isAcknowledged(call, response, write))
          write.state = write.transactionalId ? 'open' : 'done';
      }
      // As in Kafka, a producer with acks=0 sees an error only as a closed connection.
      if (error && all[0]?.acks === 0) {
        throw new CloseConnection('checkGuarantee failed this write');
      }
      return response;
    } finally {
      for (const write of all) if (write.state === 'sent') write.state = 'failed';
    }
  }

  #nextError(batches: readonly Batch[]): { error: number; topic: string } | undefined {
    const { fault, options } = this;
    for (const { write, records } of batches) {
      const { topic, partition } = write;
      const isOutput = topic === fault?.topic && this.#sent >= (fault.fail ?? Infinity);
      const isDeadLetter = this.deadLetterFault === 'fail' && options.deadLetters.includes(topic);
      if (!isOutput && !isDeadLetter) continue;
      const failing =
        this.failing.get(topic) ?? new FailingWrite(options.isKafkaJs, isOutput && fault.isOutage);
      this.failing.set(topic, failing);
      const error = failing.nextError(attemptOf(partition, records), this.nowMs);
      if (error) return { error, topic };
    }
    return undefined;
  }

  async #hold({ request, traffic, entry }: ClientRequest): Promise<void> {
    const { holdMs } = this.options;
    copyBuffers(request.body);
    const { promise: over, resolve } = deferred();
    const limitMs = entry.transactionalId === null ? holdMs : MAX_TRANSACTION_HOLD_MS;
    const timer = this.clock.setTimer(Math.min(holdMs, limitMs), resolve);
    await Promise.race([over, this.#ended.promise]);
    timer.cancel();
    this.activeMs = this.clock.monotonicMs();
    if (!traffic.connections.has(request.session))
      throw new CloseConnection('its client disconnected');
    this.log('ottla released the request');
  }

  async #onCommit(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { transactionalId } = call.entry;
    const positions = offsetsOf(call);
    if (transactionalId === null) return await this.#commit(call, next, positions);
    // Java's client can repeat this request until the transaction times out, and then continue.
    if (positions.some(this.#isNew)) this.activeMs = this.nowMs;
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
    const { fault, options } = this;
    const positions = this.#offsets.get(id) ?? [];
    const hasOffsets = positions.length > 0;
    const own = this.#openWrites(id);
    if (hasOffsets || own.some(({ topic }) => options.outputs.includes(topic))) {
      // Without the offsets, the service could commit those before this request has taken effect.
      const isHeld = fault?.hold !== undefined && committed && !hasOffsets && !this.#hasHeldEnd;
      const kind = `a transaction ${hasOffsets ? 'with' : 'without'} its offsets`;
      const what = committed ? `asked to commit ${kind}` : 'aborted a transaction';
      this.log(`${options.group} ${what}${isHeld ? HELD : ''}`);
      this.#hasHeldEnd ||= isHeld;
      if (isHeld) await this.#hold(call);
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

  readonly #isNew = (one: Position) => one.offset > (this.committed.get(partitionName(one)) ?? 0);

  async #commit(call: ClientRequest, next: () => unknown, all: readonly Position[]) {
    const positions = all.filter(this.#isNew);
    if (positions.length === 0) return await next();
    const writes = this.writes.map((write) => ({ ...write }));
    const atMs = this.nowMs;
    this.activeMs = atMs;
    this.log(`${this.options.group} committed ${formatPositions(positions)}`);
    const response = await next();
    if (hasSucceeded(call, response)) {
      // The coordinator completes the commits of a group in the order of their arrival.
      for (const one of positions.filter(this.#isNew)) {
        this.committed.set(partitionName(one), one.offset);
      }
      const { promise: released, resolve: release } = deferred();
      this.commits.push({ positions, offsets: new Map(this.committed), writes, atMs, release });
      if (this.delaysCommits) await released;
    } else {
      this.log('that commit failed');
    }
    return response;
  }
}

export const isUnfinished = ({ state }: Write): boolean => state === 'sent' || state === 'open';

/** The records of a topic that are acknowledged, and committed if they are in a transaction. */
export const countWritten = (writes: readonly Write[], topic: string): number =>
  sum(writes.filter((write) => write.topic === topic && write.state === 'done'));

export const sum = (writes: readonly Write[]): number =>
  writes.reduce((total, { count }) => total + count, 0);

export const formatPositions = (positions: readonly Position[]): string =>
  formatList(positions.map((one) => `offset ${one.offset} of ${partitionName(one)}`));

interface Batch {
  readonly write: Write;
  readonly records: Uint8Array | null;
}

function batchesOf({ request, services, entry }: ClientRequest): Batch[] {
  const { topicData, acks } = request.body as RequestOf<typeof Produce>;
  return topicData.flatMap((named) =>
    named.partitionData.map(({ index, records }) => ({
      records,
      write: {
        topic: topicName(named, services.image()),
        partition: index,
        count: records !== null && records.length >= BATCH_OVERHEAD ? recordCount(records, 0) : 0,
        acks,
        transactionalId: entry.transactionalId,
        state: 'sent',
        isAtomic: false,
      },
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
