import { BoundedMap } from '../../src/base/bounded-map';

test('evicts the key that was added first, even if it was updated since', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
  expect([...map.values()]).toEqual([3, 2]);
  expect([...map.set('c', 4).keys()]).toEqual(['b', 'c']);
});

test('setNewest moves a key to the end, and also evicts', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).setNewest('a', 3);
  expect([...map.setNewest('c', 4).values()]).toEqual([3, 4]);
});

test('reports evicted values, but not replaced or deleted ones', () => {
  const evicted: number[] = [];
  const map = new BoundedMap<string, number>(1, (value) => evicted.push(value));
  map.set('a', 1).setNewest('a', 2).set('b', 3).delete('b');
  expect(evicted).toEqual([2]);
});
