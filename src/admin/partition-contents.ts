/** How much is in each of thousands of partitions. What fails stays unknown. */
import { chunksOf } from '../base/chunks-of';
import { groupBy } from '../base/group-by';
import type { NodeId, Offset } from '../base/ids';
import { nextTurn } from '../base/next-turn';
import { ChannelError } from '../client/channel';
import { DescribeLogDirs } from '../protocol/apis/describe-log-dirs';
import { Errors } from '../protocol/errors';
import {
  byTopic,
  type ClusterClient,
  isRequestError,
  orError,
  partitionName,
  type RequestError,
} from './cluster-client';
import { EARLIEST, LATEST, offsetsOnLeader, type PartitionState } from './partitions';

/** A figure is null if the leader did not tell it, for example because an ACL is missing. */
export interface PartitionContents extends PartitionState {
  start: Offset | null;
  /** The high watermark. */
  end: Offset | null;
  /** The size of the leader's log. */
  bytes: number | null;
}

/** So many partitions fit into one turn of the event loop, here and on the broker. */
export const PARTITIONS_PER_TURN = 200;

/** For one look at the cluster. */
export class ContentsReader {
  /** The last error of each broker whose request failed as a whole. */
  readonly failures = new Map<NodeId, RequestError>();

  constructor(private readonly client: ClusterClient) {}

  /** In the same order. */
  async of(partitions: readonly PartitionState[]): Promise<PartitionContents[]> {
    const all: PartitionContents[] = [];
    for (const some of chunksOf(partitions, PARTITIONS_PER_TURN)) {
      const contents = some.map((one) => ({ ...one, start: null, end: null, bytes: null }));
      const byLeader = groupBy(contents, ({ leader }) => leader);
      byLeader.delete(-1);
      await Promise.all(
        Array.from(byLeader, async ([leader, led]) => {
          // The start comes first, so that it is never after the end.
          await this.#ask(leader, () => this.#addOffsets(leader, led, 'start'));
          await this.#ask(leader, () => this.#addOffsets(leader, led, 'end'));
          await this.#ask(leader, () => this.#addSizes(leader, led));
        }),
      );
      all.push(...contents);
    }
    return all;
  }

  async #ask(nodeId: NodeId, attempt: () => Promise<void>): Promise<void> {
    // Each further request to a broker that does not answer would wait for its timeout again.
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
    const asked = byTopic(led, ({ partition }) => partition);
    const { results } = await this.client.toBroker(leader, DescribeLogDirs, {
      topics: asked.map(({ name, partitions }) => ({ topic: name, partitions })),
    });
    for (const { name: topic, partitions } of results.flatMap(({ topics }) => topics)) {
      for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
        const one = byName.get(partitionName({ topic, partition }));
        if (one !== undefined && !isFutureKey) one.bytes = Number(partitionSize);
      }
    }
  }
}
