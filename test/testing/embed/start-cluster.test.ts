import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Errors } from '../../../src/protocol/errors';
import { startBroker } from '../../../src/testing/embed/start-broker';
import { startCluster } from '../../../src/testing/embed/start-cluster';
import { eventually } from '../../support/eventually';
import { skipWithoutIpv6 } from '../../support/skip';
import { ask, liveBrokers, others } from './cluster-requests';

test('a listener that is missing from advertised.listeners is not given to clients', async () => {
  const protocols = ['PLAINTEXT', 'INSIDE', 'CONTROLLER'].map((name) => `${name}:PLAINTEXT`);
  await using broker = await startBroker({
    settings: {
      listeners: 'PLAINTEXT://127.0.0.1:0,INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
      'listener.security.protocol.map': protocols.join(','),
      'advertised.listeners': 'PLAINTEXT://127.0.0.1:0',
    },
  });
  expect(await liveBrokers(broker.port)).toEqual([1]);
  expect(broker.brokers).toEqual([`127.0.0.1:${broker.port}`]);
  expect(broker.advertised).toEqual(broker.brokers);
});

test('a broker returns the address it listens on and the advertised address', async () => {
  await using broker = await startBroker({
    host: '0.0.0.0',
    settings: { 'advertised.listeners': 'PLAINTEXT://outside.example:1234' },
  });
  const { host, port, brokers, bootstrapServers, advertised } = broker;
  expect(host).toBe('localhost');
  expect(brokers).toEqual([`localhost:${port}`]);
  expect(bootstrapServers).toBe(`localhost:${port}`);
  expect(advertised).toEqual(['outside.example:1234']);
  const answer = await ask(port, Metadata, { topics: [] });
  expect(answer.brokers).toMatchObject([{ host: 'outside.example', port: 1234 }]);
});

describe('a cluster in this process', () => {
  skipWithoutIpv6.test('puts an IPv6 host in brackets', async () => {
    const host = '[::1]';
    await using cluster = await startCluster({
      nodes: 1,
      settings: { listeners: `PLAINTEXT://${host}:0,CONTROLLER://localhost:0` },
    });
    expect(cluster.brokers).toEqual([`${host}:${cluster.node(1).port}`]);
  });

  test('serves its topics on every broker, and stops', async () => {
    await using cluster = await startCluster({ topics: ['t', { topic: 'u', partitions: 6 }] });
    expect(cluster.brokers).toHaveLength(3);
    for (const { port } of cluster.nodes) {
      const { topics, clusterId } = await ask(port, Metadata, { topics: null });
      expect(clusterId).toBe(cluster.clusterId);
      const counts = topics.map(({ name, partitions }) => [name, partitions.length]);
      expect(new Map(counts as [string, number][])).toEqual(
        new Map(Object.entries({ t: 1, u: 6 })),
      );
      expect(topics[0]?.partitions[0]?.replicaNodes).toHaveLength(3);
    }
    await cluster.stop();
    await expect(liveBrokers(cluster.nodes[0]?.port as number)).rejects.toThrow();
  });

  test('continues when its active controller is killed and restarted', async () => {
    await using cluster = await startCluster();
    const killed = await eventually(() => cluster.activeController);
    const [other] = others(cluster, killed.nodeId);
    killed.kill();
    expect(killed.state).toBe('stopped');
    const made = await ask(other?.port as number, CreateTopics, {
      topics: [
        { name: 'after', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] },
      ],
      timeoutMs: 30_000,
      validateOnly: false,
    });
    expect(made.topics).toMatchObject([{ errorCode: Errors.NONE }]);
    await eventually(async () => (await liveBrokers(other?.port as number)).length === 2);
    await killed.restart();
    expect(killed.state).toBe('running');
    await eventually(async () => (await liveBrokers(other?.port as number)).length === 3);
    const request = { topics: [{ name: 'after' }] };
    await ask(killed.port, Metadata, request);
    const { topics } = await ask(killed.port, Metadata, request);
    expect(topics).toMatchObject([{ name: 'after', errorCode: Errors.NONE }]);
  });

  test('rejects with the reason if one of its nodes cannot start', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'ottla-embed-'));
    writeFileSync(join(dataDir, 'node-2'), 'no directory');
    try {
      await expect(startCluster({ dataDir })).rejects.toThrow(/node-2/);
    } finally {
      // A killed node closes a file when its fsync ends, and Windows cannot remove it before.
      await rm(dataDir, { recursive: true, maxRetries: 20 });
    }
  });

  test('rejects if a node is stopped while it starts or creates topics', async () => {
    await using cluster = await startCluster({ nodes: 1 });
    const node = cluster.node(1);
    const creating = cluster.createTopics(['t']);
    node.kill();
    await expect(creating).rejects.toThrow('Node 1 was stopped before it had created the topics.');
    for (const end of [() => node.kill(), () => node.stop()]) {
      const starting = node.restart();
      const refused = expect(starting).rejects.toThrow('Node 1 was stopped before it had started.');
      await end();
      await refused;
      expect(node.state).toBe('stopped');
    }
    await node.restart();
    await cluster.createTopics(['u']);
  });

  test('does not start a node if stop() is called after start()', async () => {
    const cluster = await startCluster({ nodes: 1 });
    const node = cluster.node(1);
    for (const end of [() => node.kill(), () => node.stop(), () => cluster.stop()]) {
      const stopping = node.stop();
      const refused = expect(node.restart()).rejects.toThrow(
        'Node 1 was stopped before it had started.',
      );
      await Promise.all([stopping, end(), refused]);
      expect(node.state).toBe('stopped');
    }
  });

  test('can stop a paused node, and its stop() waits for all nodes', async () => {
    const cluster = await startCluster({ nodes: 1 });
    const node = cluster.node(1);
    node.pause();
    const order: string[] = [];
    const nodeStops = node.stop().then(() => void order.push('node'));
    await cluster.stop().then(() => void order.push('cluster'));
    await nodeStops;
    expect(order).toEqual(['node', 'cluster']);
  });
});
