import { FairQueue } from '../../../src/platform/workers/fair-queue';

/** `b2` is the item of the client `b` with the sequence 2. */
const itemOf = (name: string) => ({
  name,
  client: name.charAt(0),
  sequence: Number(name.slice(1)),
});
type Queue = FairQueue<ReturnType<typeof itemOf>>;

function queueOf(names: string): Queue {
  const queue: Queue = new FairQueue();
  for (const name of names.split(' ')) queue.add(itemOf(name));
  return queue;
}

function drain(queue: Queue): string {
  const taken = [];
  while (!queue.isEmpty) taken.push(queue.take()?.name);
  return taken.join(' ');
}

test('clients take turns, however many items one has', () => {
  expect(drain(queueOf('a1 a2 a3 b1 c1 b2'))).toBe('a1 b1 c1 a3 b2 a2');
});

test("an item does not wait for its own client's earlier burst", () => {
  expect(drain(queueOf('a1 a2 a3 a4 a5 a6'))).toBe('a1 a6 a2 a5 a3 a4');
  expect(drain(queueOf('a3 a4 a6 a1 a5 a2'))).toBe('a1 a6 a2 a5 a3 a4');
});

test('new items do not keep an old one waiting forever', () => {
  const queue = queueOf('a1 a2');
  const taken = ['a3', 'a4', 'a5'].map((item) => {
    queue.add(itemOf(item));
    return queue.take()?.name;
  });
  expect(taken).toEqual(['a1', 'a4', 'a2']);
});

test('removed items are returned, and never taken', () => {
  const queue = queueOf('a1 b1 a2');
  expect(queue.remove(({ sequence }) => sequence === 1)).toEqual(['a1', 'b1'].map(itemOf));
  expect([drain(queue), queue.take()]).toEqual(['a2', undefined]);
});
