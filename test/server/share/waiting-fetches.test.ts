/** How new records wake the fetches that wait for a share partition. */
import { WaitingFetches } from '../../../src/server/share/waiting-fetches';
import { TestWorld } from '../../support/world';

test('the oldest fetches get the records, but at most 50 of them in one turn', async () => {
  const world = new TestWorld();
  const served: number[] = [];
  const waiting = new WaitingFetches(world.machine('node').clock, () => served.length < 110);
  for (let index = 0; index < 120; index++) {
    const fetch = (): void => {
      served.push(index);
      waiting.delete(fetch);
    };
    waiting.add(fetch);
  }
  waiting.wake();
  expect(served).toHaveLength(50);
  await world.advance(10);
  expect(served).toEqual([...Array(110).keys()]);
  waiting.wakeAll();
  expect(waiting.isEmpty).toBe(true);
});
