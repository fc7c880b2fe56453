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
