/** Claims about three nodes. These probes run one at a time, and the crash comes last. */
import * as apis from '../../../src/protocol/apis';
import { until } from '../../support/until';
import { errorNameOf, Node, requireNoError, stopwatch, takesAtLeast } from './client';
import type { Claim, Probe } from './probe';
import { Queue } from './share';
import {
  type ClusterNode,
  FOLLOWER_WAIT_MS,
  QUORUM_TIMEOUT_MS,
  type Target,
  VISIBLE_TIMEOUT_MS,
} from './target';

/** The first node is the active controller. */
type Nodes = readonly [ClusterNode, ClusterNode, ClusterNode];

const inTurn = <T>(target: Target, use: (nodes: Nodes) => Promise<T>): Promise<T> =>
  target.inTurn('cluster', async () => {
    const nodes = await target.cluster();
    const leaderId = await until(() => controllerOf(nodes[0] as Node));
    const isLeader = ({ id }: Node) => Number(id === leaderId);
    return use([...nodes].sort((a, b) => isLeader(b) - isLeader(a)) as unknown as Nodes);
  });

async function controllerOf(node: Node): Promise<number | undefined> {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const partition = (await node.ask(apis.DescribeQuorum, { topics })).topics[0]?.partitions[0];
  return partition?.errorCode === 0 ? partition.leaderId : undefined;
}

/** Gives partition 0 to `node` alone. */
async function moveTo(node: Node, name: string): Promise<void> {
  await until(async () => (await node.describe(name))?.errorCode === 0);
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas: [node.id] }] }];
  const { responses } = await node.ask(apis.AlterPartitionReassignments, { topics });
  requireNoError(responses[0]?.partitions[0]);
  await until(async () => {
    const partition = (await node.describe(name))?.partitions[0];
    return partition?.leaderId === node.id && partition.replicaNodes.length === 1;
  });
}

/** Makes `node` the coordinator of all groups. */
async function takeGroups(node: Node): Promise<void> {
  await node.coordinator(0, 'any');
  await moveTo(node, '__consumer_offsets');
  await node.groupsLoaded();
}

/** Kills the active controller, which also leads a partition and has the only share coordinator. */
async function crash([victim, survivor]: Nodes) {
  await takeGroups(survivor);
  const queue = await Queue.create(survivor, 'crash-queue');
  await moveTo(victim, '__share_group_state');
  await victim.createTopic('crash', [[victim.id, survivor.id]]);
  await survivor.caughtUp();
  const elapsedMs = stopwatch();
  victim.signal('kill');
  const hasMoved = async () =>
    (await survivor.describe('crash'))?.partitions[0]?.leaderId === survivor.id;
  const hasElected = async () => ((await controllerOf(survivor)) ?? victim.id) !== victim.id;
  const [electionMs, leaderMs, described] = await Promise.all([
    until(hasElected).then(elapsedMs),
    until(hasMoved).then(elapsedMs),
    queue.describe(),
  ]);
  return { electionMs, leaderMs, described };
}

const crashes = new WeakMap<Target, ReturnType<typeof crash>>();

const afterCrash =
  (see: (result: Awaited<ReturnType<typeof crash>>) => unknown): Probe['observe'] =>
  (target) => {
    const result = crashes.get(target) ?? inTurn(target, crash);
    crashes.set(target, result);
    return result.then(see);
  };

export const CLUSTER_CLAIMS: readonly Claim[] = [
  // This probe comes first, because it needs a cluster that has had no producer.
  {
    row: 'producer-ids-at-startup',
    claim: 'the only broker with producers gets the first two blocks of 1,000 ids',
    observe: (target) =>
      inTurn(target, async ([node]) => {
        const connection = await node.connect();
        const initProducer = async () => {
          const response = await connection.ask(apis.InitProducerId, { transactionalId: null });
          return response.errorCode === 0 ? response : undefined;
        };
        for (let count = 0; count < 1000; count++) await until(initProducer);
        return Number((await until(initProducer)).producerId);
      }),
    kafka: 1000,
    ottla: 3000,
  },
  {
    row: 'replicas-fit-cluster',
    claim: 'on three nodes, a topic has one replica, and one must be in sync',
    observe: (target, name) =>
      inTurn(target, async ([node]) => {
        const { replicationFactor, configs } = requireNoError(await node.tryToCreate(name, []));
        const minIsr = configs?.find((setting) => setting.name === 'min.insync.replicas');
        return [replicationFactor, minIsr?.value];
      }),
    kafka: [1, '1'],
    ottla: [3, '2'],
  },
  {
    row: 'changes-visible-at-once',
    claim: 'CreateTopics does not wait for a broker that is paused',
    observe: (target, name) =>
      inTurn(target, async ([, node, paused]) => {
        paused.signal('pause');
        const create = async () => requireNoError(await node.tryToCreate(name));
        return takesAtLeast(VISIBLE_TIMEOUT_MS, create).finally(() => paused.signal('resume'));
      }),
    kafka: false,
    ottla: true,
  },
  {
    row: 'move-spares-offset-fetch',
    claim: 'OffsetFetch fails on the connection to the former coordinator',
    async observe(target, groupId) {
      const afterMove = async (node: Node, move: () => Promise<unknown>) => {
        const connection = await node.connect();
        await connection.ask(apis.Heartbeat, { groupId, memberId: 'A', generationId: 1 });
        await move();
        const groups = [{ groupId, topics: null }];
        return errorNameOf((await connection.ask(apis.OffsetFetch, { groups }, 8)).groups[0]);
      };
      if (target.kind !== 'kafka') {
        const broker = await target.startBroker();
        const node = new Node(broker.port);
        await node.groupsLoaded();
        return afterMove(node, () => broker.moveCoordinator({ group: groupId }));
      }
      return inTurn(target, async ([former, next]) => {
        await takeGroups(former);
        return afterMove(former, () => takeGroups(next).then(() => former.caughtUp()));
      });
    },
    kafka: 'NOT_COORDINATOR',
    ottla: 'NONE',
  },
  {
    row: 'stale-share-state',
    claim: 'after an offset reset, a share partition shows leader epoch 0',
    observe: (target, name) =>
      inTurn(target, async ([other, node]) => {
        await takeGroups(node);
        const queue = await Queue.create(node, name);
        await moveTo(other, name);
        await moveTo(node, name);
        await node.caughtUp();
        await queue.write(3);
        const session = await queue.session();
        await session.untilFetched();
        await session.accept(0n, 2n);
        await session.close();
        session.connection.channel.close();
        await queue.member.leave();
        if ((await queue.alter(0n)) !== 'NONE') throw new Error('the reset has failed');
        await (await queue.session()).untilFetched();
        return requireNoError(await queue.describe()).leaderEpoch === 0;
      }),
    kafka: true,
    ottla: false,
  },
  {
    row: 'earlier-background-work',
    claim: 'the first write to a new partition waits for the current Fetch of the follower',
    observe: (target, name) =>
      inTurn(target, async ([leader, follower]) => {
        const replicas = [[leader.id, follower.id]];
        await leader.createTopic(name, replicas);
        await leader.write(name);
        return takesAtLeast(FOLLOWER_WAIT_MS - 1000, async () => {
          await leader.createTopic(`${name}new`, replicas);
          await leader.write(`${name}new`);
        });
      }),
    kafka: true,
    ottla: false,
  },
  {
    row: 'crash-detection',
    claim: 'the partition of a crashed broker gets a new leader after 9 s',
    observe: afterCrash(({ leaderMs }) => leaderMs >= 7000),
    kafka: true,
    ottla: false,
  },
  {
    row: 'all-brokers-fenced',
    claim: 'Metadata lists no brokers while all of them are fenced',
    reason: 'Kafka is in that state only for a few milliseconds, while its last broker stops.',
  },
  {
    row: 'faster-elections',
    claim: 'the controllers replace a crashed leader only after their fetch timeout',
    observe: afterCrash(({ electionMs }) => electionMs >= QUORUM_TIMEOUT_MS - 1000),
    kafka: true,
    ottla: false,
  },
  {
    row: 'share-offsets-error',
    claim: 'without the share coordinator, a partition has no offset and no error',
    observe: afterCrash(({ described }) => [described?.startOffset, described?.errorCode === 0]),
    kafka: [-1, true],
    ottla: [-1, false],
  },
];
