/** A whole node on a disk with the paths, names and rules of Windows. */
import { AlterReplicaLogDirs } from '../../src/protocol/apis/alter-replica-log-dirs';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { Fetch } from '../../src/protocol/apis/fetch';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { readAllRecords } from '../../src/protocol/records/record';
import { WholeNode } from '../server/support/whole-node';
import { WindowsMachine } from '../support/windows-machine';

const DATA = 'C:\\kafka data\\one';
const OTHER = 'C:\\kafka data\\two';

async function produce(node: WholeNode, name: string, value: string): Promise<void> {
  const timestamp = node.machine.clock.wallMs();
  const records = buildBatch([{ key: Buffer.from('key'), value: Buffer.from(value), timestamp }]);
  const { responses } = await node.ask(Produce, 7, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name, partitionData: [{ index: 0, records }] }],
  });
  expect(responses[0]?.partitionResponses[0]?.errorCode).toBe(Errors.NONE);
}

async function read(node: WholeNode, topic: string): Promise<string[]> {
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000_000 }];
  const { responses } = await node.ask(Fetch, 11, {
    maxBytes: 1_000_000,
    topics: [{ topic, partitions }],
  });
  const [partition] = responses[0]?.partitions ?? [];
  expect(partition?.errorCode).toBe(Errors.NONE);
  return readAllRecords(partition?.records as unknown as Buffer).map(({ value }) => `${value}`);
}

/** Creates topics that contain their own names. */
async function create(node: WholeNode, ...topics: string[]): Promise<void> {
  for (const topic of topics) {
    expect(await node.createTopic(topic)).toBe(Errors.NONE);
    await produce(node, topic, topic);
  }
}

async function expectOwnRecords(node: WholeNode, ...topics: string[]): Promise<void> {
  for (const topic of topics) expect(await read(node, topic)).toEqual([topic]);
}

const remove = (node: WholeNode, ...topicNames: string[]) =>
  node.ask(DeleteTopics, 4, { topicNames, timeoutMs: 1000 });

const move = (node: WholeNode, name: string, path: string) =>
  node.ask(AlterReplicaLogDirs, 2, { dirs: [{ path, topics: [{ name, partitions: [0] }] }] });

function setUp(dirs = DATA, settings: Readonly<Record<string, string>> = {}) {
  const windows = new WindowsMachine();
  const start = () => WholeNode.start({ 'log.dirs': dirs, ...settings }, windows.disk);
  return {
    windows,
    start,
    restart: async (node: WholeNode) => {
      await node.world.outcome(node.node.stop());
      return start();
    },
    partitionsIn: (dir: string) =>
      windows.disk
        .list(dir)
        .filter(({ name, isDir }) => isDir && name !== '__cluster_metadata-0')
        .map(({ name }) => name),
  };
}

describe('log.dirs', () => {
  test.each(['C:\\a\\b\\c', 'C:/a/b/', 'data', 'C:\\', '\\\\server\\share\\a', 'C:\\a,C:\\b'])(
    'a node formats and uses %s',
    async (dirs) => {
      const { start, restart } = setUp(dirs);
      const node = await start();
      await create(node, 'orders');
      await expectOwnRecords(await restart(node), 'orders');
    },
  );

  test.each(['X:\\a\\b', 'X:\\', '\\\\nobody\\share\\a'])(
    'the start fails if the root of %s is missing',
    async (dir) => {
      await expect(setUp(dir).start()).rejects.toThrow(dir);
    },
  );
});

test('the files that the Explorer and the Finder leave in directories do no harm', async () => {
  const { windows, start, restart } = setUp();
  const browse = (dir: string): void => {
    windows.disk.makeDir(dir);
    for (const name of ['.DS_Store', 'desktop.ini']) {
      windows.disk.open(`${dir}/${name}`, 'create').close();
    }
  };
  windows.disk.makeDir(`${DATA}/System Volume Information`);
  browse(DATA);
  const node = await start();
  await create(node, 'orders');
  for (const name of ['orders-0', '__cluster_metadata-0']) browse(`${DATA}/${name}`);
  await expectOwnRecords(await restart(node), 'orders');
});

describe('topics whose names differ only in upper and lower case', () => {
  test('keep their own records through deletions and restarts', async () => {
    const { start, restart, partitionsIn } = setUp();
    let node = await start();
    await create(node, 'ab', 'AB', 'Ab');
    expect(partitionsIn(DATA)).toEqual(['AB-0+1', 'Ab-0+2', 'ab-0']);
    node = await restart(node);
    await expectOwnRecords(node, 'ab', 'AB', 'Ab');
    await remove(node, 'ab');
    await create(node, 'aB', 'ab');
    await remove(node, 'AB');
    await node.world.advance(61_000);
    expect(partitionsIn(DATA)).toEqual(['Ab-0+2', 'aB-0', 'ab-0+3']);
    await expectOwnRecords(await restart(node), 'ab', 'aB', 'Ab');
  });

  test('can move into the same log directory', async () => {
    const { start, restart, partitionsIn } = setUp(`${DATA},${OTHER}`);
    const node = await start();
    await create(node, 'a', 'A');
    await move(node, 'a', OTHER);
    await move(node, 'A', OTHER);
    await node.world.advance(61_000);
    expect([partitionsIn(DATA).length, partitionsIn(OTHER).length]).toEqual([0, 2]);
    await expectOwnRecords(await restart(node), 'a', 'A');
  });

  test('do not take the directory of the metadata log', async () => {
    const { start, restart } = setUp();
    const node = await start();
    await create(node, 'orders', '__CLUSTER_METADATA');
    await expectOwnRecords(await restart(node), 'orders', '__CLUSTER_METADATA');
  });

  test('have Kafka’s directory names on a disk that tells them apart', async () => {
    const node = await WholeNode.start();
    await create(node, 'a', 'A', '__CLUSTER_METADATA');
    const names = node.machine.disk.list('/data').map(({ name }) => name);
    expect(names).toEqual(expect.arrayContaining(['a-0', 'A-0', '__CLUSTER_METADATA-0']));
  });
});

test('topics can have names that Windows does not allow for files', async () => {
  const { start, restart } = setUp();
  const node = await start();
  const topics = ['con', 'nul.x', 'ends.', '...', `${'x'.repeat(248)}.`];
  await create(node, ...topics);
  await expectOwnRecords(await restart(node), ...topics);
});

test.each(['0', '60000'])(
  'with file.delete.delay.ms=%s, slow fsyncs and a virus scanner take no directory offline',
  async (delayMs) => {
    const { windows, start, restart, partitionsIn } = setUp(`${DATA},${OTHER}`, {
      'log.segment.delete.delay.ms': delayMs,
      'log.cleaner.backoff.ms': '1000',
      'metadata.log.max.record.bytes.between.snapshots': '1',
    });
    windows.refusals = 2;
    const node = await start();
    const compacted = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
    await node.createTopic('compacted', { ...compacted, 'segment.ms': '1' });
    await node.createTopic('deleted', { 'segment.ms': '1' });
    await node.createTopic('moved', { 'segment.ms': '1' });
    for (const value of ['1', '2', '3', '4']) await produce(node, 'compacted', value);
    await node.world.advance(5000);
    expect(await read(node, 'compacted')).toEqual(['3']);

    // The second record rolls the segment, whose fsync is still running during the next request.
    const held: (() => void)[] = [];
    const whileSyncing = async (topic: string, request: () => Promise<unknown>) => {
      await produce(node, topic, topic);
      windows.sync = () => new Promise((resolve) => held.push(resolve));
      await produce(node, topic, 'next');
      expect(held).not.toEqual([]);
      windows.sync = () => Promise.resolve();
      await request();
      for (const end of held.splice(0)) end();
      await node.world.advance(61_000);
    };
    await whileSyncing('deleted', () => remove(node, 'deleted'));
    const to = partitionsIn(DATA).includes('moved-0') ? OTHER : DATA;
    await whileSyncing('moved', () => move(node, 'moved', to));
    expect(partitionsIn(to)).toContain('moved-0');
    expect([DATA, OTHER].flatMap(partitionsIn).sort()).toEqual(['compacted-0', 'moved-0']);
    await create(node, 'deleted');
    await expectOwnRecords(await restart(node), 'deleted', 'moved');
  },
);

test('a file that another program holds permanently is an error after less than two seconds', () => {
  const { windows } = setUp();
  windows.disk.makeDir(DATA);
  windows.refusals = Number.POSITIVE_INFINITY;
  expect(() => windows.disk.rename(DATA, OTHER)).toThrow('EBUSY');
  expect(windows.pausedMs).toBeLessThan(2000);
});

test('a failed fsync stays final when the directory of the file is renamed', async () => {
  const { windows } = setUp();
  windows.disk.makeDir(DATA);
  const file = windows.disk.open(`${DATA}/file`, 'create');
  windows.sync = () => Promise.reject(new Error('EIO'));
  await expect(file.sync()).rejects.toThrow('EIO');
  windows.sync = () => Promise.resolve();
  windows.disk.rename(DATA, OTHER);
  await expect(file.sync()).rejects.toThrow('EIO');
});
