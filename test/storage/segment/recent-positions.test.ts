import { RecentPositions } from '../../../src/storage/segment/recent-positions';

test('only the latest positions are kept', () => {
  const recent = new RecentPositions();
  for (let offset = 0; offset < 100; offset++) recent.add(offset, 10 * offset);
  const found = [35, 36, 64, 99, 100].map((offset) => recent.get(offset));
  expect(found).toEqual([undefined, 360, 640, 990, undefined]);
});
