/**
 * Directories that were written with other settings. `npm run compat` uses those of a real Kafka.
 */
import { checkFeatures, nodeIdOf } from '../../../src/broker/format/existing-dir';
import { type MetadataRecord, metadataRecord } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { AddRaftVoter } from '../../../src/protocol/apis/add-raft-voter';
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { BrokerRegistration } from '../../../src/protocol/apis/broker-registration';
import { Errors } from '../../../src/protocol/errors';
import { RawClient } from '../../server/support/raw-client';
import { WholeNode } from '../../server/support/whole-node';
import { DIRECTORY_ID, namesIn } from '../../storage/support';

const QUORUM_STATE = '/data/__cluster_metadata-0/quorum-state';
const STATIC = { 'node.id': '7', 'controller.quorum.voters': '7@localhost:9093' };

async function dirWith(settings: Record<string, string>, records: MetadataRecord[] = []) {
  const disk = memoryDisk();
  const whole = await WholeNode.start({ ...settings, 'controlled.shutdown.enable': 'false' }, disk);
  for (const topic of ['a', 'b']) await whole.createTopic(topic);
  const { raftClient } = whole.node.quorum;
  if (records.length > 0) raftClient.append(raftClient.leader.epoch, records);
  await whole.world.outcome(whole.node.stop());
  const start = (more = {}) =>
    WholeNode.start({ 'node.id': String(nodeIdOf(disk, '/data')), ...more }, disk);
  return { disk, start };
}

test('the only voter of a static quorum needs no settings', async () => {
  const { node } = await (await dirWith(STATIC)).start();
  expect([node.nodeId, node.replicas.get('a', 0)?.isLeader]).toEqual([7, true]);
});

test('a node does not elect itself if its quorum has other voters, or unknown ones', async () => {
  const { disk, start } = await dirWith(STATIC);
  const state = `${disk.readFile(QUORUM_STATE)}`.replace('[', '[{"voterId":6},');
  await disk.replace(QUORUM_STATE, Buffer.from(state));
  await expect(start()).rejects.toThrow('a cluster with the controllers 6, 7');
  disk.remove(QUORUM_STATE);
  await expect(start()).rejects.toThrow('controller.quorum.voters');
});

test('a node says which log directory is missing, and creates no empty replicas', async () => {
  const both = { 'log.dirs': '/data,/other' };
  const { disk, start } = await dirWith(both);
  await expect(start()).rejects.toThrow('A log directory is missing: b-0');
  expect(namesIn(disk, '/data')).not.toContain('b-0');
  expect((await start(both)).node.replicas.get('b', 0)?.isLeader).toBe(true);
});

test('a start that replays many metadata records writes a snapshot for the next one', async () => {
  const { disk, start } = await dirWith(
    {},
    Array(20_001).fill(metadataRecord('NoOpRecord', 0, {})),
  );
  const snapshots = () =>
    namesIn(disk, '/data/__cluster_metadata-0').filter((name) => /[1-9].*\.checkpoint$/.test(name));
  expect(snapshots()).toEqual([]);
  await (await start()).createTopic('c');
  expect(snapshots()).toHaveLength(1);
});

describe('a finalized feature that ottla does not have', () => {
  const name = 'future.version';
  const feature = metadataRecord('FeatureLevelRecord', 0, { name, featureLevel: 1 });

  test('is kept, logged once and not advertised', async () => {
    const whole = await (await dirWith({}, [feature])).start();
    expect(await whole.createTopic('c')).toBe(Errors.NONE);
    expect(whole.node.quorum.metadata.image.featureLevel(name)).toBe(1);
    const warnings = whole.machine.lines.filter(({ level }) => level === 'warn');
    expect(warnings).toMatchObject([{ fields: { features: [name] } }]);
    const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
    const { finalizedFeatures } = await whole.ask(ApiVersions, 4, software);
    expect(finalizedFeatures.map((one) => one.name)).not.toContain(name);
  });

  test('keeps other nodes from joining', async () => {
    const whole = await (await dirWith({}, [feature])).start();
    const { image } = whole.node.quorum.metadata;
    expect(() => checkFeatures(image, 1, [1, 2])).toThrow(name);
    expect((await whole.ask(AddRaftVoter, 0, { voterId: 2 })).errorMessage).toContain(name);
    const other = new RawClient(whole.machine.network, 'localhost', 9093);
    const range = { minSupportedVersion: 0, maxSupportedVersion: 99 };
    other.send(BrokerRegistration, 4, {
      ...{ brokerId: 2, clusterId: whole.node.clusterId, incarnationId: DIRECTORY_ID },
      ...{ listeners: [], rack: null, logDirs: [DIRECTORY_ID] },
      features: [...image.features.keys(), 'kraft.version'].map((one) => ({ name: one, ...range })),
    });
    await whole.world.advance(1000);
    expect(other.response(BrokerRegistration, 4).errorCode).toBe(Errors.UNSUPPORTED_VERSION);
  });

  test('stops the start if the cluster has another broker', async () => {
    const broker = { brokerId: 2, incarnationId: DIRECTORY_ID, brokerEpoch: 1, rack: null };
    const other = metadataRecord('RegisterBrokerRecord', 1, {
      ...broker,
      endPoints: [],
      features: [],
    });
    const { start } = await dirWith({}, [other, feature]);
    await expect(start()).rejects.toThrow('the only controller and the only broker');
  });
});
