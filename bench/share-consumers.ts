/**
 * Share consumers (KIP-932) that send what Kafka's Java client 4.4 sends with its default settings.
 * They read only the headers of batches, so that they need little CPU time.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { FindCoordinator } from '../src/protocol/apis/find-coordinator';
import { Metadata } from '../src/protocol/apis/metadata';
import { ShareAcknowledge } from '../src/protocol/apis/share-acknowledge';
import { ShareFetch } from '../src/protocol/apis/share-fetch';
import { ShareGroupHeartbeat } from '../src/protocol/apis/share-group-heartbeat';
import { Errors, errorName, isRetriable } from '../src/protocol/errors';
import { baseOffset, lastOffset, sizeInBytes } from '../src/protocol/records/batch';
import { type OffsetRange, sizeOf } from '../src/share/acknowledgements';
import { type JobReport, percentiles, type ShareJob } from './job';
import { cpuSeconds } from './resource-usage';
import { WireClient } from './wire-client';

export const MAX_RECORDS = 500;
const FETCH_OPTIONS = {
  maxWaitMs: 500,
  minBytes: 1,
  maxBytes: 50 * 1024 * 1024,
  maxRecords: MAX_RECORDS,
  batchSize: MAX_RECORDS,
};
const RETRY_BACKOFF_MS = 100;
export const TIMEOUT_MS = 30_000;
const ACCEPT = 1;
const FINAL_EPOCH = -1;

/** In the report, each record whose acceptance the broker has confirmed counts as one request. */
export async function runShareConsumers(job: ShareJob): Promise<JobReport> {
  const members = Array.from({ length: job.consumers }, () => new ShareMember(job));
  const errors: Record<string, number> = {};
  let measured = { requests: 0, seconds: 0, cpuSeconds: 0 };
  try {
    // Before the time starts, all sessions are open and the leader has loaded the state.
    for (const member of members) {
      await member.join(1);
      while ((await member.fetch()) === undefined);
      await member.accept();
    }
    const before = countAccepted(members);
    const [startCpu, startedAt] = [cpuSeconds([process.pid]), performance.now()];
    const endsAt = startedAt + job.seconds * 1000;
    await Promise.all(members.map((member) => consume(member, endsAt, job.untilOffset)));
    const seconds = (performance.now() - startedAt) / 1000;
    const cpu = cpuSeconds([process.pid]) - startCpu;
    measured = { requests: countAccepted(members) - before, seconds, cpuSeconds: cpu };
    await Promise.all(members.map((member) => member.leave()));
  } catch (error) {
    errors[error instanceof Error ? error.message : String(error)] = 1;
  }
  return { ...measured, latency: percentiles(new Float64Array()), errors };
}

async function consume(member: ShareMember, endsAt: number, untilOffset: number): Promise<void> {
  for (let offset = 0; offset < untilOffset && performance.now() < endsAt; ) {
    offset = (await member.fetch()) ?? offset;
  }
  await member.accept();
}

/** Throws unless the members have accepted each record exactly once, from offset 0 on. */
function countAccepted(members: readonly ShareMember[]): number {
  const ranges = members.flatMap(({ accepted }) => accepted);
  let next = 0;
  for (const range of ranges.sort((one, other) => one.firstOffset - other.firstOffset)) {
    if (range.firstOffset > next) throw new Error(`record ${next} is missing`);
    if (range.firstOffset < next)
      throw new Error(`record ${range.firstOffset} was delivered twice`);
    next += sizeOf(range);
  }
  return next;
}

/** Reads partition 0 of a topic on a single node. Rejects if the broker reports an error. */
export class ShareMember {
  /** The records whose acceptance the broker has confirmed. */
  readonly accepted: OffsetRange[] = [];
  readonly #coordinator: WireClient;
  readonly #leader: WireClient;
  readonly #topic: string;
  readonly #ids: { readonly groupId: string; readonly memberId: string };
  #topicId = '';
  #sessionEpoch = 0;
  #held: readonly OffsetRange[] = [];

  constructor({ port, groupId, topic }: Pick<ShareJob, 'port' | 'groupId' | 'topic'>) {
    this.#coordinator = new WireClient([port], TIMEOUT_MS);
    this.#leader = new WireClient([port], TIMEOUT_MS);
    this.#topic = topic;
    this.#ids = { groupId, memberId: randomUUID() };
  }

  /**
   * Resolves when the member has the partition. By default, it waits between its heartbeats for as
   * long as the broker says. It sends none afterwards, because it leaves within seconds.
   */
  async join(intervalMs?: number): Promise<void> {
    await retry(async () => {
      const keys = { coordinatorKeys: [this.#ids.groupId] };
      return (await this.#leader.requestAny(FindCoordinator, keys)).coordinators[0];
    });
    for (let epoch = 0; ; ) {
      const { memberEpoch, heartbeatIntervalMs, assignment } = await retry(() =>
        this.#coordinator.requestAny(ShareGroupHeartbeat, {
          ...this.#ids,
          memberEpoch: epoch,
          subscribedTopicNames: epoch === 0 ? [this.#topic] : null,
        }),
      );
      if (assignment !== null && assignment.topicPartitions.length > 0) break;
      epoch = memberEpoch;
      await sleep(intervalMs ?? heartbeatIntervalMs);
    }
    const { topics } = await this.#leader.requestAny(Metadata, { topics: [{ name: this.#topic }] });
    this.#topicId = expectSuccess(topics[0]).topicId;
  }

  /** Accepts the records that it holds, and acquires more. Returns their last offset, if any. */
  async fetch(): Promise<number | undefined> {
    const request = { ...this.#nextRequest(), ...FETCH_OPTIONS, forgottenTopicsData: [] };
    const { responses } = expectSuccess(await this.#leader.requestAny(ShareFetch, request));
    const partition = responses[0]?.partitions[0];
    // A response may leave out a partition only if there is nothing to confirm.
    if (partition === undefined && this.#held.length === 0) return undefined;
    const { acknowledgeErrorCode, acquiredRecords, records } = expectSuccess(partition);
    expectSuccess({ errorCode: acknowledgeErrorCode });
    this.accepted.push(...this.#held);
    this.#held = acquiredRecords;
    for (const range of acquiredRecords) {
      if (range.deliveryCount !== 1) throw new Error(`record ${range.firstOffset} was redelivered`);
      if (!contains(records, range)) throw new Error(`record ${range.firstOffset} was not sent`);
    }
    return acquiredRecords.at(-1)?.lastOffset;
  }

  /** Accepts the records that it holds. */
  async accept(): Promise<void> {
    if (this.#held.length === 0) return;
    const { responses } = expectSuccess(
      await this.#leader.requestAny(ShareAcknowledge, this.#nextRequest()),
    );
    expectSuccess(responses[0]?.partitions[0]);
    this.accepted.push(...this.#held);
    this.#held = [];
  }

  /** The session ends with its connection. */
  async leave(): Promise<void> {
    const request = { ...this.#ids, memberEpoch: FINAL_EPOCH };
    expectSuccess(await this.#coordinator.requestAny(ShareGroupHeartbeat, request));
    this.#coordinator.close();
    this.#leader.close();
  }

  #nextRequest() {
    const acknowledgementBatches = this.#held.map((range) => ({
      firstOffset: BigInt(range.firstOffset),
      lastOffset: BigInt(range.lastOffset),
      acknowledgeTypes: [ACCEPT],
    }));
    const partitions = [{ partitionIndex: 0, partitionMaxBytes: 0, acknowledgementBatches }];
    const topics = [{ topicId: this.#topicId, partitions }];
    return { ...this.#ids, shareSessionEpoch: this.#sessionEpoch++, topics };
  }
}

/** Whether the batches have all offsets of the range. */
function contains(batches: Buffer | null, range: OffsetRange): boolean {
  let next = range.firstOffset;
  for (let at = 0; batches !== null && at < batches.length; at += sizeInBytes(batches, at)) {
    if (baseOffset(batches, at) <= next) next = Math.max(next, lastOffset(batches, at) + 1);
  }
  return next > range.lastOffset;
}

interface Result {
  readonly errorCode: number;
}

export function expectSuccess<R extends Result>(result: R | undefined): R {
  if (result === undefined) throw new Error('a response lacks a result');
  if (result.errorCode !== Errors.NONE) throw new Error(errorName(result.errorCode));
  return result;
}

/** Retries while the error is temporary, with the pause that the Java client starts with. */
export async function retry<R extends Result>(send: () => Promise<R | undefined>): Promise<R> {
  for (const endsAt = performance.now() + TIMEOUT_MS; ; await sleep(RETRY_BACKOFF_MS)) {
    const result = await send();
    const isTemporary = result !== undefined && isRetriable(result.errorCode);
    if (!isTemporary || performance.now() > endsAt) return expectSuccess(result);
  }
}
