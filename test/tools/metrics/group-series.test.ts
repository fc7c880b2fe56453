import type { KafkaNode } from '../../../src/broker/node';
import type { MetadataImage } from '../../../src/metadata/image/image';
import { Exposition } from '../../../src/tools/metrics/exposition';
import { addGroupSeries } from '../../../src/tools/metrics/group-series';

test('a subscription to many missing topics is not looked up in one step', () => {
  const subscribedTopics = new Set(Array.from({ length: 1000 }, (_, at) => `missing-${at}`));
  const group = { type: 'consumer', state: 'Stable', members: new Set(['a']), subscribedTopics };
  const decider = {
    state: { groupIds: () => ['billing'], offsets: { ofGroup: () => [] } },
    live: { find: () => group, rebalances: { countsOf: () => ({}) } },
  };
  const terms = new Map([[0, { decider, runner: { phase: 'leading' } }]]);
  const node = { brokerRole: { ensureGroups: () => ({ terms }) } } as unknown as KafkaNode;
  const topicByName = jest.fn();
  const out = new Exposition({ includesPartitions: true, maxBytes: Infinity });
  const steps = addGroupSeries(out, node, { topicByName } as unknown as MetadataImage);
  let [most, all] = [0, 0];
  for (let isDone = false; !isDone; topicByName.mockClear()) {
    isDone = steps.next().done === true;
    most = Math.max(most, topicByName.mock.calls.length);
    all += topicByName.mock.calls.length;
  }
  expect({ most, all }).toEqual({ most: 1, all: 1000 });
});
