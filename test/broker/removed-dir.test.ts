/** The files of a running node are deleted, for example because a test cleans up too early. */
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import type { Disk } from '../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { DeleteTopics } from '../../src/protocol/apis/delete-topics';
import { Errors } from '../../src/protocol/errors';
import { createTopics } from '../../src/testing/embed/topics';
import { RawClient } from '../server/support/raw-client';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

/** Far less than any timeout of a node or a client. */
const AT_ONCE_MS = 300;

const emptied = (disk: Disk, path: string): void => {
  disk.removeDir(path);
  disk.makeDir(path);
};

async function running(settings: Readonly<Record<string, string>> = {}) {
  const world = new TestWorld();
  const disk = memoryDisk();
  const broker = await startSingleNode(world, world.machine('one', disk), settings);
  await world.outcome(createTopics(broker, [{ topic: 'old', partitions: 2 }]));
  const client = new RawClient(world.machine('client').network, 'one', 9092);
  const ask = async <A extends AnyApi>(
    api: A,
    version: number,
    request: RequestDraft<A>,
  ): Promise<ResponseOf<A>> => {
    client.send(api, version, request);
    await world.advance(AT_ONCE_MS);
    return client.response(api, version);
  };
  const create = async (name: string): Promise<number | undefined> => {
    const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }];
    return (await ask(CreateTopics, 7, { topics })).topics[0]?.errorCode;
  };
  const remove = async (name: string): Promise<number | undefined> => {
    const request = { topicNames: [name], timeoutMs: 30_000 };
    return (await ask(DeleteTopics, 5, request)).responses[0]?.errorCode;
  };
  const stop = (): Promise<void> => world.outcome(broker.stop(), AT_ONCE_MS);
  return { world, disk, broker, create, remove, stop };
}

const LOSSES: Readonly<Record<string, (disk: Disk) => void>> = {
  'whose data directory was deleted': (disk) => disk.removeDir('/data'),
  'whose data directory is empty, as after unmounting its disk': (disk) => emptied(disk, '/data'),
  'whose metadata log was deleted': (disk) => disk.removeDir('/data/__cluster_metadata-0'),
};

describe.each(Object.entries(LOSSES))('a node %s', (_, lose) => {
  test('stops at once', async () => {
    const { disk, stop } = await running();
    lose(disk);
    await stop();
    expect(disk.exists('/data/.kafka_cleanshutdown')).toBe(false);
    expect(disk.exists('/data/__cluster_metadata-0')).toBe(false);
  });

  test('stops at once while a topic is being created', async () => {
    const { disk, broker, stop } = await running();
    lose(disk);
    const created = createTopics(broker, [{ topic: 'new' }]);
    const rejected = expect(created).rejects.toThrow('was not created');
    await stop();
    await rejected;
  });

  test('stops itself at the first request that needs the metadata log', async () => {
    const { disk, broker, create, stop } = await running();
    lose(disk);
    await expect(create('new')).rejects.toThrow('0 responses');
    await expect(broker.failed).rejects.toThrow('cannot work without /data');
    await expect(broker.failed).rejects.not.toThrow('Free up space');
    await stop();
  });
});

test('a node continues with its second log directory if the other one was deleted', async () => {
  const { disk, create, remove, stop } = await running({ 'log.dirs': '/data,/other' });
  expect(disk.list('/other').map(({ name }) => name)).toContain('old-1');
  disk.removeDir('/other');
  expect(await create('new')).toBe(Errors.NONE);
  expect(disk.exists('/data/new-0')).toBe(true);
  expect(await remove('old')).toBe(Errors.NONE);
  await stop();
  expect(disk.exists('/other')).toBe(false);
  expect(disk.exists('/data/.kafka_cleanshutdown')).toBe(true);
});

test('a topic can be deleted after its directory was deleted, and other topics are not affected', async () => {
  const { disk, create, remove, stop } = await running();
  disk.removeDir('/data/old-0');
  expect(await remove('old')).toBe(Errors.NONE);
  expect(await create('new')).toBe(Errors.NONE);
  await stop();
  expect(disk.exists('/data/.kafka_cleanshutdown')).toBe(true);
});
