import { OperatorError } from '../../../src/base/operator-error';
import {
  type FormatOptions,
  formatDirs,
  parseFeatures,
  parseInitialControllers,
  randomUuid,
  storageInfo,
} from '../../../src/broker/format/format';
import { metadataRecordSerde } from '../../../src/metadata/records/metadata-record';
import { silentLogger } from '../../../src/platform/logging/logger';
import { isUuid } from '../../../src/protocol/uuid';
import { SnapshotReader } from '../../../src/raft/log/snapshots';
import { readMetaProperties } from '../../../src/storage/log-dir/meta-properties';
import { Machine } from '../../simulation/engine/machine';
import type { CrashKind } from '../../simulation/engine/simulated-disk';
import { FaultyDisk } from '../../storage/faulty-disk';
import { TestWorld } from '../../support/world';

const OPTIONS: FormatOptions = {
  dirs: ['/data'],
  metadataDir: '/data',
  nodeId: 1,
  clusterId: 'UpcnC5bXRUuvqj4GcDvAow',
  isController: true,
  hasStaticVoters: false,
  controllerListenerName: 'CONTROLLER',
  initial: { kind: 'standalone', host: 'localhost', port: 9093 },
  ignoreFormatted: false,
  releaseVersion: undefined,
  features: new Map(),
};
const CHECKPOINT = '/data/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint';

function setUp() {
  const world = new TestWorld();
  const machine = world.machine('one');
  const format = (changes: Partial<FormatOptions> = {}) =>
    world.outcome(formatDirs(machine, { ...OPTIONS, ...changes }));
  const refusal = async (changes: Partial<FormatOptions>): Promise<string> => {
    const error: unknown = await format(changes).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    if (error instanceof OperatorError) return error.message;
    throw new Error('it was not rejected', { cause: error });
  };
  const checkpoint = (path = CHECKPOINT) => {
    const reader = new SnapshotReader(machine.disk, path, { offset: 0, epoch: 0 });
    const features = [...reader.batches(metadataRecordSerde)]
      .flat()
      .map(({ type, value }) => [type, value]);
    reader.close();
    return { quorum: reader.head.quorum, features };
  };
  return { machine, format, refusal, checkpoint };
}

describe('a directory is formatted', () => {
  test('standalone: this node is the only voter, known by the id of its directory', async () => {
    const { machine, format, checkpoint } = setUp();
    const { lines, formatted } = await format();
    expect(formatted).toEqual(['/data']);
    expect(lines).toEqual([
      'Formatting dynamic metadata voter directory /data with metadata.version 4.4-IV2.',
    ]);
    const properties = readMetaProperties(machine.disk, '/data');
    expect(properties).toMatchObject({ clusterId: OPTIONS.clusterId, nodeId: 1 });
    const { quorum, features } = checkpoint();
    expect(quorum.kraftVersion).toEqual({ offset: -1, level: 1 });
    expect([...(quorum.voters?.set.values() ?? [])]).toEqual([
      {
        key: { id: 1, directoryId: properties?.directoryId },
        endpoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9093 }],
        minKraftVersion: 0,
        maxKraftVersion: 1,
      },
    ]);
    expect(features[0]).toEqual([
      'FeatureLevelRecord',
      { name: 'metadata.version', featureLevel: 33 },
    ]);
  });

  test('for a static quorum: without voter records', async () => {
    const { format, checkpoint } = setUp();
    await format({ hasStaticVoters: true, initial: undefined });
    expect(checkpoint().quorum).toEqual({});
  });

  test('to join a quorum later: only with kraft.version', async () => {
    const { format, checkpoint } = setUp();
    await format({ initial: { kind: 'none' } });
    expect(checkpoint().quorum).toEqual({ kraftVersion: { offset: -1, level: 1 } });
  });

  test('with initial controllers: every node gets its directory id from the list', async () => {
    const { machine, format, checkpoint } = setUp();
    const controllers = parseInitialControllers(
      '1@one:9093:JEXY6aqzQY-32P5TStzaFg,2@[::1]:9094:MvDxzVmcRsaTz33bUuRU6A',
    );
    await format({ initial: { kind: 'initial', controllers } });
    expect(readMetaProperties(machine.disk, '/data')?.directoryId).toBe('JEXY6aqzQY-32P5TStzaFg');
    expect([...(checkpoint().quorum.voters?.set.keys() ?? [])]).toEqual([1, 2]);
  });

  test('for a node that is only a broker: without a checkpoint', async () => {
    const { machine, format } = setUp();
    await format({ isController: false, initial: undefined });
    expect(machine.disk.exists(CHECKPOINT)).toBe(false);
    expect(readMetaProperties(machine.disk, '/data')).toBeDefined();
  });

  test('with other directories: each gets its own id, and only one gets metadata', async () => {
    const { machine, format } = setUp();
    const dirs = ['/b', '/a', '/data'];
    const { lines } = await format({ dirs });
    expect(lines).toHaveLength(3);
    expect(machine.disk.exists('/a/__cluster_metadata-0')).toBe(false);
    const ids = dirs.map((dir) => readMetaProperties(machine.disk, dir)?.directoryId);
    expect(new Set(ids).size).toBe(3);
  });

  // These are the levels that the formatter of Apache Kafka 4.4.0 prints.
  test.each([
    [undefined, 33, { 'share.version': 2, 'streams.version': 1 }],
    ['4.3', 30, { 'share.version': 1, 'streams.version': 1 }],
    ['4.2-IV0', 28, { 'share.version': 1 }],
    ['4.1', 27, {}],
  ])('with the same features as Kafka for the release %s', async (releaseVersion, level, more) => {
    const { format, checkpoint } = setUp();
    await format({ releaseVersion });
    const levels = {
      'metadata.version': level,
      'eligible.leader.replicas.version': 1,
      'group.version': 1,
      ...more,
      'transaction.version': 2,
    };
    expect(checkpoint().features.map(([, value]) => value)).toEqual(
      Object.entries(levels).map(([name, featureLevel]) => ({ name, featureLevel })),
    );
  });

  test('for an older release', async () => {
    const { format, checkpoint } = setUp();
    await format({ releaseVersion: '4.0' });
    expect(checkpoint().features[0]).toEqual([
      'FeatureLevelRecord',
      { name: 'metadata.version', featureLevel: 25 },
    ]);
  });
});

describe('formatting is rejected', () => {
  test('for a formatted directory, unless formatted directories are ignored', async () => {
    const { format, refusal } = setUp();
    await format();
    expect(await refusal({})).toContain('already formatted');
    expect(await refusal({ ignoreFormatted: true, clusterId: 'another' })).toContain('cluster.id');
    expect(await refusal({ ignoreFormatted: true, nodeId: 2 })).toContain('node.id');
    expect((await format({ ignoreFormatted: true })).formatted).toEqual([]);
    const more = await format({ ignoreFormatted: true, dirs: ['/data', '/more'] });
    expect(more.formatted).toEqual(['/more']);
  });

  test.each<[string, Partial<FormatOptions>, string]>([
    ['static voters and standalone', { hasStaticVoters: true }, 'controller.quorum.voters'],
    ['no word on the voters', { initial: undefined }, '--standalone'],
    ['standalone on a broker', { isController: false }, 'process.roles'],
    ['metadata elsewhere', { metadataDir: '/other' }, 'metadata.log.dir'],
    ['an unknown release', { releaseVersion: '9.9' }, '9.9'],
    ['an unknown feature', { features: new Map([['nonsense', 1]]) }, 'nonsense'],
    ['a level beyond', { features: new Map([['metadata.version', 99]]) }, '99'],
    ['kraft.version 0, dynamic', { features: new Map([['kraft.version', 0]]) }, 'kraft.version'],
    [
      'kraft.version 1 before its release',
      { features: new Map([['kraft.version', 1]]), releaseVersion: '3.7' },
      'needs metadata.version 3.9-IV0',
    ],
    [
      'two releases',
      { features: new Map([['metadata.version', 33]]), releaseVersion: '4.4' },
      '--release-version',
    ],
  ])('for %s', async (_, changes, words) => {
    const { machine, refusal } = setUp();
    expect(await refusal(changes)).toContain(words);
    expect(machine.disk.exists('/data/meta.properties')).toBe(false);
  });

  test.each(['1@host', '1@host:9093', 'x@host:1:JEXY6aqzQY-32P5TStzaFg', '1@host:1:short', ''])(
    'for the controller "%s"',
    (text) => expect(() => parseInitialControllers(text)).toThrow(OperatorError),
  );

  test('for a duplicate id', () => {
    const text = '1@a:1:JEXY6aqzQY-32P5TStzaFg,1@b:1:MvDxzVmcRsaTz33bUuRU6A';
    expect(() => parseInitialControllers(text)).toThrow('the id 1 twice');
  });

  test('for a feature without a level', () => {
    expect(parseFeatures(['group.version = 1'])).toEqual(new Map([['group.version', 1]]));
    expect(() => parseFeatures(['group.version'])).toThrow(OperatorError);
  });
});

test('a directory is formatted again if formatting ended before it wrote meta.properties', async () => {
  const { machine, format, checkpoint } = setUp();
  await format();
  machine.disk.remove('/data/meta.properties');
  expect((await format()).formatted).toEqual(['/data']);
  const id = readMetaProperties(machine.disk, '/data')?.directoryId;
  expect(checkpoint().quorum.voters?.set.get(1)?.key.directoryId).toBe(id);
});

test('info lists directories that are formatted, missing, not log directories or inconsistent', async () => {
  const { machine, format } = setUp();
  await format();
  await format({ dirs: ['/other'], metadataDir: '/other', nodeId: 2 });
  machine.disk.makeDir('/empty');
  machine.disk.open('/file', 'create').close();
  const { lines, hasProblems } = storageInfo(machine.disk, [
    '/data',
    '/other',
    '/empty',
    '/file',
    '/missing',
  ]);
  expect(hasProblems).toBe(true);
  expect(lines.filter((line) => !line.startsWith('Found metadata'))).toEqual([
    'Found log directories:',
    '  /data',
    '  /empty',
    '  /other',
    '',
    '',
    'Found problems:',
    '  /empty is not formatted.',
    '  /file is not a directory',
    '  /missing does not exist',
    '  /other has node.id 2, but another directory has 1.',
    '',
  ]);
  expect(storageInfo(machine.disk, ['/data']).hasProblems).toBe(false);
});

test('random ids are UUIDs that do not look like a command-line flag', () => {
  const { machine } = setUp();
  for (let i = 0; i < 200; i++) {
    const id = randomUuid(machine.random);
    expect(isUuid(id)).toBe(true);
    expect(id).not.toMatch(/^-/);
  }
});

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'a formatted directory survives a power loss, with the parents made for it (chance %i)',
  async (seed) => {
    const world = new TestWorld(seed);
    const machine = new Machine(world.simulation, world.networks, 'one', 1);
    const dirs = ['/var/lib/ottla/data'];
    const options = { ...OPTIONS, dirs, metadataDir: '/var/lib/ottla/data' };
    await world.outcome(formatDirs(machine.boot(silentLogger).platform, options));
    machine.crash('power-loss');
    const { disk } = machine.boot(silentLogger).platform;
    const [dir = ''] = dirs;
    expect(disk.exists(`${dir}/__cluster_metadata-0/${CHECKPOINT.split('/').at(-1)}`)).toBe(true);
    expect(readMetaProperties(disk, dir)?.nodeId).toBe(1);
  },
);

describe.each([
  ['a controller', OPTIONS],
  ['a broker', { ...OPTIONS, isController: false, initial: undefined }],
])('the formatted directory of %s never claims a clean shutdown', (_, options) => {
  const CLEAN = '/data/.kafka_cleanshutdown';

  test.each<CrashKind>(['process-crash', 'power-loss'])('after a %s at any step', async (kind) => {
    let hasCrashed = true;
    for (let at = 0; hasCrashed; at++) {
      const world = new TestWorld(at);
      const machine = new Machine(world.simulation, world.networks, 'one', 1);
      const { platform, proc } = machine.boot(silentLogger);
      platform.disk.makeDir('/data');
      await world.outcome(platform.disk.syncDir('/'));
      await world.outcome(platform.disk.replace(CLEAN, Buffer.from('{"brokerEpoch":7}')));
      machine.disk?.crashAt(at, (doPart) => machine.crash(kind, doPart));
      let isDone = false;
      const formatting = formatDirs(platform, options).finally(() => {
        isDone = true;
      });
      // The rejection of a process that has crashed means nothing.
      void Promise.allSettled([formatting]);
      await world.simulation.run(world.simulation.nowMs + 60_000, () => isDone || proc.isOver);
      hasCrashed = proc.isOver;
      if (!hasCrashed) {
        await formatting;
        machine.crash(kind);
      }
      const { disk } = machine.boot(silentLogger).platform;
      expect(disk.exists('/data/meta.properties') && disk.exists(CLEAN)).toBe(false);
    }
  });

  test('even if an earlier attempt has removed the file without a sync', async () => {
    const disk = new FaultyDisk();
    const world = new TestWorld();
    disk.makeDir('/data');
    let syncedBeforeRename: string[] = [];
    jest.spyOn(disk, 'rename').mockImplementation(() => {
      syncedBeforeRename = [...disk.synced];
    });
    await world.outcome(formatDirs(world.machine('one', disk), options));
    expect(syncedBeforeRename).toContain('/data/');
  });
});
