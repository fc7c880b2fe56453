/** How much is in each of thousands of partitions. What fails stays unknown. */
import { groupBy } from '../base/group-by';
import type { NodeId, Offset } from '../base/ids';
import { nextTurn } from '../base/next-turn';
import { ChannelError } from '../client/channel';
import { DescribeLogDirs } from '../protocol/apis/describe-log-dirs';
import { ListOffsets } from '../protocol/apis/list-offsets';
import { Errors } from '../protocol/errors';
import { byTopic, type ClusterClient, partitionName } from './cluster-client';
import { chunksOf, isRequestError, orError, type RequestError } from './group-progress';
import { EARLIEST, LATEST, type PartitionState } from './partitions';

/** A figure is null if the leader did not tell it, for example because an ACL is missing. */
export interface PartitionContents extends PartitionState {
  start: Offset | null;
  /** The high watermark. */
  end: Offset | null;
  /** The size of the leader's log. */
  bytes: number | null;
}

type ByName = ReadonlyMap<string, PartitionContents>;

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
          const byName = new Map(led.map((one) => [partitionName(one), one]));
          // The start comes first, so that it is never after the end.
          await this.#ask(leader, () => this.#addOffsets(leader, byName, 'start'));
          await this.#ask(leader, () => this.#addOffsets(leader, byName, 'end'));
          await this.#ask(leader, () => this.#addSizes(leader, byName));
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

  async #addOffsets(leader: NodeId, led: ByName, field: 'start' | 'end'): Promise<void> {
    const timestamp = BigInt(field === 'start' ? EARLIEST : LATEST);
    const { topics } = await this.client.toBroker(leader, ListOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      timeoutMs: 1000,
      topics: byTopic([...led.values()], (one) => ({ partitionIndex: one.partition, timestamp })),
    });
    for (const { name: topic, partitions } of topics) {
      for (const { partitionIndex: partition, errorCode, offset } of partitions) {
        const one = led.get(partitionName({ topic, partition }));
        if (one !== undefined && errorCode === Errors.NONE) one[field] = offset;
      }
    }
  }

  async #addSizes(leader: NodeId, led: ByName): Promise<void> {
    const asked = byTopic([...led.values()], ({ partition }) => partition);
    const { results } = await this.client.toBroker(leader, DescribeLogDirs, {
      topics: asked.map(({ name, partitions }) => ({ topic: name, partitions })),
    });
    for (const { name: topic, partitions } of results.flatMap(({ topics }) => topics)) {
      for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
        const one = led.get(partitionName({ topic, partition }));
        if (one !== undefined && !isFutureKey) one.bytes = Number(partitionSize);
      }
    }
  }
}
