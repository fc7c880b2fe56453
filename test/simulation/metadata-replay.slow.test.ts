/** Checks that the replay of the metadata log finds wrong images and checkpoints. */
import { wallMs } from '../../src/base/times';
import { MetadataQuorum } from '../../src/broker/metadata-quorum';
import { SUPPORTED_FEATURES } from '../../src/metadata/features';
import { MetadataImage } from '../../src/metadata/image/image';
import { MetadataLoader } from '../../src/metadata/loader';
import {
  type MetadataRecord,
  metadataRecord,
  metadataRecordSerde,
} from '../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import { dataBatch } from '../../src/raft/log/batches';
import { encodeSnapshot, snapshotName } from '../../src/raft/log/snapshots';
import { segmentPath } from '../../src/storage/files/names';
import { startBrokerNode } from './broker-node';
import { RandomStream } from './engine/random-stream';
import { withFewClients } from './planted/few-clients';
import { patch, withPlanted } from './planted/planted-bug';
import { runSeed } from './run-seed';
import { defaultLayout } from './world/cluster-layout';
import { type MetadataLog, MetadataReplay } from './world/metadata-replay';
import { DEFAULT_LIMITS, drawScenario } from './world/scenario';

const DIR = '/metadata';
const EPOCH = 3;
const AT = wallMs(1000);

const version = metadataRecord('FeatureLevelRecord', 0, {
  name: 'metadata.version',
  featureLevel: SUPPORTED_FEATURES.get('metadata.version')?.max ?? 0,
});
const producerIds = (nextProducerId: number): MetadataRecord =>
  metadataRecord('ProducerIdsRecord', 0, { brokerId: 1, brokerEpoch: 1, nextProducerId });
const topic = (name: string): MetadataRecord =>
  metadataRecord('TopicRecord', 0, { name, topicId: `${name}AAAAAAAAAAAAAAAAAAAAA`.slice(0, 22) });

/** The log of all tests: batches of two records, from offset 0. */
const LOG = [
  [version, producerIds(1000)],
  [topic('a'), topic('b')],
  [topic('c'), producerIds(2000)],
] as const;
const END = 6;

/** Returns the image at the last of these records. */
function imageOf(records: readonly MetadataRecord[], offset: number): MetadataImage {
  let image = MetadataImage.empty;
  const loader = new MetadataLoader((loaded) => {
    image = loaded;
  });
  loader.handleLoadSnapshot({
    endOffset: offset + 1,
    epoch: EPOCH,
    lastContainedLogTimestampMs: AT,
    batches: [records],
  });
  return image;
}

/** A node's metadata log that contains only the batches in [first, last). */
class Node implements MetadataLog {
  readonly disk = memoryDisk();
  readonly dir = DIR;
  published = MetadataImage.empty;
  readonly #first: number;

  constructor(first = 0) {
    this.#first = first;
    this.disk.makeDir(DIR);
    LOG.slice(first).forEach((records, index) => {
      const baseOffset = (first + index) * 2;
      const values = records.map(metadataRecordSerde.encode);
      const batch = dataBatch(values, { baseOffset, epoch: EPOCH, timestampMs: AT });
      this.#write(segmentPath(DIR, baseOffset, '.log'), [batch]);
    });
  }

  startOffset(): number {
    return this.#first * 2;
  }

  highWatermark(): number {
    return END;
  }

  image(): MetadataImage {
    return this.published;
  }

  addCheckpoint(endOffset: number, records: readonly MetadataRecord[]): void {
    const bytes = encodeSnapshot({
      serde: metadataRecordSerde,
      epoch: EPOCH,
      lastContainedLogTimestampMs: AT,
      nowMs: AT,
      kraftVersion: 0,
      voters: undefined,
      records: [records],
    });
    const name = snapshotName({ offset: endOffset, epoch: EPOCH });
    this.#write(`${DIR}/${name}`, [...bytes]);
  }

  #write(path: string, parts: readonly Buffer[]): void {
    const file = this.disk.open(path, 'create');
    file.write(parts, 0);
    file.close();
  }
}

const ALL = LOG.flat();
const WITHOUT_ONE = ALL.filter((_, index) => index !== 2);
const WITH_ANOTHER = [...ALL, topic('d')];
const WITH_A_CHANGE = [...ALL.slice(0, -1), producerIds(3000)];

function replayOf(...nodes: readonly Node[]): MetadataReplay {
  const replay = new MetadataReplay();
  for (const node of nodes) replay.follow(node);
  return replay;
}

test('correct images and checkpoints are accepted in any order', () => {
  const node = new Node();
  const replay = replayOf(node);
  node.published = imageOf([version, topic('b'), topic('a'), producerIds(1000)], 3);
  node.addCheckpoint(6, [version, topic('c'), topic('b'), topic('a'), producerIds(2000)]);
  replay.verifyAll(1, node);
});

test.each([
  ['lacks', WITHOUT_ONE],
  ['has', WITH_ANOTHER],
  ['has changed', WITH_A_CHANGE],
])('an image or a checkpoint that %s something is detected', (_what, records) => {
  const node = new Node();
  const replay = replayOf(node);
  node.published = imageOf(records, END - 1);
  expect(() => replay.hold(1, node)).toThrow(/image of node 1 does not match the full log/);
  node.published = imageOf(ALL, END - 1);
  node.addCheckpoint(END, records);
  expect(() => replay.verifyAll(1, node)).toThrow(
    /checkpoint .* of node 1 does not match the full log/,
  );
});

test('an image with a wrong offset, or one inside a batch, is detected', () => {
  const node = new Node();
  const replay = replayOf(node);
  const { provenance, ...parts } = imageOf(ALL, END - 1);
  node.published = new MetadataImage({ ...parts, provenance: { ...provenance, epoch: EPOCH - 1 } });
  expect(() => replay.hold(1, node)).toThrow('does not match the full log at 5');
  node.published = imageOf(ALL.slice(0, 3), 2);
  expect(() => replay.hold(1, node)).toThrow('ends within a batch, at 2');
});

test('records that one node has deleted are read from another; if all have, that is a violation', () => {
  const short = new Node(1);
  const replay = replayOf(short);
  short.published = imageOf(WITHOUT_ONE, END - 1);
  replay.hold(1, short);
  expect(() => replay.verifyAll(1, short)).toThrow('the metadata log at 0 was not available');
  replay.follow(new Node());
  expect(() => replay.verifyAll(1, short)).toThrow('does not match the full log');
});

describe('a node whose checkpoints miss a topic', () => {
  const scenario = {
    ...withFewClients(
      drawScenario(new RandomStream(1, 'scenario'), { ...DEFAULT_LIMITS, nodes: 3 }),
    ),
    safetyMs: 5000,
    shape: { ...defaultLayout(3), snapshotBytes: 100 },
  };
  const forgetful = {
    name: 'forgets-a-topic',
    nodes: 3,
    plant: () =>
      patch(
        MetadataQuorum.prototype,
        'snapshotRecords',
        (snapshotRecords) =>
          function (this: MetadataQuorum) {
            const [records = [], ...more] = snapshotRecords.call(this) ?? [];
            const isOfTopic = ({ type }: MetadataRecord): boolean =>
              type === 'TopicRecord' || type === 'PartitionRecord';
            return [records.filter((record) => !isOfTopic(record)), ...more];
          },
      ),
  };
  const run = (atMs?: number) => {
    const restart = { atMs: atMs ?? 0, node: 1, kind: 'restart' as const, downMs: 100 };
    const faults = atMs === undefined ? [] : [restart];
    return runSeed({ seed: 1, startNode: startBrokerNode, scenario, faults });
  };

  test('is detected by its files at the end', async () => {
    expect((await run()).failure).toBeUndefined();
    const { failure } = await withPlanted(forgetful, () => run());
    expect(failure?.message).toMatch(/checkpoint .* does not match the full log/);
  });

  test('is detected when it starts from a checkpoint', async () => {
    expect((await run(4000)).failure).toBeUndefined();
    const { failure } = await withPlanted(forgetful, () => run(4000));
    expect(failure?.message).toMatch(/image of node 1 does not match the full log/);
  });
});
