/** A whole node with the topic `t`, and the requests of a share group's members and admins. */
import type { Disk } from '../../../src/platform/platform';
import {
  AlterShareGroupOffsets,
  CreatePartitions,
  DeleteGroups,
  DeleteShareGroupOffsets,
  DescribeShareGroupOffsets,
  FindCoordinator,
  IncrementalAlterConfigs,
  Produce,
  ShareGroupDescribe,
  ShareGroupHeartbeat,
} from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { WholeNode } from './whole-node';

export const groupId = 'g';

export const nameOf = (answer?: { readonly errorCode: number }) =>
  errorName(answer?.errorCode ?? -1);

/** The partitions that a heartbeat assigns. */
export const partitionsOf = ({ assignment }: Awaited<ReturnType<ShareGroupNode['join']>>) =>
  assignment?.topicPartitions.flatMap(({ partitions }) => partitions);

export class ShareGroupNode {
  private constructor(readonly node: WholeNode) {}

  static async start(settings: Readonly<Record<string, string>> = {}, disk?: Disk) {
    const small = {
      'offsets.topic.num.partitions': '1',
      'share.coordinator.state.topic.num.partitions': '1',
      'share.coordinator.state.topic.replication.factor': '1',
      'share.coordinator.state.topic.min.isr': '1',
    };
    const node = await WholeNode.start({ ...small, ...settings }, disk);
    await node.createTopic('t');
    await node.ask(FindCoordinator, 3, { key: groupId });
    return new ShareGroupNode(node);
  }

  heartbeat(memberId: string, memberEpoch: number, topics: readonly string[] | null = null) {
    const request = { groupId, memberId, memberEpoch, subscribedTopicNames: topics };
    return this.node.ask(ShareGroupHeartbeat, 1, request);
  }

  join(memberId = 'A', topics: readonly string[] = ['t']) {
    return this.heartbeat(memberId, 0, topics);
  }

  async describe() {
    return (await this.node.ask(ShareGroupDescribe, 1, { groupIds: [groupId] })).groups[0];
  }

  async write(count: number, index = 0): Promise<void> {
    const record = { timestamp: 0, key: null, value: Buffer.from('v') };
    const records = buildBatch(new Array(count).fill(record), {});
    const topicData = [{ name: 't', partitionData: [{ index, records }] }];
    await this.node.ask(Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
  }

  async grow(count: number): Promise<void> {
    const topics = [{ name: 't', count, assignments: null }];
    await this.node.ask(CreatePartitions, 3, { topics, timeoutMs: 1000 });
  }

  async set(name: string, value: string) {
    const configs = [{ name, value, configOperation: 0 }];
    const resources = [{ resourceType: 32, resourceName: groupId, configs }];
    return nameOf((await this.node.ask(IncrementalAlterConfigs, 1, { resources })).responses[0]);
  }

  /** Without `partitions`, those that the group knows. Otherwise these partitions of `t`. */
  async offsets(partitions?: readonly number[]): Promise<string[]> {
    const topics = partitions === undefined ? null : [{ topicName: 't', partitions }];
    const { groups } = await this.node.ask(DescribeShareGroupOffsets, 1, {
      groups: [{ groupId, topics }],
    });
    return (groups[0]?.topics ?? []).flatMap(({ topicName, partitions }) =>
      partitions.map(
        (one) => `${topicName}-${one.partitionIndex}: start ${one.startOffset}, lag ${one.lag}`,
      ),
    );
  }

  /** Returns the error of the request, or else that of the partition. */
  async alter(startOffset: bigint, partitionIndex = 0, topicName = 't') {
    const topics = [{ topicName, partitions: [{ partitionIndex, startOffset }] }];
    const response = await this.node.ask(AlterShareGroupOffsets, 0, { groupId, topics });
    return nameOf(response.responses[0]?.partitions[0] ?? response);
  }

  /** Returns the error of the request, or else that of the topic. */
  async deleteOffsets(topicName = 't') {
    const request = { groupId, topics: [{ topicName }] };
    const response = await this.node.ask(DeleteShareGroupOffsets, 0, request);
    return nameOf(response.responses[0] ?? response);
  }

  async deleteGroup() {
    return nameOf((await this.node.ask(DeleteGroups, 2, { groupsNames: [groupId] })).results[0]);
  }
}
