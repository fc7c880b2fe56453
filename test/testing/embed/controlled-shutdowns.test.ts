import { ControlledShutdowns } from '../../../src/testing/embed/controlled-shutdowns';
import { settled } from '../../support/manual-context';

test('a node closes only after all concurrent controlled shutdowns have finished', async () => {
  const handOvers = new ControlledShutdowns(() => true);
  const done: (() => void)[] = [];
  const closed: number[] = [];
  for (const node of [1, 2]) {
    const handOver = () => new Promise<void>((resolve) => done.push(resolve));
    void handOvers.join(handOver).then(() => closed.push(node));
  }
  done[0]?.();
  await settled();
  expect(closed).toEqual([]);
  done[1]?.();
  await settled();
  expect(closed.sort()).toEqual([1, 2]);
});

test('controlled shutdown is skipped when no controller can be active', async () => {
  const handOvers = new ControlledShutdowns(() => false);
  await handOvers.join(() => Promise.reject(new Error('it was asked to hand over')));
});
