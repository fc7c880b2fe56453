import { FairQueue } from '../../src/base/fair-queue';

/** The first letter of an item is its client. */
function queueOf(items: string): FairQueue<string> {
  const queue = new FairQueue<string>();
  for (const item of items.split(' ')) queue.add(item.charAt(0), item);
  return queue;
}

function drain(queue: FairQueue<string>): string {
  const taken = [];
  while (!queue.isEmpty) taken.push(queue.take());
  return taken.join(' ');
}

test('clients take turns, however many items one has', () => {
  expect(drain(queueOf('a1 a2 a3 b1 c1 b2'))).toBe('a1 b1 c1 a3 b2 a2');
});

test("an item does not wait for its own client's earlier burst", () => {
  expect(drain(queueOf('a1 a2 a3 a4 a5 a6'))).toBe('a1 a6 a2 a5 a3 a4');
});

test('new items do not keep an old one waiting forever', () => {
  const queue = queueOf('a1 a2');
  const taken = ['a3', 'a4', 'a5'].map((item) => {
    queue.add('a', item);
    return queue.take();
  });
  expect(taken).toEqual(['a1', 'a4', 'a2']);
});

test('removed items are returned, and never taken', () => {
  const queue = queueOf('a1 b1 a2');
  expect(queue.remove((item) => item.endsWith('1'))).toEqual(['a1', 'b1']);
  expect([drain(queue), queue.take()]).toEqual(['a2', undefined]);
});
