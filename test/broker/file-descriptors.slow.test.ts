/** While a node cannot open files, requests may fail. Afterwards everything works again. */

import { claimProcess } from '../../src/base/own-process';
import type { KafkaNode } from '../../src/broker/node';
import { defaultMaxOpenFiles } from '../../src/broker/node-settings';
import { createTopics } from '../../src/testing/embed/topics';
import { FaultyDisk } from '../storage/faulty-disk';
import { batchOf, range } from '../storage/support';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

/** Small segments, so that the metadata log needs a new file for each topic. */
const SETTINGS = {
  'internal.metadata.log.segment.bytes': '400',
  'log.flush.interval.messages': '1',
};

const create = (broker: KafkaNode, name: string): Promise<void> =>
  createTopics(broker, [{ topic: name, partitions: 3 }]);

/** Appends a record to each partition of the topic. */
function append(broker: KafkaNode, topic: string): string[] {
  return range(0, 3).map((index) => {
    const partition = broker.replicas.get(topic, index);
    return partition?.appendAsLeader(batchOf(1), true).kind ?? 'missing';
  });
}

const ALL_APPENDED = ['appended', 'appended', 'appended'];

test.each([0, 1, 2, 3, 5, 8])(
  'a node recovers by itself from a lack of file descriptors (%d are left)',
  async (left) => {
    const world = new TestWorld();
    const disk = new FaultyDisk();
    const broker = await startSingleNode(world, world.machine('one', disk), SETTINGS);
    await world.outcome(create(broker, 'before'));

    disk.openLimit = left;
    const creating = create(broker, 'during').then(
      () => 'created',
      (error: unknown) => String(error),
    );
    append(broker, 'before');
    await world.advance(5_000);
    disk.openLimit = Number.POSITIVE_INFINITY;
    await world.advance(5_000);

    expect(broker.replicas.dirs.map(({ failure }) => failure)).toEqual([undefined]);
    const created = await world.outcome(creating);
    if (created !== 'created') await world.outcome(create(broker, 'during'));
    await world.outcome(create(broker, 'after'));
    for (const topic of ['before', 'during', 'after']) {
      expect(append(broker, topic)).toEqual(ALL_APPENDED);
    }
    await world.advance(1_000);
    for (const { highWatermark, endOffset } of broker.replicas.all()) {
      expect(highWatermark).toBe(endOffset);
    }
    await world.outcome(broker.stop());

    const again = await startSingleNode(world, world.machine('one', disk), SETTINGS);
    expect(append(again, 'during')).toEqual(ALL_APPENDED);
    await world.outcome(again.stop());
  },
);

test.each([
  ['ottla.max.open.files', { 'ottla.max.open.files': '5' }, 4096],
  ['half of the limit of the process', {}, 10],
])('a node keeps no more segments open than %s, without a warning', async (_, settings, limit) => {
  const world = new TestWorld();
  const disk = new FaultyDisk();
  disk.descriptorLimit = limit;
  const machine = world.machine('one', disk);
  const broker = await startSingleNode(world, machine, settings);
  const ofMetadataLog = disk.openHandles;
  const topics = ['a', 'b', 'c', 'd'];
  for (const topic of topics) await world.outcome(create(broker, topic));
  for (const topic of topics) expect(append(broker, topic)).toEqual(ALL_APPENDED);
  expect(disk.openHandles - ofMetadataLog).toBe(5);
  expect(machine.lines.filter(({ level }) => level === 'warn')).toEqual([]);
  await world.outcome(broker.stop());
});

test('more than 2,048 segments stay open only if the node has a known limit to itself', () => {
  expect(defaultMaxOpenFiles(20_000)).toBe(2048);
  claimProcess();
  expect(defaultMaxOpenFiles(20_000)).toBe(20_000);
  expect(defaultMaxOpenFiles(Number.POSITIVE_INFINITY)).toBe(2048);
});
