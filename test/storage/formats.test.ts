/** File names and small files must be the same as in Kafka. */
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import {
  deletedDirName,
  fitsFutureDirName,
  isTemporaryFile,
  parsePartitionDir,
  parseSegmentFile,
  partitionDirName,
  segmentPath,
} from '../../src/storage/files/names';
import { decodeEpochs, encodeEpochs } from '../../src/storage/log/leader-epochs';
import {
  decodePartitionMetadata,
  encodePartitionMetadata,
} from '../../src/storage/log/partition-metadata';
import { decodeCleanShutdown, encodeCleanShutdown } from '../../src/storage/log-dir/locked-dir';
import { readMetaProperties, writeMetaProperties } from '../../src/storage/log-dir/meta-properties';
import { decodeOffsets, encodeOffsets } from '../../src/storage/log-dir/offset-checkpoints';
import { logSettings } from '../../src/storage/settings';
import { topicSettings } from '../support/settings';

describe('checkpoints', () => {
  test('of offsets have a version, a count, and a line for each partition', () => {
    const bytes = encodeOffsets([
      { topic: 'orders', partition: 0, offset: 17 },
      { topic: 'a-b.c_d', partition: 12, offset: 0 },
    ]);
    expect(bytes.toString()).toBe('0\n2\norders 0 17\na-b.c_d 12 0\n');
    expect([...decodeOffsets(bytes)]).toEqual([
      ['orders 0', 17],
      ['a-b.c_d 12', 0],
    ]);
  });

  test.each(['0\r\n1\r\norders 0 17\r\n', '0\n1\norders  0 17'])('can have the text %j', (text) => {
    expect([...decodeOffsets(Buffer.from(text))]).toEqual([['orders 0', 17]]);
  });

  test('of leader epochs have a line for each epoch', () => {
    const entries = [
      { epoch: 0, startOffset: 0 },
      { epoch: 4, startOffset: 100 },
    ];
    expect(encodeEpochs(entries).toString()).toBe('0\n2\n0 0\n4 100\n');
    expect(decodeEpochs(encodeEpochs(entries))).toEqual(entries);
  });

  test.each([
    '',
    '1\n0\n',
    '0\n',
    '0\n2\norders 0 17\n',
    '0\n1\norders 0\n',
    '0\n1\norders x 17\n',
    '0\n1\norders 0 -3\n',
    '0\n1\norders 0 17\nmore 0 1\n',
    '0\nmany\n',
    '0\n1\norders 0 17x\n',
    '0\n1\norders 0 17 4\n',
  ])('with the text %j are rejected', (text) => {
    expect(() => decodeOffsets(Buffer.from(text))).toThrow('malformed');
  });
});

test('partition.metadata contains the topic id', () => {
  const bytes = encodePartitionMetadata('vWQ2Zv5cSfyvN8x_sjnLPA');
  expect(bytes.toString()).toBe('version: 0\ntopic_id: vWQ2Zv5cSfyvN8x_sjnLPA\n');
  expect(decodePartitionMetadata(bytes)).toBe('vWQ2Zv5cSfyvN8x_sjnLPA');
  expect(decodePartitionMetadata(bytes.subarray(0, -1))).toBe('vWQ2Zv5cSfyvN8x_sjnLPA');
  for (const text of [
    '',
    'version: 1\ntopic_id: vWQ2Zv5cSfyvN8x_sjnLPA',
    'version: 0\ntopic_id: short',
  ]) {
    expect(() => decodePartitionMetadata(Buffer.from(text))).toThrow('malformed');
  }
});

test('the clean shutdown file contains the broker epoch, but can be empty', () => {
  expect(encodeCleanShutdown(42).toString()).toBe('{"version":0,"brokerEpoch":42}');
  expect(decodeCleanShutdown(encodeCleanShutdown(42))).toBe(42);
  expect(decodeCleanShutdown(Buffer.alloc(0))).toBeUndefined();
  expect(decodeCleanShutdown(Buffer.from('{"version":0}'))).toBeUndefined();
  expect(decodeCleanShutdown(Buffer.from('{"brokerEpoch":"42"}'))).toBeUndefined();
});

describe('file names', () => {
  test('of segments have twenty digits and a state', () => {
    expect(segmentPath('/d/orders-0', 42, '.timeindex')).toBe(
      '/d/orders-0/00000000000000000042.timeindex',
    );
    expect(parseSegmentFile('00000000000000000042.log')).toEqual({
      offset: 42,
      suffix: '.log',
      state: '',
    });
    expect(parseSegmentFile('00000000000000000042.index.swap')).toMatchObject({ state: '.swap' });
    for (const name of ['42.log', 'leader-epoch-checkpoint', '00000000000000000042.checkpoint']) {
      expect(parseSegmentFile(name)).toBeUndefined();
    }
  });

  test('of partition directories end with the partition number', () => {
    const partition = { topic: 'a-b', partition: 7 };
    expect(partitionDirName(partition, () => false)).toBe('a-b-7');
    expect(parsePartitionDir('a-b-7')).toEqual({ ...partition, state: 'current' });
    const retired = deletedDirName(partition, 'ab'.repeat(16), 'delete');
    expect(retired).toBe(`a-b-7.${'ab'.repeat(16)}-delete`);
    expect(parsePartitionDir(retired)).toEqual({ ...partition, state: 'delete' });
    expect(parsePartitionDir('a-b-7.x-stray')).toMatchObject({ state: 'stray' });
    expect(parsePartitionDir('a.b-7')).toMatchObject({ topic: 'a.b' });
    for (const name of ['lost+found', 'orders', 'orders-', '-3', 'orders-x', 'orders-delete']) {
      expect(parsePartitionDir(name)).toBeUndefined();
    }
  });

  test('are recognized only as a whole', () => {
    const segment = '00000000000000000042.log';
    expect([`1${segment}`, `${segment}.bak`].filter(parseSegmentFile)).toEqual([]);
    expect(['a-1.x-delete.bak', 'a-1x', 'a-x1', 'a+1-'].filter(parsePartitionDir)).toEqual([]);
    expect(parsePartitionDir('a.b-delete-7+12')).toEqual({
      topic: 'a.b-delete',
      partition: 7,
      state: 'current',
    });
    const names = ['partition.metadata.tmp', 'my-partition.metadata.tmp', 'a-checkpoint.tmp.bak'];
    expect(names.map(isTemporaryFile)).toEqual([true, false, false]);
  });

  test('of copies and with a suffix are refused above 255 characters', () => {
    const partitionOf = (length: number) => ({ topic: 'x'.repeat(length), partition: 1000 });
    const isTaken = (name: string): boolean => !name.includes('+');
    expect([210, 211].map(partitionOf).map(fitsFutureDirName)).toEqual([true, false]);
    expect(partitionDirName(partitionOf(248), isTaken)).toHaveLength(255);
    expect(partitionDirName(partitionOf(249), isTaken)).toBeUndefined();
  });

  test('of deleted partition directories have at most 255 characters', () => {
    const longest = { topic: 'x'.repeat(249), partition: 123456 };
    const name = deletedDirName(longest, 'ab'.repeat(16), 'stray');
    expect(name).toHaveLength(255);
    expect(parsePartitionDir(name)).toMatchObject({ partition: 123456, state: 'stray' });
  });
});

describe('meta.properties', () => {
  const properties = { clusterId: 'c', nodeId: 3, directoryId: 'vWQ2Zv5cSfyvN8x_sjnLPA' };

  function dir(text?: string) {
    const disk = memoryDisk();
    disk.makeDir('/d');
    if (text !== undefined) disk.open('/d/meta.properties', 'create').write([Buffer.from(text)], 0);
    return disk;
  }

  test('can be written and read', async () => {
    const disk = dir();
    expect(readMetaProperties(disk, '/d')).toBeUndefined();
    await writeMetaProperties(disk, '/d', properties);
    expect(readMetaProperties(disk, '/d')).toEqual(properties);
  });

  test('can be read as Kafka writes them', () => {
    const text =
      '#\n#Sun Nov 29 10:00:00 UTC 2026\ncluster.id=c\ndirectory.id=vWQ2Zv5cSfyvN8x_sjnLPA\n' +
      'node.id=3\nversion=1\n';
    expect(readMetaProperties(dir(text), '/d')).toEqual(properties);
    expect(readMetaProperties(dir('node.id = 3\r\ncluster.id : c\r\nversion=1'), '/d')).toEqual({
      ...properties,
      directoryId: undefined,
    });
  });

  test.each([
    '',
    'version=0\ncluster.id=c\nbroker.id=3',
    'version=1\nnode.id=3',
    'version=1\ncluster.id=c',
    'version=2\ncluster.id=c\nnode.id=3',
    'version=1\n#cluster.id=c\nnode.id=3',
    'version=1\ncluster.id=c\nnode.id=-3',
    'version=1\ncluster.id=c\nnode.id=3x',
    `version=1\ncluster.id=c\nnode.id=3\ndirectory.id=${'x'.repeat(23)}`,
    'version=1\ncluster.id=c\nnode.id=x',
  ])('with the text %j are rejected', (text) => {
    expect(() => readMetaProperties(dir(text), '/d')).toThrow('/d/meta.properties');
  });
});

test('log settings are read from topic settings', () => {
  const defaults = {
    segmentBytes: 1_073_741_824,
    segmentMs: 604_800_000,
    segmentJitterMs: 0,
    segmentIndexBytes: 10_485_760,
    indexIntervalBytes: 4096,
    retentionMs: 604_800_000,
    countsRetentionFromAppend: true,
    retentionBytes: -1,
    isDeleting: true,
    isCompacting: false,
    minCleanableDirtyRatio: 0.5,
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.POSITIVE_INFINITY,
    deleteRetentionMs: 86_400_000,
    flushMessages: Number.POSITIVE_INFINITY,
    flushMs: Number.POSITIVE_INFINITY,
    fileDeleteDelayMs: 60_000,
    maxRecordBytes: 2_147_483_639,
  };
  expect(logSettings(topicSettings())).toEqual(defaults);
  const texts: Record<string, string> = {
    'segment.bytes': '1048576',
    'cleanup.policy': 'compact, delete',
    'flush.messages': '1',
    'retention.ms': '-1',
    'flush.ms': '9223372036854775807',
  };
  expect(logSettings(topicSettings(texts))).toEqual({
    ...defaults,
    segmentBytes: 1_048_576,
    isCompacting: true,
    flushMessages: 1,
    retentionMs: -1,
    countsRetentionFromAppend: false,
  });
});

test.each<[Record<string, string>, object]>([
  [
    { 'max.compaction.lag.ms': '5', 'segment.ms': '9' },
    { segmentMs: 9, maxCompactionLagMs: 5 },
  ],
  [
    { 'max.compaction.lag.ms': '5', 'cleanup.policy': 'compact' },
    { segmentMs: 5, isDeleting: false },
  ],
  [
    { 'internal.segment.bytes': '100', 'flush.ms': '7' },
    { segmentBytes: 100, flushMs: 7 },
  ],
  [
    { 'segment.jitter.ms': '3', 'min.compaction.lag.ms': '4' },
    { segmentJitterMs: 3, minCompactionLagMs: 4 },
  ],
])('the topic settings %j give the log settings %j', (texts, expected) => {
  expect(logSettings(topicSettings(texts))).toMatchObject(expected);
});
