/** A client that would fail with Kafka 4 gets a warning (KIP-896). */
import { Kafka, logLevel } from 'kafkajs';
import { startBroker, startCluster } from '../../src';
import { LogLevels } from '../../src/platform/logging/log-levels';
import { createLogger, type LogFields } from '../../src/platform/logging/logger';
import { DescribeConfigs, OffsetFetch } from '../../src/protocol/apis';
import { encodeBytes } from '../../src/protocol/codec/codec';
import { writeRequestFrame } from '../../src/protocol/header';
import { connect } from '../testing/embed/cluster-requests';
import '../support/patch-kafkajs';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';
import { RawClient } from './support/raw-client';

const describeConfigs = (clientId: string | null, version = 0) =>
  encodeBytes((writer) =>
    writeRequestFrame(writer, DescribeConfigs, version, 1, clientId, { resources: [] }),
  );

describe('a node with a log', () => {
  /** Sends each request on a new connection. */
  async function warningsFor(requests: readonly Buffer[]): Promise<LogFields[]> {
    const world = new TestWorld();
    const machine = world.machine('one');
    const warnings: LogFields[] = [];
    const log = createLogger(
      (_level, event, fields) => event.includes('KIP-896') && warnings.push({ event, ...fields }),
      machine.clock,
      new LogLevels('warn'),
    );
    await startSingleNode(world, { ...machine, log }, {});
    const { network } = world.machine('client');
    for (const bytes of requests) {
      const { link } = new RawClient(network, 'one', 9092);
      link.write(bytes);
      await world.advance(1000);
      link.end();
    }
    return warnings;
  }

  test('warns once for each client id, with the API, the version and strict', async () => {
    const ids = ['a', 'a', 'b', null, '', 'a'];
    const warnings = await warningsFor(ids.map((id) => describeConfigs(id)));
    expect(warnings.map(({ clientId }) => clientId)).toEqual(['a', 'b', '']);
    expect(warnings[0]).toMatchObject({
      api: 'DescribeConfigs',
      version: 0,
      clientHost: expect.any(String),
      fix: expect.stringMatching(/version 1 or later.*strict/),
    });
  });

  test('does not warn of the first version of Kafka 4, or of bytes that are no request', async () => {
    const cutOff = describeConfigs('b').subarray(0, -1);
    cutOff.writeInt32BE(cutOff.length - 4);
    expect(await warningsFor([describeConfigs('a', 1), cutOff])).toEqual([]);
  });

  test('stops after 100 client ids, and says so', async () => {
    const requests = Array.from({ length: 300 }, (_, index) => describeConfigs(`id-${index}`));
    const warnings = await warningsFor([Buffer.concat(requests)]);
    expect(warnings).toHaveLength(100);
    expect(warnings.filter(({ fix }) => /no further/.test(`${fix}`))).toEqual([warnings[99]]);
  });
});

describe('a silent broker for tests', () => {
  let printed: string[];
  beforeEach(() => {
    printed = [];
    jest.spyOn(process.stderr, 'write').mockImplementation((line) => printed.push(`${line}`) > 0);
  });
  afterEach(() => jest.restoreAllMocks());

  async function sendOldVersion(port: number): Promise<void> {
    const channel = await connect(port);
    await channel.request(OffsetFetch, 0, { groupId: 'g', topics: [] });
    channel.close();
  }

  test('prints one line for all nodes, also after a restart and a reset', async () => {
    const cluster = await startCluster({ nodes: 2 });
    for (const { port } of cluster.nodes) await sendOldVersion(port);
    await cluster.node(1).kill();
    await cluster.reset();
    await sendOldVersion(cluster.node(1).port);
    await cluster.stop();
    expect(printed).toEqual([
      expect.stringMatching(/^ottla: the client "me" uses version 0 of OffsetFetch.*strict.*\n$/),
    ]);
  });

  test('keeps a client id from forging lines or filling the terminal', async () => {
    const broker = await startBroker();
    const clientId = `a\nottla: \u001b[2J${'x'.repeat(30_000)}`;
    const channel = await connect(broker.port, clientId);
    await channel.request(DescribeConfigs, 0, { resources: [] });
    channel.close();
    await broker.stop();
    expect(printed).toEqual([expect.stringMatching(/^ottla: [^\p{Cc}]{100,600}\n$/u)]);
  });

  test('prints nothing for its own nodes, its helpers and kafkajs', async () => {
    const cluster = await startCluster({ nodes: 2, topics: ['t:2'], registry: true });
    await cluster.produce('t', [{ value: 'a' }]);
    await cluster.registerSchema('s', { type: 'string' });
    await cluster.moveLeader('t', 0);
    const admin = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).admin();
    await admin.createTopics({ topics: [{ topic: 'u' }] });
    await admin.fetchTopicOffsets('t');
    await admin.deleteTopics({ topics: ['u'] });
    await admin.disconnect();
    await cluster.stop();
    expect(printed).toEqual([]);
  });
});
