/** The offsets, sizes and record counts of many partitions. What cannot be read is unknown. */
import { chunksOf } from '../../base/chunks-of';
import { groupBy } from '../../base/group-by';
import type { NodeId, Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import { DescribeLogDirs } from '../../protocol/apis/describe-log-dirs';
import { Errors } from '../../protocol/errors';
import {
  byTopic,
  type ClusterClient,
  isRequestError,
  orError,
  partitionName,
  type RequestError,
} from './cluster-client';
import type { Contents } from './lag';
import { EARLIEST, LATEST, offsetsOnLeader, type PartitionState } from './partitions';
import { POLLING_BUDGET, RecordCounter } from './record-counter';

/** A value is null if the leader did not report it, for example because an ACL is missing. */
export interface PartitionContents extends PartitionState {
  start: Offset | null;
  /** The high watermark. */
  end: Offset | null;
  /** The size of the leader's log. */
  bytes: number | null;
  /** Null unless the records are few enough to count them. */
  counted: Contents | null;
}

/** This many partitions fit into one turn of the event loop, here and on the broker. */
export const PARTITIONS_PER_TURN = 200;

const UNKNOWN = { start: null, end: null, bytes: null, counted: null };
/** The size of a log includes deleted records for a while, and not every user may request it. */
const FEW_OFFSETS = 1_000;
const MAX_REMEMBERED = 50_000;

/** The console polls every few seconds, and most logs have not changed since. */
const remembered = new WeakMap<ClusterClient, Map<string, { state: string; counted: Contents }>>();

/** The sums of some partitions. Each is null unless all its parts are known. */
export function totalsOf(partitions: readonly PartitionContents[]) {
  const sum = (select: (contents: PartitionContents) => number | null) =>
    partitions.reduce<number | null>((total, contents) => {
      const part = select(contents);
      return total === null || part === null ? null : total + part;
    }, 0);
  return {
    /** The records, also those of aborted and open transactions. Markers do not count. */
    messages: sum(({ counted }) => counted && counted.records + counted.aborted + counted.open),
    aborted: sum(({ counted }) => counted?.aborted ?? null),
    /** Markers and the gaps of compaction also have offsets. */
    offsets: sum(({ start, end }) => (start === null || end === null ? null : end - start)),
    /** The sum of the high watermarks. */
    end: sum(({ end }) => end),
    /** Excludes the replicas on followers. */
    bytes: sum(({ bytes }) => bytes),
  };
}

/** Create one per poll. */
export class ContentsReader {
  /** The last error of each broker whose request failed as a whole. */
  readonly failures = new Map<NodeId, RequestError>();

  readonly #counter: RecordCounter;

  constructor(private readonly client: ClusterClient) {
    this.#counter = new RecordCounter(client, POLLING_BUDGET);
  }

  /** In the same order. */
  async of(partitions: readonly PartitionState[]): Promise<PartitionContents[]> {
    const all: PartitionContents[] = [];
    for (const some of chunksOf(partitions, PARTITIONS_PER_TURN)) {
      const contents = some.map((state) => ({ ...state, ...UNKNOWN }));
      const byLeader = groupBy(contents, ({ leader }) => leader);
      byLeader.delete(-1);
      await Promise.all(
        Array.from(byLeader, async ([leader, led]) => {
          // The start comes first, so that it is never after the end.
          await this.#request(leader, () => this.#addOffsets(leader, led, 'start'));
          await this.#request(leader, () => this.#addOffsets(leader, led, 'end'));
          await this.#request(leader, () => this.#addSizes(leader, led));
        }),
      );
      await this.#count(contents);
      all.push(...contents);
    }
    return all;
  }

  async #count(all: readonly PartitionContents[]): Promise<void> {
    const known = remembered.get(this.client) ?? new Map();
    remembered.set(this.client, known);
    if (known.size > MAX_REMEMBERED) known.clear();
    const ranges = all.flatMap((contents) => {
      const { start, end, bytes } = contents;
      if (start === null || end === null) return [];
      const isSmall = bytes !== null && bytes <= POLLING_BUDGET.rangeBytes;
      const state = `${start} ${end} ${bytes}`;
      const earlier = known.get(partitionName(contents));
      if (earlier?.state === state && bytes !== null) contents.counted = earlier.counted;
      else if (isSmall || end - start <= FEW_OFFSETS)
        return { ...contents, from: start, to: end, isSmall, state, contents };
      return [];
    });
    const results = await this.#counter.count(ranges);
    for (const [index, { contents, state, from, to }] of ranges.entries()) {
      const counted = results[index];
      if (counted?.unseen !== 0) continue;
      contents.counted = counted;
      // The next test can write a log of the same size whose transactions end differently.
      const mayBeReplaced = to - from <= FEW_OFFSETS && counted.records < to - from;
      if (!mayBeReplaced) known.set(partitionName(contents), { state, counted });
    }
  }

  async #request(nodeId: NodeId, attempt: () => Promise<void>): Promise<void> {
    // Each further request to an unresponsive broker would time out again.
    if (this.failures.get(nodeId) instanceof ChannelError) return;
    const result = await orError(attempt);
    if (isRequestError(result)) this.failures.set(nodeId, result);
    await nextTurn(this.client.platform.clock);
  }

  async #addOffsets(leader: NodeId, led: PartitionContents[], field: 'start' | 'end') {
    const timestamp = field === 'start' ? EARLIEST : LATEST;
    for (const [one, found] of await offsetsOnLeader(this.client, leader, led, timestamp)) {
      if (found.errorCode === Errors.NONE) one[field] = found.offset;
    }
  }

  async #addSizes(leader: NodeId, led: PartitionContents[]): Promise<void> {
    const byName = new Map(led.map((one) => [partitionName(one), one]));
    const requested = byTopic(led, ({ partition }) => partition);
    const { results } = await this.client.toBroker(leader, DescribeLogDirs, {
      topics: requested.map(({ name, partitions }) => ({ topic: name, partitions })),
    });
    for (const { name: topic, partitions } of results.flatMap(({ topics }) => topics)) {
      for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
        const one = byName.get(partitionName({ topic, partition }));
        if (one !== undefined && !isFutureKey) one.bytes = Number(partitionSize);
      }
    }
  }
}
