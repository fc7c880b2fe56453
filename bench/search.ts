/** Measures the console's search and live list: their speed, and how long they block the broker. */
import { join } from 'node:path';
import { temporaryDir } from '../compat-tests/support/ottla';
import { TopicClient } from '../compat-tests/support/topic-client';
import type * as Ottla from '../src/index';
import { Produce } from '../src/protocol/apis/produce';
import type { CompressionType } from '../src/protocol/records/batch';
import { buildBatch } from '../src/protocol/records/builder';
import type { SearchCommand } from './options';
import {
  cpuSeconds,
  mainThreadSeconds,
  peakMebibytes,
  resetPeakMemory,
  residentMebibytes,
} from './usage';

const MIB = 1024 * 1024;
const LIVE_MS = 10_000;
const LIVE_ROW = 'live list, 5,000 topics';

/** The compression, the records in a batch, and the size of each. */
const ROWS: Record<string, [CompressionType, number, number]> = {
  'batches of 16 KiB': ['none', 80, 200],
  'batches of 1 MB': ['none', 4500, 200],
  'batches of 16 MiB': ['none', 16, MIB],
  gzip: ['gzip', 4500, 200],
  'zstd, 30 MiB in a batch': ['zstd', 30, MIB],
  'zstd, 100 MiB in a batch (refused)': ['zstd', 100, MIB],
};

export async function measureSearch({ mebibytes, select }: SearchCommand): Promise<void> {
  const selected = select([...Object.keys(ROWS), LIVE_ROW]);
  for (const [name, [compression, count, size]] of Object.entries(ROWS)) {
    if (!selected.has(name)) continue;
    await withBroker(['searched'], async (broker) => {
      const records = Array.from({ length: count }, (_, id) => ({
        timestamp: Date.now(),
        value: `{"id":${id},"note":"`.padEnd(size, 'a needle in a haystack '),
      }));
      const partitionData = [{ index: 0, records: buildBatch(records, { compression }) }];
      const request = {
        acks: 1,
        timeoutMs: 60_000,
        topicData: [{ name: 'searched', partitionData }],
      };
      await using client = new TopicClient(broker.bootstrapServers, 'searched', 1);
      let bytes = 0;
      for (; bytes < mebibytes * MIB; bytes += count * size) {
        const { responses } = await client.ask(Produce, 7, request);
        if (responses[0]?.partitionResponses[0]?.errorCode !== 0) throw new Error('a write failed');
      }
      const { seconds, report } = await watched(broker, 'before=latest&search=needles');
      console.log(`${name}: ${(bytes / MIB / seconds).toFixed(0)} MiB/s, ${report}`);
    });
  }
  if (!selected.has(LIVE_ROW)) return;
  const topics = Array.from({ length: 5000 }, (_, index) => `topic-${index}`);
  await withBroker(topics, async (broker) => {
    for (const topic of topics) await broker.produce(topic, [{ value: topic }]);
    const page = await watched(broker, 'before=latest');
    console.log(`first page of the ${LIVE_ROW}: ${page.seconds.toFixed(2)} s, ${page.report}`);
    console.log(`${LIVE_ROW}: ${(await watched(broker, '', LIVE_MS)).report}`);
  });
}

async function withBroker(topics: string[], work: (broker: Ottla.RunningBroker) => Promise<void>) {
  const { startBroker }: typeof Ottla = require(join(process.cwd(), 'dist/index.js'));
  const { path: dataDir, end } = temporaryDir();
  const settings = { 'message.max.bytes': 32 * MIB };
  try {
    await using broker = await startBroker({ console: true, topics, dataDir, settings });
    await work(broker);
  } finally {
    end();
  }
}

/**
 * Reads a stream to its end, or for `forMs`. The broker runs on this thread, so a timer sees its
 * turns.
 */
async function watched({ consoleUrl }: Ottla.RunningBroker, query: string, forMs = Infinity) {
  const { pid } = process;
  const { origin, hash } = new URL(`${consoleUrl}`);
  const headers = { authorization: `Bearer ${hash.replace('#token=', '')}` };
  // The first request loads the console, and the client of this process.
  await (await fetch(`${origin}/api/info`, { headers })).text();
  resetPeakMemory(pid);
  const now = () => ({ wall: performance.now(), cpu: mainThreadSeconds(pid) * 1000 });
  const start = { ...now(), memory: residentMebibytes([pid]), all: cpuSeconds([pid]) };
  const gaps: ReturnType<typeof now>[] = [];
  const stop = new AbortController();
  let last = now();
  const timer = setInterval(() => {
    const current = now();
    gaps.push({ wall: current.wall - last.wall, cpu: current.cpu - last.cpu });
    last = current;
    if (current.wall - start.wall > forMs) stop.abort();
  }, 1);
  const response = await fetch(`${origin}/api/messages?${query}`, { headers, signal: stop.signal });
  const text = await response.text().catch((error) => {
    if (!stop.signal.aborted) throw error;
  });
  clearInterval(timer);
  if (text?.includes('"problems":null') === false)
    throw new Error(`the search failed: ${text.slice(-300)}`);
  const seconds = (performance.now() - start.wall) / 1000;
  const longest = (kind: 'wall' | 'cpu') =>
    gaps.reduce((most, gap) => Math.max(most, gap[kind]), 0).toFixed(0);
  const report = [
    `longest stall ${longest('wall')} ms (CPU time ${longest('cpu')} ms, ${gaps.filter(({ cpu }) => cpu > 10).length} over 10 ms)`,
    `CPU ${(cpuSeconds([pid]) - start.all).toFixed(1)} s in ${seconds.toFixed(1)} s`,
    `memory +${(peakMebibytes(pid) - start.memory).toFixed(0)} MiB`,
  ];
  return { seconds, report: report.join(', ') };
}
