import type { KafkaNode } from '../../src/broker/node';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

test('a node is not ready until it has recovered its logs, nor once it begins to stop', async () => {
  const world = new TestWorld();
  const reasons: (string | undefined)[] = [];
  const look = (node: KafkaNode) => void reasons.push(node.whyNotReady);
  const node = await startSingleNode(world, world.machine('one'), {}, look);
  look(node);
  const stopped = node.stop();
  look(node);
  await world.outcome(stopped);
  expect(reasons).toEqual([
    'This node is recovering its logs.',
    undefined,
    'This node is shutting down.',
  ]);
});
