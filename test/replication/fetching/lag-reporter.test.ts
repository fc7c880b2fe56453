import { monotonicMs } from '../../../src/base/times';
import { createLogger } from '../../../src/platform/logging/logger';
import { LagReporter } from '../../../src/replication/fetching/lag-reporter';

function setUp() {
  const lines: (readonly [string, Readonly<Record<string, unknown>>])[] = [];
  const logger = createLogger((_level, event, fields) => lines.push([event, fields]));
  const catchUp = new LagReporter(7, logger);
  const tell = (atMs: number) => {
    catchUp.report(monotonicMs(atMs));
    return lines.splice(0);
  };
  return { catchUp, tell };
}

test('replicas that keep lagging are logged at intervals until they have caught up', () => {
  const { catchUp, tell } = setUp();
  catchUp.record('a', 1000, 500);
  catchUp.record('b', 1000, 300);
  expect(tell(0)).toEqual([]);
  expect(tell(4_999)).toEqual([]);
  catchUp.record('a', 8000, 400);
  expect(tell(5_000)).toEqual([
    [
      'replicas are catching up with their leader',
      { leaderId: 7, partitionsBehind: 2, recordsBehind: 700, bytesPerSecond: 2000 },
    ],
  ]);
  catchUp.record('a', 50_000, 0);
  expect(tell(14_999)).toEqual([]);
  expect(tell(15_000)).toMatchObject([[expect.any(String), { partitionsBehind: 1 }]]);
  catchUp.record('b', 0, 0);
  expect(tell(16_000)).toEqual([
    ['replicas have caught up with their leader', { leaderId: 7, bytes: 60_000, tookMs: 16_000 }],
  ]);
  expect(tell(17_000)).toEqual([]);
});

test('a short lag is not logged, and removed replicas do not count', () => {
  const { catchUp, tell } = setUp();
  catchUp.record('a', 10, 1);
  expect(tell(0)).toEqual([]);
  catchUp.record('a', 10, 0);
  expect(tell(1_000)).toEqual([]);
  catchUp.record('b', 10, 9);
  tell(2_000);
  expect(tell(8_000)).toHaveLength(1);
  catchUp.remove('b');
  expect(tell(9_000)).toMatchObject([['replicas have caught up with their leader', {}]]);
});

test('each line has the rate since the previous one, and each lag is measured anew', () => {
  const { catchUp, tell } = setUp();
  for (const startMs of [1000, 50_000]) {
    catchUp.record('a', 5000, 1);
    expect(tell(startMs)).toEqual([]);
    expect(tell(startMs + 5000)[0]?.[1]).toMatchObject({ bytesPerSecond: 1000 });
    catchUp.record('a', 20_000, 1);
    expect(tell(startMs + 15_000)[0]?.[1]).toMatchObject({ bytesPerSecond: 2000 });
    catchUp.remove('a');
    expect(tell(startMs + 16_000)[0]?.[1]).toMatchObject({ bytes: 25_000, tookMs: 16_000 });
  }
});
