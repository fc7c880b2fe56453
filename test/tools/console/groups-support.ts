/** Members of groups that do only what a test tells them. */
import type { NodeAddress } from '../../../src/client/network-client';
import { nodePlatform } from '../../../src/platform/node';
import { ConsumerGroupHeartbeat } from '../../../src/protocol/apis/consumer-group-heartbeat';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { LeaveGroup } from '../../../src/protocol/apis/leave-group';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { StreamsGroupHeartbeat } from '../../../src/protocol/apis/streams-group-heartbeat';
import { SyncGroup } from '../../../src/protocol/apis/sync-group';
import { encodeAssignment, encodeSubscription } from '../../../src/protocol/consumer-protocol';
import { Errors } from '../../../src/protocol/errors';
import { ClusterClient, checkResult } from '../../../src/tools/admin/cluster-client';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { type Delivery, ShareConsumer } from '../../../src/tools/admin/share-consumer';
import { createNetworkTransport } from '../../../src/tools/admin/transport';

const TIMEOUT_MS = 120_000;

/** No session ends during a test. */
export const LONG_SESSIONS = {
  'group.consumer.session.timeout.ms': 600_000,
  'group.consumer.max.session.timeout.ms': 600_000,
  'group.consumer.assignment.interval.ms': 0,
  'group.share.session.timeout.ms': 600_000,
  'group.share.max.session.timeout.ms': 600_000,
  'group.share.record.lock.duration.ms': 600_000,
  'group.share.max.record.lock.duration.ms': 600_000,
  'group.streams.session.timeout.ms': 600_000,
  'group.streams.max.session.timeout.ms': 600_000,
};

export class GroupClient {
  readonly client: ClusterClient;

  /** With `host`, the client connects only to that address, whatever the brokers advertise. */
  constructor(
    { bootstrapServers }: { bootstrapServers: string },
    readonly clientId = 'test',
    host?: string,
  ) {
    const servers = bootstrapServers.split(',').map((one) => new URL(`tcp://${one}`));
    const options = {
      bootstrapServers: servers.map(({ hostname, port }) => ({
        host: hostname,
        port: Number(port),
      })),
      clientId,
      timeoutMs: TIMEOUT_MS,
    };
    const platform = nodePlatform({ keepsProcessAlive: false });
    const transport = createNetworkTransport(platform, options);
    const connect = (node: NodeAddress) => transport.connect({ ...node, host: host ?? node.host });
    this.client = new ClusterClient(platform, { ...transport, connect }, TIMEOUT_MS);
  }

  /** Commits an offset in each of the first partitions, without being a member. */
  commit(groupId: string, name: string, ...offsets: (number | bigint)[]): Promise<void> {
    const partitions = offsets.map((offset, partitionIndex) => ({
      partitionIndex,
      committedOffset: BigInt(offset),
      committedMetadata: '',
    }));
    return this.client.retry(async () => {
      const request = { groupId, topics: [{ name, partitions }] };
      const { topics } = await this.client.sendToCoordinator(
        'group',
        groupId,
        OffsetCommit,
        request,
      );
      for (const one of topics[0]?.partitions ?? []) checkResult(one, name);
    });
  }

  /** Joins a group of KIP-848. The member sends no further heartbeat. */
  async enter(groupId: string, topic: string): Promise<void> {
    const request = {
      groupId,
      memberId: `${this.clientId}-Qx7f`,
      memberEpoch: 0,
      rebalanceTimeoutMs: TIMEOUT_MS,
      subscribedTopicNames: [topic],
      topicPartitions: [],
    };
    const { client } = this;
    await client.retry(async () =>
      checkResult(
        await client.sendToCoordinator('group', groupId, ConsumerGroupHeartbeat, request),
        groupId,
      ),
    );
  }

  configure(name: string, settings: Record<string, string>): Promise<void> {
    return alterConfigs(this.client, { type: 'group', name }, new Map(Object.entries(settings)));
  }

  /** Joins a share group, and fetches until it holds `count` records. */
  async borrow(group: string, topic: string, count: number) {
    const consumer = new ShareConsumer(this.client, group, [topic]);
    const held: Delivery[] = [];
    do held.push(...(await this.client.retry(() => consumer.fetch(count - held.length))));
    while (held.length < count);
    return { consumer, held };
  }

  /**
   * Joins a streams group that counts the records of `source` by a new key, and returns the
   * response. With the epoch -1, it leaves.
   */
  stream(groupId: string, source: string, { memberEpoch = 0, replicationFactor = 0 } = {}) {
    const internal = (name: string) => [
      { name: `${groupId}-${name}`, partitions: 0, replicationFactor, topicConfigs: [] },
    ];
    const empty = {
      ...{ sourceTopics: [], sourceTopicRegex: [], copartitionGroups: [] },
      ...{ repartitionSinkTopics: [], repartitionSourceTopics: [], stateChangelogTopics: [] },
    };
    const subtopologies = [
      {
        ...empty,
        subtopologyId: '0',
        sourceTopics: [source],
        repartitionSinkTopics: [`${groupId}-repartition`],
      },
      {
        ...empty,
        subtopologyId: '1',
        repartitionSourceTopics: internal('repartition'),
        stateChangelogTopics: internal('changelog'),
      },
    ];
    const request = {
      ...{ groupId, memberId: `${this.clientId}-Qx7f`, memberEpoch, endpointInformationEpoch: 0 },
      ...(memberEpoch === 0 && {
        ...{ activeTasks: [], standbyTasks: [], warmupTasks: [] },
        rebalanceTimeoutMs: 5 * TIMEOUT_MS,
        processId: `process-of-${this.clientId}`,
        userEndpoint: { host: this.clientId, port: 8080 },
        topology: { epoch: 0, subtopologies },
      }),
    };
    const { client } = this;
    return client.retry(async () =>
      checkResult(
        await client.sendToCoordinator('group', groupId, StreamsGroupHeartbeat, request),
        groupId,
      ),
    );
  }

  /** Joins a classic group. As its leader, the member takes all `partitions` for itself. */
  async join(
    groupId: string,
    topic: string,
    partitions: number[],
    { protocolType = 'consumer', memberId = '', reason = '' } = {},
  ) {
    const { client } = this;
    const send = (id: string) =>
      client.sendToCoordinator('group', groupId, JoinGroup, {
        groupId,
        memberId: id,
        sessionTimeoutMs: 5 * TIMEOUT_MS,
        rebalanceTimeoutMs: 5 * TIMEOUT_MS,
        protocolType,
        protocols: [{ name: 'range', metadata: encodeSubscription({ topics: [topic] }) }],
        reason,
      });
    const joined = await client.retry(async () => {
      const first = await send(memberId);
      return checkResult(
        first.errorCode === Errors.MEMBER_ID_REQUIRED ? await send(first.memberId) : first,
        groupId,
      );
    });
    const id = { groupId, memberId: joined.memberId };
    const assignment = encodeAssignment({ assignedPartitions: [{ topic, partitions }] });
    const assignments = [{ memberId: id.memberId, assignment }];
    const sync = {
      ...id,
      generationId: joined.generationId,
      protocolType,
      protocolName: 'range',
      assignments,
    };
    checkResult(await client.sendToCoordinator('group', groupId, SyncGroup, sync), groupId);
    const leave = { groupId, members: [{ memberId: id.memberId }] };
    return {
      rejoin: () => this.join(groupId, topic, partitions, id).then(() => undefined),
      leave: () => client.sendToCoordinator('group', groupId, LeaveGroup, leave),
    };
  }

  [Symbol.dispose](): void {
    this.client.close();
  }
}

export const records = (count: number, more: { partition?: number; timestamp?: number } = {}) =>
  Array.from({ length: count }, () => ({ value: 'x', partition: 0, ...more }));
