/**
 * At the start, a log directory is missing, wrong or unusable. No replica may start empty
 * unnoticed.
 */

import { OperatorError } from '../../src/base/operator-error';
import { startNode } from '../../src/broker/start-node';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DescribeLogDirs } from '../../src/protocol/apis/describe-log-dirs';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import {
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from '../../src/storage/log-dir/meta-properties';
import { createTopics } from '../../src/testing/embed/topics';
import { WholeNode } from '../server/support/whole-node';
import { namesIn } from '../storage/support';
import { BrokerCluster } from '../support/broker-cluster';
import { startSingleNode } from '../support/single-node';
import { sampleVariants } from '../support/variants';
import { TestWorld } from '../support/world';

type Properties = Record<string, string>;

const LOST = 'ottla.lost.log.dirs';
const TWO = { 'log.dirs': '/a,/b', 'offsets.topic.num.partitions': '2' };
const SEPARATE = { ...TWO, 'metadata.log.dir': '/metadata' };

const batch = () => buildBatch([{ timestamp: 1, value: 'v' }]);
const produced = (name: string) => ({
  transactionalId: null,
  acks: -1,
  timeoutMs: 1000,
  topicData: [{ name, partitionData: [{ index: 0, records: batch() }] }],
});

/** The offset of a new record, or -1. */
async function produce(node: WholeNode, topic: string): Promise<number> {
  const { responses } = await node.ask(Produce, 7, produced(topic));
  return Number(responses[0]?.partitionResponses[0]?.baseOffset);
}

/** A stopped node. The topic `a` has one record in /a, and `b` has one in /b. */
async function used(settings: Properties = TWO, isClean = true) {
  const disk = memoryDisk();
  const first = await WholeNode.start(settings, disk);
  for (const topic of ['a', 'b']) {
    await first.createTopic(topic);
    await produce(first, topic);
  }
  expect(namesIn(disk, '/b')).toContain('b-0');
  await first.world.advance(6000);
  await stop(first);
  if (!isClean) for (const path of ['/a', '/b']) disk.remove(`${path}/.kafka_cleanshutdown`);
  const start = (more: Properties = {}) => WholeNode.start({ ...settings, ...more }, disk);
  const refusal = async (more: Properties = {}): Promise<string> => {
    const error: unknown = await start(more).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(OperatorError);
    return (error as Error).message;
  };
  /** Both topics continue after their first record. */
  const expectWhole = async (more: Properties = {}): Promise<void> => {
    const node = await start(more);
    expect([await produce(node, 'a'), await produce(node, 'b')]).toEqual([1, 1]);
  };
  return { disk, start, refusal, expectWhole };
}

const stop = ({ world, node }: WholeNode): Promise<void> => world.outcome(node.stop());
const idOf = (disk: Disk, path: string): string => `${readMetaProperties(disk, path)?.directoryId}`;

function unmount(disk: Disk, path: string): void {
  disk.rename(path, `${path}.disk`);
  disk.makeDir(path);
}

function mount(disk: Disk, path: string): void {
  disk.removeDir(path);
  disk.rename(`${path}.disk`, path);
}

function rewrite(disk: Disk, path: string, changes: object): Promise<void> {
  const properties = { ...readMetaProperties(disk, `${path}.disk`), ...changes };
  return writeMetaProperties(disk, path, properties as MetaProperties);
}

const OTHER_ID = 'b3RoZXItZGlyZWN0b3J5LQ';

describe.each(
  sampleVariants(
    [
      ['in the first directory', TWO],
      ['in its own directory', SEPARATE],
    ],
    1,
  ),
)('with the metadata log %s', (_, settings) => {
  const LOSSES: readonly [string, (disk: Disk) => unknown, Properties][] = [
    ['is empty', () => undefined, {}],
    ['has only lost+found', (disk) => disk.makeDir('/b/lost+found'), {}],
    ['was emptied with rm', (disk) => disk.open('/b/.kafka_cleanshutdown', 'create').close(), {}],
    ['does not exist', (disk) => disk.removeDir('/b'), {}],
    ['is not in log.dirs', () => undefined, { 'log.dirs': '/a' }],
    ['was formatted again', (disk) => rewrite(disk, '/b', { directoryId: OTHER_ID }), {}],
  ];

  test.each(LOSSES)('no start succeeds while a directory %s', async (how, lose, changes) => {
    const { disk, refusal, expectWhole } = await used(settings);
    const id = idOf(disk, '/b');
    unmount(disk, '/b');
    await lose(disk);
    for (const _attempt of [1, 2]) expect(await refusal(changes)).toContain(`${LOST}=${id}.`);
    expect(disk.exists('/b/meta.properties')).toBe(how === 'was formatted again');
    expect([disk.exists('/a/b-0'), disk.exists('/b/b-0')]).toEqual([false, false]);
    mount(disk, '/b');
    await expectWhole();
  });

  test.each(LOSSES)('the operator can give up a directory that %s', async (_how, lose, changes) => {
    const { disk, start, refusal } = await used(settings);
    const id = idOf(disk, '/b');
    unmount(disk, '/b');
    await lose(disk);
    await refusal({ ...changes, [LOST]: OTHER_ID });
    const node = await start({ ...changes, [LOST]: id });
    expect([await produce(node, 'a'), await produce(node, 'b')]).toEqual([1, 0]);
    await stop(node);
    expect(await produce(await start(changes), 'b')).toBe(1);
  });

  test('no start succeeds while the directory of the metadata log is empty', async () => {
    const { disk, refusal, expectWhole } = await used(settings);
    const path = settings === TWO ? '/a' : '/metadata';
    unmount(disk, path);
    expect(await refusal()).toMatch(`${path} is empty, but`);
    expect(namesIn(disk, path)).toEqual([]);
    mount(disk, path);
    await expectWhole();
  });

  test('a new empty disk gets replicas without further steps', async () => {
    const { disk, start } = await used(settings);
    const node = await start({ 'log.dirs': '/a,/c,/b' });
    await node.createTopic('c');
    expect(await produce(node, 'c')).toBe(0);
    expect(disk.exists('/c/c-0')).toBe(true);
    expect(node.node.replicas.dirs.map(({ path }) => path)).toEqual(['/a', '/c', '/b']);
  });
});

test('the error names all missing directories, also if no directory for replicas is left', async () => {
  const { disk, refusal } = await used(SEPARATE);
  const ids = ['/a', '/b'].map((path) => idOf(disk, path));
  for (const path of ['/a', '/b']) unmount(disk, path);
  const message = await refusal();
  for (const id of ids) expect(message.split(`${LOST}=`)[1]).toContain(id);
});

test('a missing directory is also noticed if it has only committed offsets', async () => {
  const { disk, start, refusal } = await used();
  const three = { 'log.dirs': '/a,/b,/c' };
  const node = await start(three);
  await node.ask(FindCoordinator, 0, { key: 'group' });
  await stop(node);
  unmount(disk, '/c');
  expect(await refusal(three)).toMatch(/missing: __consumer_offsets-\d/);
});

test('a disk that was declared lost can come back, and its outdated logs are set aside', async () => {
  const { disk, start } = await used();
  const id = idOf(disk, '/b');
  disk.rename('/b', '/back');
  const without = await start({ [LOST]: id });
  for (const offset of [0, 1, 2]) expect(await produce(without, 'b')).toBe(offset);
  await stop(without);
  expect(await produce(await start({ 'log.dirs': '/a,/back,/b' }), 'b')).toBe(3);
  expect(namesIn(disk, '/back').join()).toMatch(/b-0\.\w+-stray/);
});

test('a disk that was declared lost does not silently replace its successor', async () => {
  const { disk, start, refusal } = await used();
  const lost = { [LOST]: idOf(disk, '/b') };
  unmount(disk, '/b');
  const without = await start(lost);
  await produce(without, 'b');
  await stop(without);
  mount(disk, '/b');
  expect(await refusal(lost)).toMatch('A log directory is missing: b-0');
});

test.each<[string, (disk: Disk) => object, string]>([
  ['another node', () => ({ nodeId: 2 }), '/b belongs to node 2'],
  ['another cluster', () => ({ clusterId: 'other' }), '/b belongs to the cluster other'],
  ['a copy', (disk) => ({ directoryId: idOf(disk, '/a') }), 'have the same directory.id'],
])('a node does not touch the directory of %s', async (_, changes, expected) => {
  const { disk, refusal } = await used();
  unmount(disk, '/b');
  await rewrite(disk, '/b', changes(disk));
  disk.makeDir('/b/theirs-0');
  expect(await refusal({ [LOST]: '*' })).toMatch(expected);
  expect(namesIn(disk, '/b')).toEqual(['.lock', 'meta.properties', 'theirs-0']);
});

test('a node does not begin a second metadata log if log.dirs has another order', async () => {
  const { refusal, expectWhole } = await used();
  expect(await refusal({ 'log.dirs': '/b,/a' })).toMatch('Set metadata.log.dir to /a');
  await expectWhole({ 'log.dirs': '/b,/a', 'metadata.log.dir': '/a' });
});

test('without automatic formatting, a single node notices that its only disk is missing', async () => {
  const disk = memoryDisk();
  const manual = { 'ottla.format.enable': 'false' };
  await stop(await WholeNode.start({}, disk));
  await stop(await WholeNode.start(manual, disk));
  unmount(disk, '/data');
  await expect(WholeNode.start(manual, disk)).rejects.toThrow('/data is not formatted');
});

describe.each([
  ['a clean stop', true],
  ['a crash', false],
])('after %s, the directory of an only replica', (_, isClean) => {
  test('must be there', async () => {
    const { disk, refusal, expectWhole } = await used(TWO, isClean);
    disk.rename('/b/b-0', '/elsewhere');
    for (const _attempt of [1, 2]) expect(await refusal()).toContain(`${LOST}=b-0 `);
    disk.rename('/elsewhere', '/b/b-0');
    await expectWhole();
  });

  test('can be declared lost', async () => {
    const { disk, start } = await used(TWO, isClean);
    disk.removeDir('/b/b-0');
    const node = await start({ [LOST]: 'b-0' });
    expect(await produce(node, 'b')).toBe(0);
    await stop(node);
    expect(await produce(await start(), 'b')).toBe(1);
  });

  test('can be moved to another log directory by hand', async () => {
    const { disk, expectWhole } = await used(TWO, isClean);
    disk.rename('/b/b-0', '/a/b-0');
    await expectWhole();
  });
});

test('the directory of an only replica must not be empty after a clean stop', async () => {
  const { disk, refusal } = await used();
  disk.removeDir('/b/b-0');
  disk.makeDir('/b/b-0');
  for (const _attempt of [1, 2]) expect(await refusal()).toContain(`${LOST}=b-0 `);
});

test('a disk that was formatted again with the same directory.id has lost its replicas', async () => {
  const { disk, start, refusal } = await used();
  unmount(disk, '/b');
  // That is what `ottla cluster` and `ottla storage format --initial-controllers` do.
  await rewrite(disk, '/b', {});
  for (const _attempt of [1, 2]) expect(await refusal()).toContain(`${LOST}=b-0 `);
  await stop(await start({ [LOST]: 'b-0' }));
  expect(await produce(await start(), 'b')).toBe(0);
});

test.each([
  ['belongs to a new node', false],
  ['was added later', true],
])('a broker is ready only when a new directory that %s is marked as used', async (_, isAdded) => {
  const disk = isAdded ? (await used()).disk : memoryDisk();
  const world = new TestWorld();
  const platform = world.machine('one', disk);
  const marker = '/c/recovery-point-offset-checkpoint';
  const replace = disk.replace.bind(disk);
  jest.spyOn(disk, 'replace').mockImplementation(async (path, bytes) => {
    if (path === marker) await new Promise<void>((done) => platform.clock.setTimer(3000, done));
    return replace(path, bytes);
  });
  await startSingleNode(world, platform, { ...TWO, 'log.dirs': '/a,/b,/c' });
  expect(disk.exists(marker)).toBe(true);
});

/** Makes these operations fail in a directory. */
function deny(disk: Disk, path: string, code: string, methods: readonly (keyof Disk)[]): void {
  for (const method of methods) {
    const real = (disk[method] as (...args: unknown[]) => unknown).bind(disk);
    jest.spyOn(disk, method as 'open').mockImplementation(((...args: unknown[]) => {
      if (!`${args[0]}/`.startsWith(`${path}/`)) return real(...args);
      throw Object.assign(new Error(`${code}: ${method} ${args[0]}`), { code });
    }) as never);
  }
}

const WRITES = ['lock', 'open', 'replace', 'remove', 'rename', 'makeDir'] as const;
const overwrite = (file: string, text: string) => (disk: Disk, path: string) =>
  disk.replace(`${path}/${file.replace('*', path.slice(1))}`, Buffer.from(text));

const DEFECTS: readonly [string, (disk: Disk, path: string) => unknown][] = [
  ['is read-only', (disk, path) => deny(disk, path, 'EROFS', WRITES)],
  ['cannot be read', (disk, path) => deny(disk, path, 'EACCES', [...WRITES, 'readFile', 'list'])],
  [
    'is a file',
    (disk, path) => {
      disk.removeDir(path);
      disk.open(path, 'create').close();
    },
  ],
  [
    'has an unreadable meta.properties',
    (d, p) => deny(d, `${p}/meta.properties`, 'EIO', ['readFile']),
  ],
  ['has an empty meta.properties', overwrite('meta.properties', '')],
  ['has half a meta.properties', overwrite('meta.properties', 'version=1\ncluster.id=x')],
  [
    'has an unreadable partition',
    (disk, path) => deny(disk, `${path}${path}-0`, 'EACCES', ['list']),
  ],
  ['has a corrupt partition.metadata', overwrite('*-0/partition.metadata', 'x')],
];

describe.each(sampleVariants(DEFECTS, 3))('a log directory that %s', (_, damage) => {
  test.each([
    ['second', TWO, 'b', 'a'],
    ['first', SEPARATE, 'a', 'b'],
  ])('is offline as the %s one, and the other serves', async (_place, settings, bad, good) => {
    const { disk, start } = await used(settings);
    await damage(disk, `/${bad}`);
    const node = await start();
    expect([await produce(node, good), await produce(node, bad)]).toEqual([1, -1]);
    await node.createTopic('new');
    expect(await produce(node, 'new')).toBe(0);
    const { results } = await node.ask(DescribeLogDirs, 5, {});
    const errors = Object.fromEntries(results.map((one) => [one.logDir.slice(1), one.errorCode]));
    expect(errors).toEqual({ [good]: Errors.NONE, [bad]: Errors.KAFKA_STORAGE_ERROR });
    expect(disk.exists(`/${good}/${bad}-0`)).toBe(false);
  });

  test('prevents the start if it has the metadata log', async () => {
    const { disk, start } = await used();
    await damage(disk, '/a');
    await expect(start()).rejects.toThrow('/a');
  });
});

test('an offline directory serves its records again when it is repaired', async () => {
  const { disk, start } = await used();
  deny(disk, '/b', 'EIO', ['readFile']);
  await stop(await start());
  jest.restoreAllMocks();
  expect(await produce(await start(), 'b')).toBe(1);
});

test.each([
  ['read-only', WRITES],
  ['unreadable', ['readFile']],
] as const)('a directory that is %s does not hide that another is missing', async (_, methods) => {
  const { disk, start, refusal } = await used();
  const three = { 'log.dirs': '/a,/b,/c' };
  const node = await start(three);
  await node.createTopic('c');
  await stop(node);
  deny(disk, '/c', 'EIO', methods);
  unmount(disk, '/b');
  expect(await refusal(three)).toMatch('A log directory is missing: b-0');
});

test.each(DEFECTS.slice(0, 3))(
  'a new node starts if its second directory %s',
  async (_, damage) => {
    const disk = memoryDisk();
    disk.makeDir('/b');
    await damage(disk, '/b');
    const node = await WholeNode.start(TWO, disk);
    await node.createTopic('t');
    expect(await produce(node, 't')).toBe(0);
  },
);

test('a directory of an old release gets a directory.id', async () => {
  const { disk, start } = await used();
  disk.makeDir('/c');
  const { clusterId = '' } = readMetaProperties(disk, '/a') ?? {};
  await rewrite(disk, '/c', { clusterId, nodeId: 1 });
  const { node } = await start({ 'log.dirs': '/a,/b,/c' });
  expect(node.replicas.dirs[2]).toMatchObject({
    isOffline: false,
    directoryId: idOf(disk, '/c'),
  });
});

test('a controller with only metadata.log.dir uses no other directory', async () => {
  const disk = memoryDisk();
  const world = new TestWorld();
  const properties = new Map([
    ['process.roles', 'controller'],
    ['node.id', '1'],
    ['listeners', 'CONTROLLER://one:9093'],
    ['controller.listener.names', 'CONTROLLER'],
    ['controller.quorum.voters', '1@one:9093'],
    ['metadata.log.dir', '/metadata'],
  ]);
  const platform = world.machine('one', disk);
  await world.outcome(startNode({ platform, properties, localHost: () => 'one' }));
  expect(namesIn(disk, '/')).toEqual(['metadata']);
});

describe('in a cluster', () => {
  /** Node 2 is stopped. It has its replica of `t` in /other, with one record. */
  async function stopped() {
    const settings: Properties = {
      'log.dirs': '/other,/data',
      'metadata.log.dir': '/data',
      'default.replication.factor': '2',
    };
    const cluster = await BrokerCluster.start({ roles: ['broker,controller', 'broker'], settings });
    await cluster.outcome(createTopics(cluster.broker(1), ['t']));
    await cluster.advance(100);
    const replicas = cluster.running.map((node) => node.replicas.get('t', 0));
    replicas.find((replica) => replica?.isLeader)?.appendAsLeader(batch(), true);
    await cluster.advance(6000);
    await cluster.stop(2);
    const boot = (change: (disk: Disk) => void) => {
      const started = cluster.boot(2);
      change(cluster.diskOf(2));
      return cluster.outcome(started);
    };
    const hasRecord = () => cluster.broker(2).replicas.get('t', 0)?.log?.endOffset === 1;
    return { cluster, settings, boot, hasRecord };
  }

  test('a broker fetches the replicas of a missing disk only if the operator says so', async () => {
    const { cluster, settings, boot, hasRecord } = await stopped();
    const error: unknown = await boot((disk) => unmount(disk, '/other')).catch((reason) => reason);
    expect(namesIn(cluster.diskOf(2), '/other')).toEqual([]);
    cluster.kill(2);
    settings[LOST] = /dirs=([\w-]{22})/.exec(String(error))?.[1] ?? '';
    await boot(() => undefined);
    await cluster.until(hasRecord);
  });

  test('`replicated` accepts the loss of a disk only if other brokers have all its records', async () => {
    const { cluster, settings, boot, hasRecord } = await stopped();
    settings[LOST] = 'replicated';
    await boot((disk) => unmount(disk, '/other'));
    await cluster.until(hasRecord);
    const node = cluster.broker(1);
    const alone = { name: 'alone', numPartitions: 8, replicationFactor: 1 };
    const topics = [{ ...alone, assignments: [], configs: [] }];
    const request = { topics, timeoutMs: 1000, validateOnly: false };
    await cluster.outcome(node.sendToController(CreateTopics, request));
    await cluster.advance(6000);
    await cluster.stop(2);
    await expect(boot((disk) => disk.removeDir('/other'))).rejects.toThrow(/missing: alone-\d/);
  });

  test('formatting new disks does not declare the old ones lost', async () => {
    const { cluster, settings, boot, hasRecord } = await stopped();
    const wipe = (disk: Disk): void => {
      for (const path of ['/data', '/other']) disk.removeDir(path);
    };
    await expect(boot(wipe)).rejects.toThrow('is not formatted');
    cluster.kill(2);
    // This start runs `ottla storage format` first.
    await expect(boot(() => undefined)).rejects.toThrow('A log directory is missing: t-0');
    cluster.kill(2);
    settings[LOST] = '*';
    await boot(() => undefined);
    await cluster.until(hasRecord);
  });

  test('a broker fetches a partition again whose directory was removed', async () => {
    const { cluster, boot, hasRecord } = await stopped();
    await boot((disk) => disk.removeDir('/other/t-0'));
    await cluster.until(hasRecord);
  });
});
