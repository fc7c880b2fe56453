import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import { respond } from '../../../src/state-machine/machine';
import { idOf } from '../../server/support/data-broker';
import { GroupBroker, OFFSETS_TOPIC } from '../../server/support/group-broker';

test('groups can read the current metadata image, as assignors on the broker need it', async () => {
  const node = await GroupBroker.start([
    { name: 'read', partitions: 3, id: idOf(7) },
    { name: OFFSETS_TOPIC, partitions: 4, id: idOf(8) },
  ]);
  const partitionCount = await node.groups.request<number>('g', (_groups, ticket, now) =>
    respond(ticket, now.image.topicByName('read')?.partitions.length),
  );
  expect(partitionCount).toBe(3);
});

test('the offsets of a deleted topic are removed later if the first write fails', async () => {
  const settings = { 'min.insync.replicas': '2' };
  const node = await GroupBroker.start([
    { name: 'read', id: idOf(7) },
    { name: OFFSETS_TOPIC, id: idOf(8), replicas: [1, 2], settings },
  ]);
  const { broker } = node;
  const setIsr = (isr: number[]) =>
    metadataRecord('PartitionChangeRecord', 0, { topicId: idOf(8), partitionId: 0, isr });
  const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: null }];
  node.client.send(OffsetCommit, 8, { groupId: 'g', topics: [{ name: 'read', partitions }] });
  await broker.world.advance(100);
  const endOffset = () => broker.replicas.get(OFFSETS_TOPIC, 0)?.endOffset ?? -1;
  const afterCommit = endOffset();
  const deletion = metadataRecord('RemoveTopicRecord', 0, { topicId: idOf(7) });
  await broker.publishImage([setIsr([1]), deletion]);
  await broker.world.advance(100);
  expect(endOffset()).toBe(afterCommit);
  await broker.publishImage([setIsr([1, 2])]);
  await broker.world.advance(1000);
  expect(endOffset()).toBe(afterCommit + 1);
  expect(node.failures).toEqual([]);
});
