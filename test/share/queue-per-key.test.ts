import { deferred } from '../../src/base/deferred';
import { QueuePerKey } from '../../src/share/queue-per-key';

test('work waits only for earlier work of its key, and starts even if that fails', async () => {
  const queue = new QueuePerKey();
  const first = deferred();
  const started: string[] = [];
  const failing = queue.run('a', () => first.promise);
  const second = queue.run('a', async () => started.push('a'));
  await queue.run('b', async () => started.push('b'));
  expect([started, queue.isIdle]).toEqual([['b'], false]);
  first.reject(new Error('failed'));
  await expect(failing).rejects.toThrow('failed');
  await second;
  expect([started, queue.isIdle]).toEqual([['b', 'a'], true]);
});

test('items that wait share a batch, and none joins a batch that has started', async () => {
  const queue = new QueuePerKey<number>();
  const batches: number[][] = [];
  const add = (item: number): Promise<void> =>
    queue.runInBatch('a', item, async (items) => {
      batches.push([...items]);
      if (item === 2) void add(4);
    });
  await Promise.all([1, 2, 3].map(add));
  await queue.run('a', async () => undefined);
  expect(batches).toEqual([[1], [2, 3], [4]]);
});
