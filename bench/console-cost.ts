/**
 * `npm run bench -- --console` measures what it costs to count and to keep requests while nobody
 * looks: the CPU time of small requests without the HTTP port and with the console.
 */
import { join, resolve } from 'node:path';
import { COMMAND, temporaryDir } from '../compat-tests/support/ottla';
import { Server } from '../compat-tests/support/process';
import { LoadProcess } from './load';
import { median } from './median';
import type { ConsoleCommand } from './options';
import { prepareSmallRequests, type SmallRequest } from './small-requests';
import { cpuSeconds } from './usage';

const CONNECTIONS = 32;
/** A number, not a time, so that Node.js has compiled the hot code on a busy machine too. */
const WARM_UP_REQUESTS = 100_000;
const WARM_UP_DEPTH = 8;
/** Many short turns in changing order, so that all brokers meet the same noise. */
const SECONDS = 0.04;
const ROUNDS_PER_REPETITION = 25;

interface Side {
  readonly name: string;
  readonly port: number;
  readonly pid: number;
  readonly requests: readonly SmallRequest[];
}

export async function measureConsole({ repetitions, baseline }: ConsoleCommand): Promise<void> {
  const commands = {
    ...(baseline !== undefined && { baseline: [resolve(baseline), 'start'] }),
    'no port': [COMMAND, 'start'],
    console: [COMMAND, 'start', '--console'],
  };
  const dir = temporaryDir();
  const load = new LoadProcess();
  const servers: Server[] = [];
  try {
    const sides: Side[] = [];
    for (const [name, command] of Object.entries(commands)) {
      const options = ['--data', join(dir.path, name), '--port', '0', '--json'];
      const server = new Server(process.execPath, [...command, ...options]);
      servers.push(server);
      const port = Number((await server.until(/"bootstrapServers":"[^"]*:(\d+)"/))[1]);
      sides.push({ name, port, pid: server.pid, requests: await prepareSmallRequests(port) });
    }
    for (const [index, { name }] of sides[0]?.requests.entries() ?? []) {
      const figures = await compare(load, sides, index, repetitions * ROUNDS_PER_REPETITION);
      process.stdout.write(`${name}: ${figures.join(', ')}\n`);
    }
  } finally {
    load.stop();
    await Promise.all(servers.map((server) => server.stop()));
    dir.end();
  }
}

/** Each percentage is the median of the ratios to the first side in the same round. */
async function compare(load: LoadProcess, sides: readonly Side[], index: number, count: number) {
  const run = async ({ port, pid, requests }: Side, depth = 1) => {
    const { frames, errorAt } = requests[index] as SmallRequest;
    const before = cpuSeconds([pid]);
    const job = { port, connections: CONNECTIONS, depth, frames, errorAt, seconds: SECONDS };
    const result = await load.run(job);
    return {
      count: result.requests,
      micros: ((cpuSeconds([pid]) - before) * 1e6) / result.requests,
    };
  };
  for (const side of sides) {
    for (let done = 0; done < WARM_UP_REQUESTS; ) done += (await run(side, WARM_UP_DEPTH)).count;
  }
  const times = sides.map((): number[] => []);
  for (let round = 0; round < count; round++) {
    for (const step of sides.keys()) {
      const at = (round + step) % sides.length;
      times[at]?.push((await run(sides[at] as Side)).micros);
    }
  }
  return times.map((own, at) => {
    const percent = 100 * median(own.map((time, round) => time / (times[0]?.[round] ?? 0) - 1));
    const change = at === 0 ? '' : ` (${percent < 0 ? '' : '+'}${percent.toFixed(1)} %)`;
    return `${sides[at]?.name} ${median(own).toFixed(1)} us${change}`;
  });
}
