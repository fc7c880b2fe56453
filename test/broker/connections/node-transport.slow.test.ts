import { startCluster } from '../../../src';
import type { KafkaNode } from '../../../src/broker/node';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Metadata } from '../../../src/protocol/apis/metadata';
import { Errors } from '../../../src/protocol/errors';
import { isConsoleClientId } from '../../../src/server/console-requests';
import type { EmbeddedNode } from '../../../src/testing/embed/embedded-node';
import { createAcls } from '../../../src/tools/admin/acls';
import { ClusterClient } from '../../../src/tools/admin/cluster-client';
import { alterConfigs, describeConfigs } from '../../../src/tools/admin/configs';
import { describeQuorum } from '../../../src/tools/admin/quorum';
import { alterQuotas } from '../../../src/tools/admin/quotas';
import {
  createTopics,
  deleteTopic,
  describeTopic,
  listTopics,
} from '../../../src/tools/admin/topics';
import { createInProcessTransport, createNodeTransport } from '../../../src/tools/node-transport';
import { BrokerCluster, type ClusterOptions } from '../../support/broker-cluster';

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';
const NO_TOPICS = { topics: [], allowAutoTopicCreation: false };
const random = { bytes: (length: number) => Buffer.alloc(length), below: () => 0 };

const clientOf = (node: KafkaNode) =>
  new ClusterClient({ clock: node.services.clock, random }, createNodeTransport(node), 5_000);

/** Node 1 is only a controller. Broker 2 leads `orders-0`, and broker 3 leads `orders-1`. */
async function start(options: Partial<ClusterOptions> = {}) {
  const cluster = await BrokerCluster.start({
    roles: ['controller', 'broker', 'broker'],
    ...options,
  });
  const client = clientOf(cluster.broker(2));
  await cluster.outcome(createTopics(client, [{ topic: 'orders', replicas: [[2], [3]] }]));
  // At the client's first request, broker 2 may not have known broker 3 yet.
  await cluster.outcome(client.fetchMetadata([]));
  return { cluster, client };
}

const longPoll = (client: ClusterClient, broker: number, maxWaitMs: number) =>
  client.sendToBroker(broker, Fetch, {
    maxWaitMs,
    minBytes: 1,
    topics: [
      {
        topic: 'orders',
        partitions: [{ partition: broker - 2, fetchOffset: 0n, partitionMaxBytes: 1000 }],
      },
    ],
  });

test('a node that is only a controller reads from the brokers', async () => {
  const { cluster } = await start();
  const partitions = await cluster.outcome(describeTopic(clientOf(cluster.broker(1)), 'orders'));
  expect(partitions).toMatchObject([
    { leader: 2, end: 0 },
    { leader: 3, end: 0 },
  ]);
});

test('a broker deletes a topic with a controller on another node', async () => {
  const { cluster, client } = await start();
  expect(await cluster.outcome(deleteTopic(client, 'orders'))).toBe(true);
  expect(await cluster.outcome(listTopics(client))).toEqual([]);
});

test('a long poll may take longer than other requests, and ends when the client closes', async () => {
  const { cluster, client } = await start();
  const whole = Promise.all([2, 3].map((id) => longPoll(client, id, 20_000)));
  expect(await cluster.outcome(whole)).toMatchObject([{ errorCode: 0 }, { errorCode: 0 }]);

  const connections = () => cluster.broker(3).connections.size;
  const polls = Promise.allSettled([2, 3].map((id) => longPoll(client, id, 600_000)));
  await cluster.advance(100);
  const [before, waiting] = [connections(), cluster.broker(2).services.purgatory.count];
  client.close();
  expect(await cluster.outcome(polls, 100)).toMatchObject([
    { reason: { failure: 'closed' } },
    { reason: { failure: 'closed' } },
  ]);
  await cluster.advance(100);
  expect(connections()).toBe(before - 1);
  expect(cluster.broker(2).services.purgatory.count).toBe(waiting - 1);
  await expect(client.fetchMetadata([])).rejects.toThrow('this client is closed');
});

test('a paused broker times out, and does not delay requests to the others', async () => {
  const { cluster, client } = await start();
  cluster.pause(3);
  const silent = client.sendToBroker(3, Metadata, NO_TOPICS).catch((error) => error);
  await cluster.outcome(client.sendToBroker(2, Metadata, NO_TOPICS), 10);
  expect(await cluster.outcome(silent, 6_000)).toMatchObject({ name: 'ChannelError' });
});

test('inside one process, a long poll ends soon after its node is killed', async () => {
  const { cluster } = await start();
  const { clock } = cluster.broker(1).services;
  const running = () => cluster.running.slice(1).map(({ services }) => services);
  const client = new ClusterClient(
    { clock, random },
    createInProcessTransport(clock, running),
    5_000,
  );
  await cluster.outcome(client.fetchMetadata([]));
  const poll = longPoll(client, 2, 600_000).catch((error) => error);
  await cluster.advance(1_000);
  cluster.kill(2);
  expect(await cluster.outcome(poll, 500)).toMatchObject({ failure: 'closed' });
  expect((await cluster.outcome(client.fetchMetadata(null))).topics).toHaveLength(1);
});

test('the requests still leave no trace after the other broker has restarted', async () => {
  const { cluster, client } = await start();
  await cluster.outcome(client.sendToBroker(3, Metadata, NO_TOPICS));
  await cluster.stop(3);
  await cluster.outcome(cluster.boot(3));
  await cluster.outcome(client.sendToBroker(3, Metadata, NO_TOPICS));
  const sessions = Array.from(cluster.broker(3).connections, ({ session }) => session);
  expect(sessions.filter(({ isConsole }) => isConsole)).toHaveLength(1);
});

test('a client cannot pose as the console', async () => {
  const { cluster } = await start();
  const { services } = cluster.broker(2);
  const ofOther = `ottla-console-${services.image().broker(3)?.incarnationId}`;
  for (const clientId of [
    null,
    'ottla-console',
    'ottla-console-',
    'ottla-console-undefined',
    ofOther,
  ]) {
    expect(isConsoleClientId(clientId, services)).toBe(false);
  }
});

test('quotas do not slow it down', async () => {
  const { cluster, client } = await start();
  const limits = new Map([['consumer_byte_rate', 1]]);
  await cluster.outcome(alterQuotas(client, { 'client-id': null }, limits));
  for (const id of [2, 3, 2, 3]) {
    expect(await cluster.outcome(longPoll(client, id, 0))).toMatchObject({ throttleTimeMs: 0 });
  }
});

test("other brokers check the ACLs of the node's user", async () => {
  const settings = {
    'authorizer.class.name': AUTHORIZER,
    'allow.everyone.if.no.acl.found': 'true',
  };
  const { cluster, client } = await start({ settings });
  const acl = { resourceType: 'topic', name: 'orders', patternType: 'literal', host: '*' } as const;
  await cluster.outcome(
    createAcls(client, [
      { ...acl, principal: 'User:alice', operation: 'all', permission: 'allow' },
    ]),
  );
  const responses = await cluster.outcome(Promise.all([2, 3].map((id) => longPoll(client, id, 0))));
  expect(responses.map(({ responses }) => responses[0]?.partitions[0]?.errorCode)).toEqual([
    Errors.NONE,
    Errors.TOPIC_AUTHORIZATION_FAILED,
  ]);
});

test('it works on every node of a cluster with TLS, logins and ACLs', async () => {
  await using cluster = await startCluster({
    tls: true,
    users: ['alice'],
    topics: ['orders:3'],
    settings: { 'authorizer.class.name': AUTHORIZER },
  });
  for (const node of cluster.nodes) {
    const client = clientOf((node as EmbeddedNode).broker as KafkaNode);
    const retention = String(100_000 + node.nodeId);
    const topic = { type: 'topic', name: 'orders' } as const;
    await client.retry(() => alterConfigs(client, topic, new Map([['retention.ms', retention]])));
    expect(await describeConfigs(client, topic)).toContainEqual(
      expect.objectContaining({ name: 'retention.ms', value: retention }),
    );
    expect(await client.retry(() => describeTopic(client, 'orders'))).toHaveLength(3);
    expect((await client.retry(() => describeQuorum(client))).currentVoters).toHaveLength(3);
    client.close();
  }
});
