import { mkdirSync } from 'node:fs';
import { hostname } from 'node:os';
import { OperatorError } from '../../../src/base/operator-error';
import { planOf, toSettings } from '../../../src/broker/plan/node-plan';
import { completeNode } from '../../../src/cli/container/complete-node';
import { chooseDataDir, prepareDirInUserVolume } from '../../../src/cli/container/data-dir';
import { explainVolume, readMounts } from '../../../src/cli/container/volumes';
import { reportFailure } from '../../../src/cli/shared/output';
import { silentLogger } from '../../../src/platform/logging/logger';
import { readListeners } from '../../../src/settings/listeners';
import { Settings } from '../../../src/settings/settings';
import { Sandbox } from '../command';

type Strings = Record<string, string>;

let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => place.end());

async function complete(given: Strings, hadZooKeeper = false): Promise<Settings> {
  const properties = new Map(Object.entries({ 'log.dirs': place.path('data'), ...given }));
  return new Settings(
    toSettings(await completeNode(planOf(properties), silentLogger, { hadZooKeeper })),
  );
}

function writeMeta(text: string): void {
  mkdirSync(place.path('data'));
  place.write('data/meta.properties', text);
}

const KRAFT = {
  'process.roles': 'broker,controller',
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
};

test('without settings, it listens on 9092 and tells each client its address', async () => {
  const settings = await complete({});
  expect(settings.get('listeners')).toEqual(['PLAINTEXT://:9092', 'CONTROLLER://localhost:0']);
  expect(settings.get('ottla.advertised.listeners.auto')).toBe(true);
  expect(settings.get('offsets.topic.replication.factor')).toBe(1);
});

test('a listener keeps its address, and an empty advertised host is the container', async () => {
  const settings = await complete({
    listeners: 'A://kafka:1,B://:2',
    'advertised.listeners': 'A://localhost:3,B://:2',
  });
  expect(settings.get('listeners').slice(0, 2)).toEqual(['A://kafka:1', 'B://:2']);
  const own = process.env.KUBERNETES_SERVICE_HOST === undefined ? hostname() : '';
  expect(settings.get('advertised.listeners')).toEqual(['A://localhost:3', `B://${own}:2`]);
});

test('a listener for clients may be named CONTROLLER if the broker had ZooKeeper', async () => {
  const settings = await complete(
    { listeners: 'CONTROLLER://:1', 'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT' },
    true,
  );
  const kinds = readListeners(settings, hostname).map(({ isForControllers }) => isForControllers);
  expect(kinds).toEqual([false, true]);
});

test('a missing id is that of ZooKeeper, of the only voter, or of the data directory', async () => {
  expect((await complete({}, true)).nodeId).toBe(1001);
  expect((await complete({ ...KRAFT, 'controller.quorum.voters': '0@a:9093' })).nodeId).toBe(0);
  place.write('data/meta.properties', 'version=1\ncluster.id=a\nnode.id=7');
  expect((await complete({})).nodeId).toBe(7);
});

test.each<[string, Strings, number]>([
  ['no other broker can come', {}, 1],
  ['the voter is localhost', { ...KRAFT, 'controller.quorum.voters': '1@localhost:9093' }, 1],
  ['other brokers can come', { ...KRAFT, 'controller.quorum.voters': '1@kafka:9093' }, 3],
])('three replicas for offsets fit the cluster if %s', async (_name, given, replicas) => {
  const settings = await complete({ ...given, 'offsets.topic.replication.factor': '3' });
  expect(settings.get('offsets.topic.replication.factor')).toBe(replicas);
});

test.each<[string[], Strings, string]>([
  [['/tmp', '/etc/hosts'], {}, '/var/lib/kafka/data'],
  [['/bitnami'], {}, '/bitnami/kafka/data'],
  [['/bitnami/kafka'], { 'log.dir': '/opt/bitnami/kafka/logs' }, '/bitnami/kafka/data'],
  [['/bitnami/kafka/config'], {}, '/var/lib/kafka/data'],
  [['/kafka'], { 'broker.id': '2' }, '/kafka/kafka-logs-2'],
  [['/kafka'], { 'controller.quorum.voters': '1@a:1' }, '/var/lib/kafka/data'],
  [['/tmp/kraft-combined-logs'], {}, '/tmp/kraft-combined-logs'],
  [['/data'], { 'log.dir': '/data/kafka' }, '/data/kafka'],
  [[], { 'log.dir': '/data' }, '/var/lib/kafka/data'],
])('with volumes at %j and %j, the data is in %s', (userPaths, given, dir) => {
  const mounts = { userPaths, anonymousPaths: ['/var/lib/kafka/data'] };
  expect(chooseDataDir(new Map(Object.entries(given)), mounts)).toBe(dir);
});

test.each([
  ['/kafka/logs belongs to node 1.', true],
  ['Cannot write to /kafka.', true],
  ['/kafka/own belongs to node 1.', false],
  ['/kafka-logs and /etc/kafka are wrong.', false],
])('the error "%s" says how to renew the anonymous volume: %s', (message, isExplained) => {
  const mounts = { userPaths: ['/kafka/own'], anonymousPaths: ['/kafka'] };
  const explained = explainVolume(new OperatorError(message), mounts);
  const lines: string[] = [];
  reportFailure(explained, (line) => lines.push(line));
  expect(lines.join().includes('--renew-anon-volumes')).toBe(isExplained);
});

const ID = '0f'.repeat(32);

test.each([
  [`/var/lib/docker/volumes/${ID}/_data`, '/kafka', 'anonymousPaths'],
  [`/${ID}/_data`, '/var/lib/kafka/data', 'anonymousPaths'],
  [
    `/var/lib/containerd/io.containerd.grpc.v1.cri/containers/a/volumes/${ID}`,
    '/kafka',
    'anonymousPaths',
  ],
  [`/var/lib/docker/volumes/${ID}/_data`, '/bitnami', 'userPaths'],
  ['/var/lib/docker/volumes/shop_kafka/_data', '/kafka', 'userPaths'],
  [`/home/ci/${ID}`, '/kafka', 'userPaths'],
])('%s at %s is a mount %s', (source, target, kind) => {
  const lines = ['1 0 0:1 / / rw - overlay overlay rw', `2 1 8:1 ${source} ${target} rw - ext4`];
  place.write('mountinfo', `${lines.join('\n')}\n`);
  const expected = { userPaths: [], anonymousPaths: [], [kind]: [target] };
  expect(readMounts(place.path('mountinfo'))).toEqual(expected);
});

test.each([
  ['/var/lib/kafka/data', []],
  ['/var/lib/kafka/data/a', ['/var/lib/kafka', '/var/lib/kafka/data/a']],
  ['/var/lib/kafka/database', ['/var/lib/kafka']],
])('the directory %s stays where it is with volumes at %j', (dir, userPaths) => {
  const mounts = { userPaths, anonymousPaths: ['/var/lib/kafka/data'] };
  expect(prepareDirInUserVolume(dir, mounts, silentLogger)).toBe(dir);
});

test('a data directory that cannot be used is an error with the fix', async () => {
  place.write('data', 'a file');
  await expect(complete({})).rejects.toThrow(/Cannot write to the data directory .*KAFKA_LOG_DIRS/);
});

test('the node starts beside the files of a broker with ZooKeeper', async () => {
  writeMeta('version=0\nbroker.id=1\n');
  expect((await complete({}, true)).get('log.dirs')).toEqual([`${place.path('data')}/ottla`]);
});
