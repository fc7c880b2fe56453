import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

/** The simulated network assigns its ports in this order. */
const [FIRST, SECOND] = [49_153, 49_154];

test.each([
  ['for controllers', `PLAINTEXT://one:${FIRST},OTHER://one:${SECOND},CONTROLLER://one:0`],
  ['for clients', `PLAINTEXT://one:${FIRST},OTHER://one:0,CONTROLLER://one:9093`],
])('a listener %s with port 0 does not get the port of another one', async (_, listeners) => {
  const world = new TestWorld();
  const node = await startSingleNode(world, world.machine('one'), {
    listeners,
    'advertised.listeners': listeners,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,OTHER:PLAINTEXT,CONTROLLER:PLAINTEXT',
  });
  expect(node.listeners).toContainEqual(
    expect.objectContaining({ name: 'PLAINTEXT', port: FIRST }),
  );
  expect(new Set(node.listeners.map(({ port }) => port)).size).toBe(3);
  await world.outcome(node.stop());
});
