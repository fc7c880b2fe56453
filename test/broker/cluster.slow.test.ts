import { AddRaftVoter } from '../../src/protocol/apis/add-raft-voter';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DescribeQuorum } from '../../src/protocol/apis/describe-quorum';
import { Metadata } from '../../src/protocol/apis/metadata';
import { RemoveRaftVoter } from '../../src/protocol/apis/remove-raft-voter';
import { Errors } from '../../src/protocol/errors';
import { BrokerCluster, CONTROLLER_PORT } from '../support/broker-cluster';

const THREE = ['broker,controller', 'broker,controller', 'broker,controller'] as const;

const topic = (name: string, replicationFactor = 3, numPartitions = 3) => ({
  topics: [{ name, numPartitions, replicationFactor, assignments: [], configs: [] }],
  timeoutMs: 30_000,
  validateOnly: false,
});

describe('three nodes', () => {
  test('form a cluster, and all of them know a new topic as soon as its creation is confirmed', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    for (const id of cluster.ids) {
      const name = `created-at-${id}`;
      const created = await cluster.ask(id, CreateTopics, topic(name));
      expect(created.topics).toMatchObject([{ name, errorCode: Errors.NONE }]);
      for (const broker of cluster.running) {
        const known = broker.quorum.metadata.image.topicByName(name);
        expect(known?.partitions.length).toBe(3);
      }
    }
    for (const id of cluster.ids) {
      const { brokers, topics } = await cluster.ask(id, Metadata, { topics: null });
      expect(brokers.map(({ nodeId }) => nodeId).sort()).toEqual([1, 2, 3]);
      expect(topics.map(({ name }) => name).sort()).toEqual([
        'created-at-1',
        'created-at-2',
        'created-at-3',
      ]);
    }
  });

  test('have a new active controller within seconds after the previous one is killed', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const killed = cluster.activeController.nodeId;
    const others = cluster.ids.filter((id) => id !== killed);
    cluster.kill(killed);
    const startMs = cluster.simulation.nowMs;
    const [other = 0] = others;
    const created = await cluster.ask(other, CreateTopics, topic('after', 2));
    expect(created.topics).toMatchObject([{ name: 'after', errorCode: Errors.NONE }]);
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(1_500);
    expect(others).toContain(cluster.activeController.nodeId);
    await cluster.until(() => isFenced(cluster, other, killed), 2_000);

    await cluster.outcome(cluster.boot(killed));
    await cluster.until(() => cluster.ids.every((id) => isUp(cluster, id, killed)));
    expect(cluster.broker(killed).quorum.metadata.image.topicByName('after')).toBeDefined();
  });

  test('fence a killed broker long before its session times out', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const killed = cluster.ids.find((id) => id !== controller) as number;
    cluster.kill(killed);
    const tookMs = await cluster.until(() => isFenced(cluster, controller, killed));
    expect(tookMs).toBeGreaterThan(400);
    expect(tookMs).toBeLessThan(700);
    await cluster.outcome(cluster.boot(killed));
    await cluster.until(() => isUp(cluster, controller, killed));
  });

  test('fence a frozen broker when its session times out, and unfence it when it continues', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const frozen = cluster.ids.find((id) => id !== controller) as number;
    cluster.pause(frozen);
    const tookMs = await cluster.until(() => isFenced(cluster, controller, frozen));
    expect(tookMs).toBeGreaterThan(6_500);
    expect(tookMs).toBeLessThan(9_500);
    cluster.resume(frozen);
    await cluster.until(() => isUp(cluster, frozen, frozen));
  });

  test('are not ready while they are fenced', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const node = cluster.broker(cluster.ids.find((id) => id !== controller) as number);
    const reasons = new Set<string | undefined>();
    node.quorum.metadata.subscribe(() => void reasons.add(node.whyNotReady));
    cluster.pause(node.nodeId);
    await cluster.until(() => isFenced(cluster, controller, node.nodeId));
    cluster.resume(node.nodeId);
    await cluster.until(() => reasons.has('This broker is fenced.'));
    await cluster.until(() => node.whyNotReady === undefined);
  });

  test('replace the active controller and its partition leaders while it stops', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    await cluster.ask(1, CreateTopics, topic('t', 3, 6));
    const stopped = cluster.activeController.nodeId;
    const startMs = cluster.simulation.nowMs;
    await cluster.stop(stopped);
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(1_500);
    for (const { quorum } of cluster.running) {
      const { partitions } = quorum.metadata.image.topicByName('t') ?? { partitions: [] };
      for (const { leader } of partitions) expect([-1, stopped]).not.toContain(leader);
    }
    const [other = 0] = cluster.ids.filter((id) => id !== stopped);
    const created = await cluster.ask(other, CreateTopics, topic('after', 2));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    expect(isFenced(cluster, other, stopped)).toBe(true);
  });

  test('can all stop at the same time without running into timeouts', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    await cluster.ask(1, CreateTopics, topic('some'));
    const startMs = cluster.simulation.nowMs;
    await cluster.outcome(Promise.all(cluster.running.map((broker) => broker.stop())));
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(4_000);
  });

  test('register a restarted broker at once, even if its crash was not noticed', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const killed = cluster.ids.find((id) => id !== controller) as number;
    const { epoch = -1 } = imageAt(cluster, controller).broker(killed) ?? {};
    cluster.kill(killed);
    const startMs = cluster.simulation.nowMs;
    await cluster.outcome(cluster.boot(killed));
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(1_500);
    expect(imageAt(cluster, controller).broker(killed)?.epoch).toBeGreaterThan(epoch);
  });

  test('confirm a new topic within a second although a frozen broker does not know it', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const [frozen = 0, other = 0] = cluster.ids.filter((id) => id !== controller);
    cluster.pause(frozen);
    const startMs = cluster.simulation.nowMs;
    const created = await cluster.ask(other, CreateTopics, topic('t', 2));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    const tookMs = cluster.simulation.nowMs - startMs;
    expect(tookMs).toBeGreaterThan(900);
    expect(tookMs).toBeLessThan(1_300);
  });

  test('replace a frozen active controller, which follows the new one when it continues', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const frozen = cluster.activeController.nodeId;
    const [other = 0] = cluster.ids.filter((id) => id !== frozen);
    cluster.pause(frozen);
    const startMs = cluster.simulation.nowMs;
    const created = await cluster.ask(other, CreateTopics, topic('after', 2));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(6_000);
    await cluster.advance(20_000);
    cluster.resume(frozen);
    const fencedByIt = () =>
      cluster.lines.filter(({ nodeId, event }) => nodeId === frozen && event === 'broker fenced');
    await cluster.until(() => imageAt(cluster, frozen).topicByName('after') !== undefined);
    await cluster.until(() => cluster.ids.every((id) => isUp(cluster, other, id)));
    expect(cluster.activeController.nodeId).not.toBe(frozen);
    expect(fencedByIt()).toEqual([]);
  });

  test('do not fence a broker whose connections lose all data', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const broker = cluster.ids.find((id) => id !== controller) as number;
    cluster.swallow(broker);
    await cluster.advance(30_000);
    expect(cluster.lines.filter(({ event }) => event === 'broker fenced')).toEqual([]);
    expect(cluster.activeController.nodeId).toBe(controller);
  });

  test('reject an admin request after its timeout if there is no active controller', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const [other = 0, ...killed] = cluster.ids;
    for (const id of killed) cluster.kill(id);
    const startMs = cluster.simulation.nowMs;
    const created = await cluster.ask(other, CreateTopics, topic('t', 1));
    expect(created.topics).toMatchObject([{ errorCode: Errors.REQUEST_TIMED_OUT }]);
    expect(cluster.simulation.nowMs - startMs).toBeGreaterThan(29_000);
  });

  test('reject an admin request after a shorter timeout that its client has set', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    // The active controller notices only later that it has lost the majority.
    for (const id of cluster.ids) if (id !== controller) cluster.kill(id);
    const startMs = cluster.simulation.nowMs;
    const created = await cluster.ask(controller, CreateTopics, {
      ...topic('t', 1),
      timeoutMs: 5_000,
    });
    expect(created.topics).toMatchObject([{ errorCode: Errors.REQUEST_TIMED_OUT }]);
    expect(cluster.simulation.nowMs - startMs).toBeLessThan(5_100);
  });

  test('do not report a change as timed out only because one broker is slow', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    const [slow = 0, other = 0] = cluster.ids.filter((id) => id !== controller);
    cluster.pause(slow);
    for (const id of [controller, other]) {
      const request = { ...topic(`created-at-${id}`, 1), timeoutMs: 300 };
      const created = await cluster.ask(id, CreateTopics, request);
      expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    }
  });

  test('change no metadata without a majority, and continue when there is one again', async () => {
    const cluster = await BrokerCluster.start({ roles: THREE });
    const controller = cluster.activeController.nodeId;
    cluster.cutOff(controller);
    const [other = 0] = cluster.ids.filter((id) => id !== controller);
    const created = await cluster.ask(other, CreateTopics, topic('elsewhere', 1));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    const image = cluster.broker(controller).quorum.metadata.image;
    expect(image.topicByName('elsewhere')).toBeUndefined();
    cluster.networks.heal();
    await cluster.until(() => imageAt(cluster, controller).topicByName('elsewhere') !== undefined);
    await cluster.until(() => isUp(cluster, controller, controller));
  });
});

describe('nodes with one role each', () => {
  const ROLES = ['controller', 'controller', 'controller', 'broker', 'broker'] as const;

  test('form a cluster with a static quorum', async () => {
    const cluster = await BrokerCluster.start({ roles: ROLES });
    const created = await cluster.ask(5, CreateTopics, topic('t', 2));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    const { brokers } = await cluster.ask(4, Metadata, { topics: null });
    expect(brokers.map(({ nodeId }) => nodeId).sort()).toEqual([4, 5]);
    await cluster.until(() => registeredControllers(cluster, 4).length === 3);
    const killed = cluster.activeController.nodeId;
    cluster.kill(killed);
    const later = await cluster.ask(4, CreateTopics, topic('later', 2));
    expect(later.topics).toMatchObject([{ errorCode: Errors.NONE }]);
  });

  test('log what they wait for, and stop after the timeout, if there is no controller', async () => {
    const cluster = await BrokerCluster.start({ roles: ['controller', 'broker'] });
    cluster.kill(1);
    await cluster.stop(2);
    const starting = cluster.boot(2);
    await expect(cluster.outcome(starting, 120_000)).rejects.toThrow(
      /No active controller was found/,
    );
    const warnings = cluster.lines.filter(({ event }) =>
      event.includes('waits for an active controller'),
    );
    expect(warnings).toHaveLength(1);
  });

  test('form a cluster with a dynamic quorum', async () => {
    const cluster = await BrokerCluster.start({ roles: ROLES, isDynamic: true });
    const created = await cluster.ask(5, CreateTopics, topic('t', 2));
    expect(created.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    expect([...cluster.broker(4).quorum.raftClient.voters.keys()].sort()).toEqual([1, 2, 3]);
    expect(cluster.broker(4).quorum.raftClient.kraftVersion).toBe(1);
  });

  test('change the voters of a dynamic quorum through any broker', async () => {
    const cluster = await BrokerCluster.start({ roles: ROLES, isDynamic: true, joining: [3] });
    const directoryId = cluster.directoryId(3);
    const added = await cluster.ask(5, AddRaftVoter, {
      clusterId: cluster.broker(5).clusterId,
      timeoutMs: 30_000,
      voterId: 3,
      voterDirectoryId: directoryId,
      listeners: [{ name: 'CONTROLLER', host: 'host-3', port: CONTROLLER_PORT }],
    });
    expect(added.errorCode).toBe(Errors.NONE);
    const described = await cluster.ask(4, DescribeQuorum, {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    });
    const voters = described.topics[0]?.partitions[0]?.currentVoters ?? [];
    expect(voters.map(({ replicaId }) => replicaId).sort()).toEqual([1, 2, 3]);
    const removed = await cluster.ask(4, RemoveRaftVoter, {
      clusterId: cluster.broker(4).clusterId,
      voterId: 3,
      voterDirectoryId: directoryId,
    });
    expect(removed.errorCode).toBe(Errors.NONE);
    await cluster.until(() => !cluster.broker(4).quorum.raftClient.voters.has(3));
  });

  test('add a controller to a dynamic quorum automatically if auto-join is enabled', async () => {
    const cluster = await BrokerCluster.start({
      roles: ROLES,
      isDynamic: true,
      joining: [3],
      settings: { 'controller.quorum.auto.join.enable': 'true' },
    });
    await cluster.until(() => cluster.broker(4).quorum.raftClient.voters.has(3));
    await cluster.until(() => cluster.broker(3).quorum.raftClient.isVoter);
  });
});

const imageAt = (cluster: BrokerCluster, id: number) => cluster.broker(id).quorum.metadata.image;

/** According to the metadata image of node `at`. */
const isFenced = (cluster: BrokerCluster, at: number, broker: number): boolean =>
  imageAt(cluster, at).broker(broker)?.isFenced === true;

const isUp = (cluster: BrokerCluster, at: number, broker: number): boolean =>
  imageAt(cluster, at).broker(broker)?.isFenced === false;

const registeredControllers = (cluster: BrokerCluster, at: number): readonly number[] => [
  ...imageAt(cluster, at).controllers.keys(),
];
