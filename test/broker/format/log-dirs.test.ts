import { OperatorError } from '../../../src/base/operator-error';
import { wallMs } from '../../../src/base/times';
import {
  checkDirIdentities,
  formatAddedDir,
  formatController,
  formatNewDirs,
  type LogDirs,
  logDirs,
  metadataOnlyDir,
} from '../../../src/broker/format/log-dirs';
import { checkReplicas } from '../../../src/broker/format/lost-replicas';
import {
  lastStaticVoters,
  registeredBrokers,
  takeOverMetadata,
} from '../../../src/broker/format/metadata-copy';
import { DIRECTORY_UNASSIGNED } from '../../../src/metadata/image/topics';
import { metadataRecordSerde } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { silentLogger } from '../../../src/platform/logging/logger';
import type { Disk, Platform } from '../../../src/platform/platform';
import { leaderBatches } from '../../../src/raft/log/batches';
import { encodeQuorumState, readQuorumState } from '../../../src/raft/log/quorum-state-file';
import { snapshotName } from '../../../src/raft/log/snapshots';
import { type Properties, Settings } from '../../../src/settings/settings';
import {
  readMetaProperties,
  writeMetaProperties,
} from '../../../src/storage/log-dir/meta-properties';
import type { LogManager } from '../../../src/storage/log-manager';
import { imageOf, partition, registered, topic, uuid } from '../../metadata/record-builders';
import { Machine } from '../../simulation/engine/machine';
import type { CrashKind } from '../../simulation/engine/simulated-disk';
import { testSettings } from '../../support/settings';
import { singleNodeProperties } from '../../support/single-node-properties';
import { TestWorld } from '../../support/world';

const CONTROLLER = { name: 'CONTROLLER', host: 'localhost', port: 9093 };

function settingsWith(changes: Record<string, string> = {}): Settings {
  const sole: Properties = singleNodeProperties();
  return new Settings(new Map([...sole, ...Object.entries(changes)]));
}

/** What a start does if no replica is missing. */
async function formatAll(platform: Platform, settings: Settings, dirs: LogDirs) {
  for (const dir of await formatNewDirs(platform, settings, dirs, CONTROLLER)) {
    await formatAddedDir(platform, settings, dirs.metadata, dir);
  }
}

function setUp() {
  const world = new TestWorld();
  const machine = world.machine('one');
  const start = (changes: Record<string, string> = {}) => {
    const settings = settingsWith(changes);
    return world.outcome(formatAll(machine, settings, logDirs(machine.disk, settings)));
  };
  const refusal = async (changes: Record<string, string> = {}): Promise<string> => {
    const error: unknown = await start(changes).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    if (error instanceof OperatorError) return error.message;
    throw new Error('it was not rejected', { cause: error });
  };
  return { world, machine, disk: machine.disk, start, refusal };
}

const write = (disk: Disk, path: string): void => {
  const file = disk.open(path, 'create');
  file.write([Buffer.from('x')], 0);
  file.close();
};

/** Leaves only the hidden files that a node can have written, as `rm -r DIR/*` does. */
function wipe(disk: Disk, dir: string): void {
  if (disk.exists(dir)) disk.removeDir(dir);
  disk.makeDir(dir);
  for (const name of ['.gitignore', '.lock', '.kafka_cleanshutdown', '.kafka_cleanshutdown.tmp']) {
    write(disk, `${dir}/${name}`);
  }
}

describe('which directories a node has', () => {
  test('log.dirs wins over log.dir, and the first holds the metadata log', () => {
    const settings = settingsWith({ 'log.dir': '/old', 'log.dirs': '/a,/b' });
    expect(logDirs(memoryDisk(), settings)).toEqual({ all: ['/a', '/b'], metadata: '/a' });
  });

  test('metadata.log.dir is included exactly once', () => {
    const elsewhere = settingsWith({ 'log.dirs': '/a,/b', 'metadata.log.dir': '/m' });
    expect(logDirs(memoryDisk(), elsewhere)).toEqual({
      all: ['/a', '/b', '/m'],
      metadata: '/m',
    });
    const among = settingsWith({ 'log.dirs': '/a,/b', 'metadata.log.dir': '/b' });
    expect(logDirs(memoryDisk(), among)).toEqual({ all: ['/a', '/b'], metadata: '/b' });
    const ownDirs = [elsewhere, among].map((settings) => metadataOnlyDir(memoryDisk(), settings));
    expect(ownDirs).toEqual(['/m', undefined]);
  });

  test.each([
    ['controller', { 'metadata.log.dir': '/m' }, ['/m']],
    ['controller', { 'metadata.log.dir': '/m', 'log.dir': '/a' }, ['/a', '/m']],
    ['controller', { 'metadata.log.dir': '/m', 'log.dirs': '/a' }, ['/a', '/m']],
    ['controller', {}, [expect.any(String)]],
    ['broker', { 'metadata.log.dir': '/m' }, [expect.any(String), '/m']],
  ])('a %s with %j has %j', (role, properties, all) => {
    const settings = testSettings({ 'process.roles': role, ...properties });
    expect(logDirs(memoryDisk(), settings).all).toEqual(all);
  });
});

test('with a cluster id, a static voter formats its directory, but a dynamic one does not', async () => {
  const { disk, start, refusal } = setUp();
  const id = { 'ottla.format.cluster.id': 'shared' };
  const dynamic = { ...id, 'controller.quorum.bootstrap.servers': 'one:1,two:1' };
  expect(await refusal(dynamic)).toMatch('ottla storage format');
  await start({ ...id, 'controller.quorum.voters': '1@one:1,2@two:1' });
  expect(readMetaProperties(disk, '/data')?.clusterId).toBe('shared');
});

describe('a single node', () => {
  test('formats its empty directories, all with one cluster id', async () => {
    const { disk, start } = setUp();
    await start({ 'log.dirs': '/a,/b' });
    const [a, b] = ['/a', '/b'].map((dir) => readMetaProperties(disk, dir));
    expect(a?.clusterId).toMatch(/^[\w-]{22}$/);
    expect(b?.clusterId).toBe(a?.clusterId);
    expect(b?.directoryId).not.toBe(a?.directoryId);
  });

  test('leaves formatted directories as they are', async () => {
    const { disk, start } = setUp();
    await start();
    const before = readMetaProperties(disk, '/data');
    await start();
    expect(readMetaProperties(disk, '/data')).toEqual(before);
  });

  test('treats a directory that contains only lost+found as empty', async () => {
    const { disk, start } = setUp();
    disk.makeDir('/data/lost+found');
    await start();
    expect(readMetaProperties(disk, '/data')?.nodeId).toBe(1);
  });

  test.each([
    ['its only directory', {}, ['/data']],
    ['one of its directories', { 'log.dirs': '/a,/b' }, ['/b']],
    ['all its directories', { 'log.dirs': '/a,/b', 'metadata.log.dir': '/m' }, ['/a', '/b', '/m']],
  ])('formats %s after `rm -r DIR/*`, and forgets the shutdown', async (_, changes, wiped) => {
    const { disk, start } = setUp();
    await start(changes);
    for (const dir of wiped) wipe(disk, dir);
    await start(changes);
    for (const dir of wiped) {
      expect(readMetaProperties(disk, dir)?.nodeId).toBe(1);
      expect(disk.exists(`${dir}/.kafka_cleanshutdown`)).toBe(false);
    }
  });

  test.each([
    ['its metadata directory', { 'metadata.log.dir': '/m' }, {}, '/m'],
    ['a directory that it must not format', {}, { 'ottla.format.enable': 'false' }, '/data'],
  ])('rejects %s after `rm -r DIR/*` like an empty one', async (_, before, after, dir) => {
    const { disk, start, refusal } = setUp();
    await start(before);
    disk.removeDir(dir);
    const expected = await refusal({ ...before, ...after });
    wipe(disk, dir);
    expect(await refusal({ ...before, ...after })).toBe(expected);
  });

  test('rejects a directory with something else in it, and names that', async () => {
    const { disk, refusal } = setUp();
    wipe(disk, '/data');
    write(disk, '/data/thesis.txt');
    expect(await refusal()).toMatch(
      /^\/data is not formatted, but not empty either: it contains thesis.txt\. Move all files/,
    );
  });

  test.each([
    ['is empty', ''],
    ['is full of zeros', '\0'.repeat(90)],
    ['has lost its end', '#\ncluster.id=c\ndirec'],
    ['has no node.id', 'version=1\ncluster.id=c'],
    ['has half a directory.id', 'version=1\ncluster.id=c\nnode.id=1\ndirectory.id=x'],
  ])('names a remedy that works if meta.properties %s', async (_, text) => {
    const { disk, start, refusal } = setUp();
    await start();
    await disk.replace('/data/meta.properties', Buffer.from(text));
    expect(await refusal()).toMatch('Restore it from a backup, or move all files out of /data');
    wipe(disk, '/data');
    await start();
    expect(readMetaProperties(disk, '/data')?.nodeId).toBe(1);
  });

  test('rejects a metadata log that has lost its meta.properties', async () => {
    const { disk, refusal } = setUp();
    disk.makeDir('/data/__cluster_metadata-0');
    write(disk, '/data/__cluster_metadata-0/00000000000000000000.log');
    expect(await refusal()).toMatch('not empty either: it contains __cluster_metadata-0.');
  });

  test('formats a new empty directory with the cluster id of the other directories', async () => {
    const { disk, start } = setUp();
    await start();
    await start({ 'log.dirs': '/data,/added' });
    expect(readMetaProperties(disk, '/added')?.clusterId).toBe(
      readMetaProperties(disk, '/data')?.clusterId,
    );
  });

  test('leaves an added directory empty until its replicas are checked', async () => {
    const { world, machine, disk, start } = setUp();
    await start();
    const settings = settingsWith({ 'log.dirs': '/data,/added' });
    const formatting = formatNewDirs(machine, settings, logDirs(disk, settings), CONTROLLER);
    expect([await world.outcome(formatting), disk.exists('/added')]).toEqual([['/added'], false]);
  });

  test('does not start a new cluster if only its metadata directory is empty', async () => {
    const { disk, start, refusal } = setUp();
    await start();
    expect(await refusal({ 'metadata.log.dir': '/m' })).toMatch('/data was used before');
    expect(disk.exists('/m')).toBe(false);
  });

  test('formats neither its first directory nor another one if that is disabled', async () => {
    const { start, refusal } = setUp();
    const disabled = { 'ottla.format.enable': 'false' };
    expect(await refusal(disabled)).toMatch('/data is not formatted: mount');
    await start();
    await start(disabled);
    expect(await refusal({ ...disabled, 'log.dirs': '/data,/b' })).toMatch('/b is not formatted');
  });

  test('gives a directory of an old release an id', async () => {
    const { disk, start } = setUp();
    const old = { clusterId: uuid(1), nodeId: 1, directoryId: undefined };
    disk.makeDir('/data');
    await writeMetaProperties(disk, '/data', old);
    await start();
    expect(readMetaProperties(disk, '/data')).toEqual({ ...old, directoryId: expect.any(String) });
  });

  test.each([
    ['/b', 'EIO', 'starts'],
    ['/b', 'EMFILE', 'EMFILE'],
    ['/a', 'EIO', 'EIO'],
  ])('that cannot read %s because of %s has the result: %s', async (dir, code, result) => {
    const { disk, start } = setUp();
    const both = { 'log.dirs': '/a,/b' };
    await start(both);
    const readFile = disk.readFile.bind(disk);
    jest.spyOn(disk, 'readFile').mockImplementation((path) => {
      if (path.startsWith(dir)) throw Object.assign(new Error(code), { code });
      return readFile(path);
    });
    const outcome = start(both).then(() => 'starts', String);
    expect(await outcome).toMatch(result);
  });

  test('is recognized if controller.quorum settings name only this node', async () => {
    const { disk, start } = setUp();
    await start({ 'controller.quorum.bootstrap.servers': 'localhost:9093' });
    expect(readMetaProperties(disk, '/data')).toBeDefined();
    const voter = setUp();
    await voter.start({ 'controller.quorum.voters': '1@localhost:9093' });
    expect(readMetaProperties(voter.disk, '/data')).toBeDefined();
  });

  test('is recognized by its advertised address, as in Kafka’s own server.properties', async () => {
    const { disk, start } = setUp();
    await start({
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'advertised.listeners': 'PLAINTEXT://localhost:9092, CONTROLLER://localhost:9093',
      'controller.quorum.bootstrap.servers': 'localhost:9093',
    });
    expect(readMetaProperties(disk, '/data')).toBeDefined();
  });
});

test.each([
  ['controller.quorum.voters', '1@localhost:9093,2@elsewhere:9093'],
  ['controller.quorum.bootstrap.servers', 'localhost:9093,elsewhere:9093'],
])('a node of a larger cluster asks the user to format its directory (%s)', async (name, value) => {
  const { disk, refusal } = setUp();
  expect(await refusal({ [name]: value })).toMatch(/other nodes: run `ottla storage format`/);
  expect(disk.exists('/data')).toBe(false);
});

test.each([
  [{}, 'shared'],
  [{ 'ottla.format.enable': 'false' }, undefined],
  [{ 'log.dirs': '/data,/used' }, undefined],
  [{ 'log.dirs': '/data,/wiped' }, 'shared'],
])('a new controller with %j is formatted for the cluster %s', async (changes, clusterId) => {
  const { world, machine, disk } = setUp();
  disk.makeDir('/used');
  write(disk, '/used/file');
  wipe(disk, '/wiped');
  const settings = settingsWith({ 'ottla.format.cluster.id': 'shared', ...changes });
  await world.outcome(formatController(machine, settings, { kind: 'none' }));
  expect(readMetaProperties(disk, '/data')?.clusterId).toBe(clusterId);
});

describe('the copy of the metadata of a stopped node', () => {
  const DIR = '/data/__cluster_metadata-0';
  const SNAPSHOT = snapshotName({ offset: 5, epoch: 2 });
  const STATE = {
    epoch: 7,
    leaderId: 3,
    voted: { id: 3, directoryId: undefined },
    voters: [3, 4],
    kraftVersion: 0,
  };

  test('names the last static voters, or none if it has only a snapshot', async () => {
    const disk = memoryDisk();
    expect(lastStaticVoters(disk, '/data')).toBeUndefined();
    disk.makeDir(DIR);
    expect(lastStaticVoters(disk, '/data')).toBeUndefined();
    write(disk, `${DIR}/${SNAPSHOT}`);
    expect(lastStaticVoters(disk, '/data')).toEqual([]);
    await disk.replace(`${DIR}/quorum-state`, encodeQuorumState(STATE));
    expect(lastStaticVoters(disk, '/data')).toEqual([3, 4]);
  });

  test('has the brokers of all batches in its snapshots and segments', async () => {
    const disk = memoryDisk();
    expect(registeredBrokers(disk, '/data')).toEqual([]);
    disk.makeDir(DIR);
    const options = { baseOffset: 0, epoch: 1, timestampMs: wallMs(0), maxRecordsPerBatch: 2 };
    const files = { [SNAPSHOT]: 1, '5.log': 3, [`${SNAPSHOT}.part`]: 5 };
    for (const [name, id] of Object.entries(files)) {
      const records = [topic('t', 9), registered(id), registered(id + 1)];
      const batches = leaderBatches(records, metadataRecordSerde, options);
      await disk.replace(`${DIR}/${name}`, Buffer.concat(batches.map(({ bytes }) => bytes)));
    }
    expect(registeredBrokers(disk, '/data').sort()).toEqual([1, 2, 3, 4]);
  });

  test('keeps its epoch, but neither leader nor vote, when the node takes it over', async () => {
    const disk = memoryDisk();
    const alone = { voters: [9], kraftVersion: 0 };
    await takeOverMetadata(disk, '/data', 9);
    expect(readQuorumState(disk, DIR)).toEqual({ ...alone, epoch: 0 });
    await disk.replace(`${DIR}/quorum-state`, encodeQuorumState(STATE));
    await takeOverMetadata(disk, '/data', 9);
    expect(readQuorumState(disk, DIR)).toEqual({ ...alone, epoch: 7 });
  });
});

/** Interrupts the first start at a disk operation, then starts again. */
class TwoStarts {
  readonly #world = new TestWorld();
  readonly #machine = new Machine(this.#world.simulation, this.#world.networks, 'one', 1);
  readonly #settings = settingsWith({ 'log.dirs': '/data/a,/data/metadata' });

  async start(crash?: { readonly kind: CrashKind; readonly at: number }): Promise<Platform> {
    const { platform, proc } = this.#machine.boot(silentLogger);
    const { disk } = this.#machine;
    if (crash !== undefined) {
      disk?.crashAt(crash.at, (doPart) => this.#machine.crash(crash.kind, doPart));
    }
    const dirs = { ...logDirs(platform.disk, this.#settings), metadata: '/data/metadata' };
    let isDone = false;
    const formatting = formatAll(platform, this.#settings, dirs);
    formatting.then(
      () => {
        isDone = true;
      },
      () => {
        isDone = true;
      },
    );
    const { simulation } = this.#world;
    await simulation.run(simulation.nowMs + 60_000, () => isDone || proc.isOver);
    if (!proc.isOver) await formatting;
    return platform;
  }

  get operations(): number {
    return this.#machine.disk?.operations ?? 0;
  }

  end(): void {
    this.#machine.crash('process-crash');
  }
}

test.each<CrashKind>(['process-crash', 'power-loss'])(
  'a first start that ends in a %s anywhere is made good by the next one',
  async (kind) => {
    const whole = new TwoStarts();
    await whole.start();
    const total = whole.operations;
    expect(total).toBeGreaterThan(10);
    for (let at = 0; at < total; at++) {
      const starts = new TwoStarts();
      await starts.start({ kind, at });
      starts.end();
      const { disk } = await starts.start();
      const [a, metadata] = ['/data/a', '/data/metadata'].map((one) =>
        readMetaProperties(disk, one),
      );
      expect(metadata?.clusterId).toBeDefined();
      expect(a?.clusterId).toBe(metadata?.clusterId);
    }
  },
);

describe('a second log directory is rejected', () => {
  const FIRST = { clusterId: uuid(1), nodeId: 1, directoryId: uuid(2) };

  test.each([
    ['of another node', { nodeId: 2 }, '/other belongs to node 2'],
    ['of another cluster', { clusterId: uuid(9) }, '/other belongs to the cluster'],
    ['that is a copy of the first', { directoryId: uuid(2) }, 'have the same directory.id'],
    ['with a metadata log', {}, '/other contains __cluster_metadata-0'],
  ])('%s', async (_, changes, message) => {
    const disk = memoryDisk();
    for (const dir of ['/data', '/other']) disk.makeDir(`${dir}/__cluster_metadata-0`);
    await writeMetaProperties(disk, '/data', FIRST);
    await writeMetaProperties(disk, '/other', { ...FIRST, directoryId: uuid(3), ...changes });
    const check = () => checkDirIdentities(disk, settingsWith(), '/data', ['/data', '/other']);
    expect(check).toThrow(message);
  });
});

describe('a replica of this broker', () => {
  const [HERE, ALSO_HERE, GONE] = [uuid(1), uuid(2), uuid(3)];
  const dirOf = (directoryId: string) => ({ directoryId, path: `/${directoryId}` });

  interface Replica {
    /** The directory according to the metadata. */
    readonly assigned: string;
    /** The directories that have a log of the partition. */
    readonly logsIn?: readonly string[];
    /** The directory whose checkpoints show that it had a log. */
    readonly wasIn?: string;
    readonly isr?: readonly number[];
    /** `ottla.lost.log.dirs` */
    readonly declared?: string;
  }

  function check({ assigned, logsIn = [], wasIn, isr = [1], declared = '' }: Replica): void {
    const image = imageOf([
      registered(1, { logDirs: [HERE, ALSO_HERE, GONE] }),
      topic('t', 7),
      partition(7, 0, [1, 2], { isr, directories: [assigned, uuid(9)] }),
      partition(7, 1, [2]),
    ]);
    const logs = {
      dirs: [HERE, ALSO_HERE].map(dirOf),
      logsOf: () => logsIn.map((id) => ({ dir: dirOf(id) })),
      dirOfMissingLog: () => (wasIn === undefined ? undefined : dirOf(wasIn)),
    };
    const settings = settingsWith({ 'ottla.lost.log.dirs': declared });
    checkReplicas(image, settings, logs as unknown as LogManager, [], silentLogger);
  }

  const NO_DIR = 'A log directory is missing: t-0 is in';
  test.each<[string, Replica, string]>([
    ['its directory is gone', { assigned: GONE, isr: [1, 2] }, NO_DIR],
    ['only another directory has a log', { assigned: GONE, logsIn: [HERE] }, NO_DIR],
    ['it may have been in a missing directory', { assigned: DIRECTORY_UNASSIGNED }, NO_DIR],
    ['another directory is declared lost', { assigned: GONE, declared: HERE }, NO_DIR],
    ['it is the last copy on a lost disk', { assigned: GONE, declared: 'replicated' }, NO_DIR],
    ['the last copy was deleted', { assigned: HERE, wasIn: HERE }, 'are missing, and no other'],
    [
      'it has two logs, and none is assigned',
      { assigned: DIRECTORY_UNASSIGNED, logsIn: [HERE, ALSO_HERE] },
      'Delete one of them',
    ],
  ])('prevents the start if %s', (_, replica, message) => {
    expect(() => check(replica)).toThrow(message);
  });

  test.each<[string, Replica]>([
    ['it is new', { assigned: HERE }],
    ['its log is found without an assignment', { assigned: DIRECTORY_UNASSIGNED, logsIn: [HERE] }],
    ['its directory is declared lost', { assigned: GONE, declared: GONE }],
    ['it is declared lost', { assigned: HERE, wasIn: HERE, declared: 't-0' }],
    ['its lost disk is replicated', { assigned: GONE, isr: [1, 2], declared: 'replicated' }],
    ['it was deleted, but can be fetched again', { assigned: HERE, wasIn: HERE, isr: [1, 2] }],
  ])('allows the start if %s', (_, replica) => {
    expect(() => check(replica)).not.toThrow();
  });
});
