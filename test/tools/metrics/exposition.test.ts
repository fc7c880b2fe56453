import type { Clock } from '../../../src/platform/platform';
import { RaftCounters } from '../../../src/raft/counters';
import { HttpError } from '../../../src/tools/http/types';
import { Exposition } from '../../../src/tools/metrics/exposition';
import { RecentTotals } from '../../../src/tools/metrics/recent-totals';
import { SharedScrapes } from '../../../src/tools/metrics/shared-scrapes';
import { parse, valuesOf } from './scrape';

const exposition = (maxBytes = Infinity) => new Exposition({ includesPartitions: true, maxBytes });
const seriesOf = (out: Exposition) => parse(Buffer.concat(out.finish()).toString());
const nextTurn = (callback: () => void) => queueMicrotask(callback);

function labelsFor(groups: readonly string[]): (string | undefined)[] {
  const out = exposition();
  for (const group of groups) out.add('kafka_consumergroup_members', 1, group);
  const series = seriesOf(out).filter(({ name }) => name === 'kafka_consumergroup_members');
  return series.map(({ labels }) => labels.consumergroup);
}

test('a label keeps quotes, backslashes, newlines and any script', () => {
  const groups = ['"} 1\nup{a="', '\\', '\\n', '\n', 'a\rb', 'plain\n', '$&', '群😀'];
  expect(labelsFor(groups)).toEqual(groups);
});

test('ids that a label cannot hold stay distinct, also from ids that imitate their labels', () => {
  const long = 'x'.repeat(999);
  const groups = ['\ud800', '\udc00', '\ufffd', '\0', `${long}😀a`, `${long}😀b`, long.repeat(30)];
  const imitations = labelsFor(groups) as string[];
  const labels = labelsFor([...groups, ...imitations]);
  expect(new Set(labels).size).toBe(2 * groups.length);
  expect(labels.filter((label = '') => label.length > 1040 || label.includes('\0'))).toEqual([]);
});

test('the buckets of a histogram add up, and its unit is seconds', () => {
  const out = exposition();
  out.addHistogram('ottla_fsync_duration_seconds', [1, 500], { buckets: [2, 0, 1], totalMs: 750 });
  expect(seriesOf(out).slice(0, 5)).toMatchObject([
    { labels: { le: '0.001' }, value: 2 },
    { labels: { le: '0.5' }, value: 2 },
    { labels: { le: '+Inf' }, value: 3 },
    { name: 'ottla_fsync_duration_seconds_sum', value: 0.75 },
    { name: 'ottla_fsync_duration_seconds_count', value: 3 },
  ]);
});

test('a response that reaches its limit says so, and keeps the series without labels', () => {
  const out = exposition(1);
  for (let index = 0; index < 2000; index++) out.add('kafka_log_log_size', 1, 't', index);
  out.add('kafka_brokers', 3);
  const series = seriesOf(out);
  expect(valuesOf(series, 'kafka_log_log_size').length).toBeLessThan(1000);
  expect(valuesOf(series, 'kafka_brokers')).toEqual([3]);
  expect(valuesOf(series, 'ottla_scrape_truncated')).toEqual([1]);
});

test('a recent average ignores what happened more than a minute ago', () => {
  let nowMs = 0;
  const recent = new RecentTotals<'records'>({ monotonicMs: () => nowMs } as Clock, 0);
  const periods = [15, 30, 45, 60, 75].map((second) => {
    nowMs = second * 1000;
    const { seconds, getGrowth } = recent.update({ records: 100 });
    return `${getGrowth('records')} in ${seconds}`;
  });
  expect(periods).toEqual(['100 in 15', '100 in 30', '100 in 45', '0 in 30', '0 in 45']);
});

test('the commit latency counts only appends that this leader has committed', () => {
  const counters = new RaftCounters(0);
  counters.appended(0, 2, 100);
  counters.appended(2, 1, 105);
  counters.committed(2, 110);
  counters.notLeading();
  counters.committed(3, 900);
  expect(counters).toMatchObject({ appendedRecords: 3, commits: 1, commitMs: 10 });
});

describe('scrapes', () => {
  /** Each text is its number, twice. */
  function numbered(maxHeldBytes: number) {
    let count = 0;
    const collect = async () => Array<Buffer>(2).fill(Buffer.from(`${++count}`));
    const scrapes = new SharedScrapes({ nextTurn }, collect, maxHeldBytes);
    return async () => {
      const pieces = (await scrapes.scrape())[Symbol.asyncIterator]();
      return async () => (await pieces.next()).value?.toString();
    };
  }

  test('that arrive during a collection share the next one', async () => {
    const scrape = numbered(100);
    const readers = await Promise.all([scrape(), scrape(), scrape(), scrape()]);
    expect(await Promise.all(readers.map((read) => read()))).toEqual(['1', '2', '2', '2']);
  });

  test('fail for the oldest slow reader when memory is short, and only then', async () => {
    const scrape = numbered(4);
    const [oldest, finished, slow, newest] = [
      await scrape(),
      await scrape(),
      await scrape(),
      await scrape(),
    ];
    await oldest();
    while ((await finished()) !== undefined);
    await slow();
    expect(await oldest()).toBe('1');
    await newest();
    await expect(oldest()).rejects.toThrow(HttpError);
    expect(await slow()).toBe('3');
  });
});
