/** Registries on a simulated cluster whose nodes fail, and whose log is compacted. */
import { createLogger } from '../../../src/platform/logging/logger';
import { alterConfigs } from '../../../src/tools/admin/configs';
import { consume } from '../../../src/tools/admin/consumer';
import { fetchPartitionStates } from '../../../src/tools/admin/partitions';
import { HttpError } from '../../../src/tools/http/types';
import { Api } from '../../../src/tools/registry/api';
import { DEFAULT_TRAITS, Machine } from '../../simulation/engine/machine';
import { BrokerCluster, hostOf } from '../../support/broker-cluster';
import { avro, clientOf } from './support';

const NODE = 'broker,controller';
let machines = 100;

/** A new process. `ask` resolves with the parsed body, or the code of an error. */
function createRegistryClient(cluster: BrokerCluster, firstNode = 1) {
  const { simulation, networks } = cluster;
  const machine = new Machine(simulation, networks, `host${++machines}`, machines, DEFAULT_TRAITS);
  const lines: string[] = [];
  const { platform } = machine.boot(createLogger((_, event) => lines.push(event)));
  const servers = [firstNode, ...cluster.ids].map((id) => `${hostOf(id)}:9092`);
  const client = clientOf(platform, servers);
  const api = new Api({ platform, client: () => client });
  async function ask(request: string, body?: object) {
    const [method = '', path = '', query] = request.split(/[ ?]/);
    try {
      const text = JSON.stringify(body) ?? '';
      const pieces = await api.handle({
        method,
        path,
        query: new URLSearchParams(query),
        body: text,
      });
      let json = '';
      for await (const piece of typeof pieces === 'string' ? [pieces] : pieces) json += piece;
      return JSON.parse(json);
    } catch (error) {
      if (error instanceof HttpError) return (error.fields as { error_code: number }).error_code;
      throw error;
    }
  }
  return { ask, client, lines, clock: platform.clock };
}

test('three writers lose nothing and give no id twice while leaders fail', async () => {
  const settings = { 'broker.session.timeout.ms': '3000', 'broker.heartbeat.interval.ms': '500' };
  const cluster = await BrokerCluster.start({ roles: [NODE, NODE, NODE], settings });
  const registries = cluster.ids.map((id) => createRegistryClient(cluster, id));
  const observer = createRegistryClient(cluster);
  const acknowledged: { subject: string; id: number; version: number; schema: string }[] = [];
  const failures: unknown[] = [];
  let isOver = false;
  const writers = registries.map(async ({ ask, clock }, at) => {
    for (let count = 0; !isOver; count++) {
      const subject = `s${count >> 2}`;
      const body = avro('R', `f${at}_${count}=0`);
      const answer = await ask(`POST /subjects/${subject}/versions`, body);
      if (typeof answer === 'number') failures.push(answer);
      else {
        acknowledged.push({ subject, id: answer.id, version: answer.version, ...body });
        const seen = await registries[(at + 1) % 3]?.ask(`GET /schemas/ids/${answer.id}`);
        if (seen.schema !== body.schema) failures.push(seen);
      }
      // All wake at the same time, so that they compete.
      if (count % 3 === 2) await clock.sleep(4000 - (cluster.simulation.nowMs % 4000));
    }
  });
  const progress = async () => {
    const goal = acknowledged.length + 5;
    await cluster.until(() => acknowledged.length >= goal, 90_000);
  };
  const partition = async () => {
    const { client } = observer;
    return (await cluster.outcome(client.retry(() => fetchPartitionStates(client, '_schemas'))))[0];
  };
  for (const fault of ['kill', 'pause', 'cutOff'] as const) {
    await progress();
    const leader = (await partition())?.leader ?? -1;
    const count = acknowledged.length;
    while (acknowledged.length === count) await cluster.advance(0.3);
    cluster[fault](leader);
    await cluster.advance(8000);
    if (fault === 'kill') await cluster.outcome(cluster.boot(leader));
    else if (fault === 'pause') cluster.resume(leader);
    else cluster.networks.heal();
    await progress();
  }
  isOver = true;
  await cluster.outcome(Promise.all(writers));

  expect(failures).toEqual([]);
  expect((await partition())?.replicas).toHaveLength(3);
  for (const id of cluster.ids) cluster.kill(id);
  await cluster.outcome(Promise.all(cluster.ids.map((id) => cluster.boot(id))));
  const restarted = createRegistryClient(cluster);
  const stored = await cluster.outcome(restarted.ask('GET /schemas'));
  const byId = (a: { id: number }, b: { id: number }) => a.id - b.id;
  expect(stored.sort(byId)).toMatchObject(acknowledged.sort(byId));
  expect(acknowledged.map(({ id }) => id)).toEqual(acknowledged.map((_, at) => at + 1));
  expect(restarted.lines).toEqual([]);
});

describe('a node that has missed a change', () => {
  const settings = { 'broker.session.timeout.ms': '3000', 'broker.heartbeat.interval.ms': '500' };
  const start = () => BrokerCluster.start({ roles: [NODE, NODE, NODE], settings });
  const NEW = avro('New');

  /** Registers a schema, and returns the replicas of the topic with its leader first. */
  async function replicasOf(cluster: BrokerCluster): Promise<[number, number, number]> {
    const { ask, client } = createRegistryClient(cluster);
    await cluster.outcome(ask('POST /subjects/old/versions', avro('Old')));
    const [partition] = await cluster.outcome(fetchPartitionStates(client, '_schemas'));
    return partition?.replicas as [number, number, number];
  }

  test.each([
    ['was the leader', true],
    ['does not know the topic', false],
  ])('denies nothing that another node has acknowledged, if it %s', async (_, hasTopic) => {
    const cluster = await start();
    const [behind, other] = hasTopic ? await replicasOf(cluster) : [1, 2];
    const stale = createRegistryClient(cluster, behind);
    await cluster.outcome(stale.ask('GET /subjects'));
    // This keeps the node in the state that it has for a moment after it was frozen.
    cluster.cutOff(behind);
    await cluster.advance(10_000);
    const { id, guid } = await cluster.outcome(
      createRegistryClient(cluster, other).ask('POST /subjects/new/versions', NEW),
    );
    const answers = Promise.all([
      stale.ask(`GET /schemas/ids/${id}`),
      stale.ask(`GET /schemas/guids/${guid}`),
      stale.ask('GET /subjects/new/versions/1'),
      stale.ask('POST /subjects/new', NEW),
      stale.ask('GET /subjects'),
      stale.ask('DELETE /config/new'),
    ]);
    await cluster.advance(1000);
    cluster.networks.heal();
    const subjects = hasTopic ? ['new', 'old'] : ['new'];
    expect(await cluster.outcome(answers)).toMatchObject([NEW, NEW, NEW, NEW, subjects, 40401]);
  });

  test('denies nothing if a follower has missed the change too', async () => {
    const roles = ['broker', 'broker', 'broker', 'controller'] as const;
    const cluster = await BrokerCluster.start({ roles, settings });
    const [leader, follower, other] = await replicasOf(cluster);
    const stale = createRegistryClient(cluster, leader);
    await cluster.outcome(stale.ask('GET /subjects'));
    cluster.cutOff(leader);
    cluster.cutOff(follower);
    await cluster.advance(10_000);
    await cluster.outcome(
      createRegistryClient(cluster, other).ask('POST /subjects/new/versions', NEW),
    );
    cluster.pause(other);
    const answer = stale.ask('GET /schemas/ids/2');
    await cluster.advance(1000);
    cluster.resume(other);
    cluster.networks.heal();
    expect(await cluster.outcome(answer)).toMatchObject(NEW);
  });

  test('a frozen follower does not delay the lookup of a schema that exists', async () => {
    const cluster = await start();
    const [leader, follower] = await replicasOf(cluster);
    const { ask } = createRegistryClient(cluster, leader);
    cluster.pause(follower);
    const answer = jest.fn();
    void ask('POST /subjects/old', avro('Old')).then(answer);
    await cluster.advance(500);
    expect(answer).toHaveBeenCalledWith(expect.objectContaining({ id: 1 }));
  });
});

test('compaction revives nothing and frees no id, for a new registry and for one that slept', async () => {
  const settings = { 'log.cleaner.backoff.ms': '1000' };
  const cluster = await BrokerCluster.start({ roles: [NODE], settings });
  const [writer, sleeper] = [createRegistryClient(cluster), createRegistryClient(cluster)];
  const ask = (request: string, body?: object) => cluster.outcome(writer.ask(request, body));
  await ask('POST /subjects/soft/versions', avro('Soft'));
  await ask('POST /subjects/hard/versions', avro('Hard'));
  expect(await cluster.outcome(sleeper.ask('GET /subjects'))).toEqual(['hard', 'soft']);
  await ask('DELETE /subjects/soft');
  await ask('DELETE /subjects/hard');
  await ask('DELETE /subjects/hard?permanent=true');

  const eager = { 'segment.ms': 1000, 'delete.retention.ms': 1, 'min.cleanable.dirty.ratio': 0 };
  const changes = new Map(Object.entries(eager).map(([name, value]) => [name, String(value)]));
  await cluster.outcome(alterConfigs(writer.client, { type: 'topic', name: '_schemas' }, changes));
  for (let round = 0; round < 3; round++) {
    await cluster.advance(3000);
    await ask('PUT /config', { compatibility: 'FULL' });
  }
  const keys = async () => {
    const options = { topic: '_schemas', partition: 0, follows: false, isReadCommitted: false };
    const all = { ...options, from: { kind: 'earliest' }, onOffsetOutOfRange: () => {} } as const;
    let text = '';
    for await (const messages of consume(writer.client, all)) text += messages.map((m) => m.key);
    return text;
  };
  expect(await cluster.outcome(keys())).not.toContain('"SCHEMA","subject":"hard"');

  const fresh = createRegistryClient(cluster);
  for (const registry of [sleeper, fresh]) {
    const stored = await cluster.outcome(registry.ask('GET /schemas?deleted=true'));
    expect(stored).toMatchObject([{ subject: 'soft', id: 1, deleted: true }]);
  }
  const added = await cluster.outcome(fresh.ask('POST /subjects/new/versions', avro('New')));
  expect(added).toMatchObject({ id: 3 });
});
