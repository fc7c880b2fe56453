/**
 * A bug in a consumer group must fail an invariant before it loses records. Each test plants one.
 */
import { assignUniformly } from '../../src/group/consumer/assignors/uniform';
import { ConsumerGroup } from '../../src/group/consumer/group';
import { OverlayCounts } from '../../src/group/epochs/overlay-map';
import { ConsumerStory } from '../support/consumer-story';

jest.mock('../../src/group/consumer/assignors/uniform', () => ({
  assignUniformly: jest.fn(
    jest.requireActual('../../src/group/consumer/assignors/uniform').assignUniformly,
  ),
}));

afterEach(() => jest.restoreAllMocks());

async function run(...inputs: string[]): Promise<void> {
  const { runInput } = new ConsumerStory();
  for (const input of inputs) await runInput(input);
}

test('an assignor must not leave a partition without an owner', async () => {
  jest.mocked(assignUniformly).mockImplementationOnce(({ members, topics }) => {
    const target = topics.map(({ id }) => ({ topicId: id, partitions: [1, 2, 3] }));
    return new Map(members.map((member) => [member, target]));
  });
  await expect(run('A enters')).rejects.toThrow('each partition of a subscribed topic');
});

test('a member must not get a partition that another member still owns', async () => {
  const { runInput } = new ConsumerStory();
  await runInput('A enters');
  const { has } = OverlayCounts.prototype;
  jest.spyOn(OverlayCounts.prototype, 'has').mockImplementation(function (
    this: OverlayCounts,
    key,
  ) {
    const isPartition = key.includes(':');
    return !isPartition && has.call(this, key);
  });
  await expect(runInput('B enters')).rejects.toThrow('a member gets only free partitions');
});

test('a group with members must not be removed', async () => {
  const { runInput } = new ConsumerStory();
  await runInput('A enters');
  jest.spyOn(ConsumerGroup.prototype, 'state', 'get').mockReturnValue('Empty');
  await expect(runInput('A deletes')).rejects.toThrow('only a group without members is removed');
});
