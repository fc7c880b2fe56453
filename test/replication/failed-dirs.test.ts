/** Replicas on a broker with two log directories, one of which has failed. */
import type { Uuid } from '../../src/base/ids';
import { DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED } from '../../src/metadata/image/topics';
import { metadataRecord } from '../../src/metadata/records/metadata-record';
import { diskError } from '../../src/platform/disk/disk-error';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { Errors } from '../../src/protocol/errors';
import {
  A,
  B,
  created,
  deleted,
  NEW,
  OLD,
  partitionRecord,
  SELF,
  TwoDirs,
  versionRecord,
} from './two-dirs';

const LEADING = { leaderEpoch: -1, isLeaderRequired: true };

const moved = (topicId: Uuid, replica: number) => [
  metadataRecord('PartitionChangeRecord', 1, {
    topicId,
    partitionId: 0,
    replicas: [replica],
    isr: [replica],
    leader: replica,
    directories: [DIRECTORY_UNASSIGNED],
  }),
];

describe('when the log directory of a partition is offline', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(OLD, A));
    expect(broker.append()).toMatchObject({ kind: 'appended' });
    await broker.fail('/a');
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
    return broker;
  };

  test('a topic that is created again with the same name uses the other directory', async () => {
    const broker = await setUp();
    await broker.publish(deleted(OLD));
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
    // The files on the failed disk are not touched.
    expect(broker.machine.disk.exists('/a/t-0')).toBe(true);
  });

  test.each([
    ['works again', false],
    ['fails again before the first image', true],
  ])(
    'the new topic is found in the other directory after a restart, even if the first %s',
    async (_, isFailing) => {
      const broker = await setUp();
      await broker.publish([...deleted(OLD), ...created(NEW, B)]);
      expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
      await broker.restart();
      if (isFailing) await broker.fail('/a');
      await broker.publish(created(NEW, B));
      expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 1 });
      expect(broker.partition.log?.path).toBe('/b/t-0');
    },
  );

  test('the same is true if deletion and creation are in one metadata image', async () => {
    const broker = await setUp();
    await broker.publish([...deleted(OLD), ...created(NEW, DIRECTORY_UNASSIGNED)]);
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
  });

  test('a replica that is removed and added again starts empty in the other directory', async () => {
    const broker = await setUp();
    await broker.publish(moved(OLD, 2));
    expect(broker.replicas.get('t', 0)).toBeUndefined();
    await broker.publish(moved(OLD, SELF));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });

  test('a new leader epoch does not create an empty log in the other directory', async () => {
    const broker = await setUp();
    await broker.publish([
      metadataRecord('PartitionChangeRecord', 1, { topicId: OLD, partitionId: 0, leader: SELF }),
    ]);
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });
});

describe('a log directory that fails before the first metadata image', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(OLD, A));
    await broker.restart();
    await broker.fail('/a');
    return broker;
  };

  test('leaves its partitions offline', async () => {
    const broker = await setUp();
    await broker.publish(created(OLD, A));
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });

  test('does not prevent a new topic with the name of one of its topics', async () => {
    const broker = await setUp();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });
});

describe('a replica in an unreadable directory, before the controller has learned its directory,', () => {
  const setUp = async () => {
    const broker = await TwoDirs.start();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.append()).toMatchObject({ kind: 'appended' });
    expect(broker.partition.log?.path).toBe('/a/t-0');
    const { disk } = broker.machine;
    const list = disk.list.bind(disk);
    disk.list = (path) => {
      if (path === '/a') throw diskError('EIO', 'scandir', path);
      return list(path);
    };
    await broker.restart();
    return broker;
  };

  test('does not start empty in the other directory', async () => {
    const broker = await setUp();
    await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
    expect(broker.partition.checkLeaderEpoch(LEADING)).toBe(Errors.KAFKA_STORAGE_ERROR);
  });

  test('uses the other directory if another broker has the records', async () => {
    const broker = await setUp();
    const change = { topicId: NEW, partitionId: 0, replicas: [SELF, 2], isr: [2], leader: 2 };
    const directories = [DIRECTORY_UNASSIGNED, DIRECTORY_UNASSIGNED];
    await broker.publish([
      ...created(NEW, DIRECTORY_UNASSIGNED),
      metadataRecord('PartitionChangeRecord', 1, { ...change, directories }),
    ]);
    expect(broker.partition.log?.path).toBe('/b/t-0');
  });
});

test('if a stray log cannot be renamed, its directory goes offline and the node keeps running', async () => {
  const disk = memoryDisk();
  const broker = await TwoDirs.start(disk);
  await broker.publish(created(OLD, A));
  await broker.restart();
  const { rename } = disk;
  disk.rename = (from, to) => {
    if (from === '/a/t-0') throw diskError('EIO', 'rename', from);
    rename.call(disk, from, to);
  };
  await broker.publish(created(NEW, DIRECTORY_UNASSIGNED));
  expect(broker.dir('/a').isOffline).toBe(true);
  expect(broker.append()).toMatchObject({ kind: 'appended', baseOffset: 0 });
  expect(broker.partition.log?.path).toBe('/b/t-0');
});

test.each([
  ['the failed directory', 'first', undefined, A],
  ['the failed directory', 'second', undefined, A],
  ['the other directory', 'first', '/b/t-0', B],
  ['an unknown directory', 'second', undefined, NEW],
  ['no directory by an old version', 'first', undefined, DIRECTORY_MIGRATING],
  ['no directory by an old version', 'second', '/b/t-0', DIRECTORY_MIGRATING],
])(
  'a replica that is assigned to %s in the %s image gets the log %s',
  async (_, image, path, directory) => {
    const broker = await TwoDirs.start();
    await broker.fail('/a');
    if (image === 'second') broker.apply([versionRecord(29)]);
    broker.apply(created(OLD, directory));
    expect(broker.partition.log?.path).toBe(path);
  },
);

test('listeners learn which partitions failed with a directory', async () => {
  const broker = await TwoDirs.start();
  await broker.publish([...created(OLD, A), partitionRecord({ partitionId: 1, directories: [B] })]);
  const events = broker.recordEvents();
  await broker.fail('/a');
  expect([...broker.replicas.all()].map(({ isOffline }) => isOffline)).toEqual([true, false]);
  expect(events).toEqual(['removed t-0']);
});
