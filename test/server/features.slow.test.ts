/** The features that share groups and streams groups need, in directories that lack them. */
import { memoryDisk } from '../../src/platform/disk/memory-disk';
import {
  ApiVersions,
  ShareGroupDescribe,
  StreamsGroupDescribe,
  UpdateFeatures,
} from '../../src/protocol/apis';
import { Errors } from '../../src/protocol/errors';
import { WholeNode } from './support/whole-node';

const [UPGRADE, DOWNGRADE] = [1, 2];

async function setLevel(node: WholeNode, feature: string, level: number, upgradeType: number) {
  const featureUpdates = [{ feature, maxVersionLevel: level, upgradeType }];
  expect((await node.ask(UpdateFeatures, 1, { featureUpdates })).errorCode).toBe(Errors.NONE);
}

const fixes = (node: WholeNode) =>
  node.machine.lines.filter(({ level }) => level === 'warn').map(({ fields }) => fields?.fix);

test.each([
  ['share.version', 2, ShareGroupDescribe],
  ['streams.version', 1, StreamsGroupDescribe],
] as const)('without %s, the log says how to enable it, and that works', async (name, max, api) => {
  const disk = memoryDisk();
  const settings = { 'controlled.shutdown.enable': 'false' };
  const old = await WholeNode.start(settings, disk);
  await setLevel(old, name, 0, DOWNGRADE);
  await old.world.outcome(old.node.stop());

  const node = await WholeNode.start(settings, disk);
  const describe = async () =>
    (await node.ask(api as typeof ShareGroupDescribe, 1, { groupIds: ['g'] })).groups[0];
  expect(fixes(node)).toEqual([]);
  const refusal = { errorCode: Errors.UNSUPPORTED_VERSION, errorMessage: null };
  expect([await describe(), await describe()]).toMatchObject([refusal, refusal]);
  expect(fixes(node)).toEqual([`run ottla features upgrade ${name}=${max}`]);

  await setLevel(node, name, max, UPGRADE);
  expect(await describe()).not.toMatchObject(refusal);
  const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
  expect((await node.ask(ApiVersions, 4, software)).finalizedFeatures).toContainEqual(
    expect.objectContaining({ name, maxVersionLevel: max }),
  );
});

test('only streams groups also need their entry in the list of protocols', async () => {
  const node = await WholeNode.start({ 'group.coordinator.rebalance.protocols': 'classic' });
  const streams = await node.ask(StreamsGroupDescribe, 0, { groupIds: ['g'] });
  const share = await node.ask(ShareGroupDescribe, 1, { groupIds: ['g'] });
  expect(streams.groups[0]?.errorCode).toBe(Errors.UNSUPPORTED_VERSION);
  expect(share.groups[0]?.errorCode).not.toBe(Errors.UNSUPPORTED_VERSION);
  expect(fixes(node)).toEqual(['add streams to group.coordinator.rebalance.protocols']);
});
