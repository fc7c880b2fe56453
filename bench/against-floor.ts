/**
 * `npm run bench -- --against floor` compares ottla with the minimum that Node.js needs. It prints
 * the CPU time of small requests as a multiple of a minimal server's, and the startup time and the
 * memory next to those of an empty Node.js process.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { freePort } from '../compat-tests/support/free-port';
import { startOttla, temporaryDir } from '../compat-tests/support/ottla';
import { Server } from '../compat-tests/support/process';
import { metadataFrame } from './frames';
import { installCopy, removeCaches } from './installed-copy';
import { LoadProcess } from './load';
import { median } from './median';
import { cpuSeconds, measureRound, residentMebibytes } from './resource-usage';
import { prepareSmallRequests } from './small-requests';
import { formatWarmUp, warmUp } from './warm-up';

const TOPIC = 'floor';
/** A small request should cost at most this many times the CPU time of the floor. */
const goalOf = (name: string): number => (name === 'Produce' ? 1.2 : 1.5);
/** A start should take at most this many times as long as `node -e 0`. */
const START_GOALS = { first: 4.5, later: 3 };
const CONNECTIONS = 32;
const SECONDS = 1;
/** Node.js has compiled the hot code within a second or two, so the rounds can be short. */
const WARM_UP_ROUND_SECONDS = 0.2;
const WARM_UP_PERIOD_SECONDS = 0.9;
const STARTS_PER_REPETITION = 3;
const IDLE_MS = 2000;
/** How long a client waits between attempts to connect while the broker starts. */
const RECONNECT_MS = 1;
const START_TIMEOUT_MS = 60_000;

interface Ratio {
  readonly ottla: number;
  readonly floor: number;
  readonly ratio: number;
}

/** The ratios that were accepted last, by the name of the measurement. */
const KNOWN: Readonly<Record<string, number>> = JSON.parse(
  readFileSync(join(__dirname, 'floor.json'), 'utf8'),
);

export async function measureFloor(repetitions: number): Promise<void> {
  await measureRequests(repetitions);
  await measureFirstStarts(repetitions);
  print('idle memory', 'MiB', await measureMemory(), 'an empty process');
}

export async function measureFirstStarts(repetitions: number): Promise<void> {
  const project = temporaryDir();
  try {
    const path = installCopy(project.path);
    const starts = { 'ottla start': startupMs, 'require and startBroker()': embeddedStartMs };
    const reset = () => removeCaches(path);
    for (const [name, startMs] of Object.entries(starts)) {
      await compareStarts(name, repetitions, () => startMs(path), reset, START_GOALS);
    }
  } finally {
    project.end();
  }
}

/** `reset` removes what a run has saved for the later ones. */
export async function compareStarts(
  name: string,
  repetitions: number,
  startMs: () => Promise<number>,
  reset: () => void,
  goals?: typeof START_GOALS,
): Promise<void> {
  // With this variable, Node.js 20 loads certificates at every start, which would skew the ratio in
  // ottla's favour.
  delete process.env.NODE_EXTRA_CA_CERTS;
  const compare = async (row: string, start: () => Promise<number>, goal?: number) => {
    const ratio = await alternate(repetitions * STARTS_PER_REPETITION, start, emptyProcessMs);
    print(row, 'ms', ratio, 'node -e 0', goal);
  };
  const firstMs = (): Promise<number> => {
    reset();
    return startMs();
  };
  await compare(`${name}, first run after the installation`, firstMs, goals?.first);
  await compare(name, startMs, goals?.later);
}

/** `other` says what ottla is compared with. */
function print(name: string, unit: string, result: Ratio, other: string, goal?: number): void {
  const { ottla, floor, ratio } = result;
  const figures = `ottla ${ottla.toFixed(1)} ${unit}, ${other} ${floor.toFixed(1)} ${unit}`;
  const known = name in KNOWN ? ` (last recorded: ${KNOWN[name]})` : '';
  const verdict = goal === undefined ? '' : `, goal of ${goal} ${ratio <= goal ? 'met' : 'missed'}`;
  process.stdout.write(`${name}: ${figures}, ratio ${ratio.toFixed(2)}${known}${verdict}\n`);
}

/**
 * Runs both measurements alternately. The ratio is the median of the ratios of neighbouring runs.
 */
async function alternate(
  repetitions: number,
  ottla: () => Promise<number>,
  floor: () => Promise<number>,
): Promise<Ratio> {
  const rounds: Ratio[] = [];
  for (let round = 0; round < repetitions; round++) {
    const [ours, least] = [await ottla(), await floor()];
    rounds.push({ ottla: ours, floor: least, ratio: ours / least });
  }
  return {
    ottla: median(rounds.map((round) => round.ottla)),
    floor: median(rounds.map((round) => round.floor)),
    ratio: median(rounds.map(({ ratio }) => ratio)),
  };
}

async function measureRequests(repetitions: number): Promise<void> {
  const dir = temporaryDir();
  const ottla = await startOttla(join(dir.path, 'ottla'));
  const program = join(__dirname, 'floor-server.js');
  const withFile = new Server(process.execPath, [program, join(dir.path, 'floor')]);
  const withoutFile = new Server(process.execPath, [program]);
  const load = new LoadProcess();
  try {
    const ottlaPort = Number(ottla.bootstrapServers.split(':')[1]);
    for (const { name, isWrite, frames, errorAt } of await prepareSmallRequests(ottlaPort)) {
      const floor = isWrite ? withFile : withoutFile;
      const [, floorPort] = await floor.until(/^port (\d+)$/m);
      const cpuMicros = async (port: number, pid: number, seconds: number): Promise<number> => {
        const job = { port, connections: CONNECTIONS, depth: 1, frames, errorAt, seconds };
        const before = cpuSeconds([pid]);
        const { requests } = await load.run(job);
        return ((cpuSeconds([pid]) - before) * 1e6) / requests;
      };
      const warmed = async (side: string, port: number, pid: number): Promise<string> => {
        const round = () => measureRound([pid], () => cpuMicros(port, pid, WARM_UP_ROUND_SECONDS));
        // A quick run, such as that of CI, also gives up sooner.
        const limits = { periodSeconds: WARM_UP_PERIOD_SECONDS, maxSeconds: 1 + repetitions };
        return formatWarmUp(side, await warmUp(round, limits));
      };
      const warmUps = [
        await warmed('ottla', ottlaPort, ottla.server.pid),
        await warmed('floor', Number(floorPort), floor.pid),
      ];
      const ofOttla = () => cpuMicros(ottlaPort, ottla.server.pid, SECONDS);
      const ofFloor = () => cpuMicros(Number(floorPort), floor.pid, SECONDS);
      const result = await alternate(repetitions, ofOttla, ofFloor);
      print(name, 'us of CPU time', result, 'floor', goalOf(name));
      process.stdout.write(`  warm-up: ${warmUps.join(', ')}\n`);
    }
  } finally {
    load.stop();
    await Promise.all([withFile.stop(), withoutFile.stop(), ottla.stop()]);
    dir.end();
  }
}

/** From the start of the process to the first Metadata response, with an empty data directory. */
async function startupMs(ottla: string): Promise<number> {
  const dir = temporaryDir();
  const port = await freePort();
  const startedAt = performance.now();
  const args = [join(ottla, 'dist/ottla.js'), 'start', '--data', dir.path, '--port', `${port}`];
  const server = new Server(process.execPath, [...args, '--log-level', 'warn']);
  await requestMetadata(port);
  const tookMs = performance.now() - startedAt;
  await server.stop();
  dir.end();
  return tookMs;
}

async function emptyProcessMs(): Promise<number> {
  const startedAt = performance.now();
  execFileSync(process.execPath, ['-e', '0']);
  return performance.now() - startedAt;
}

/** Measured inside a new process, so it does not include the start of Node.js. */
async function embeddedStartMs(library: string): Promise<number> {
  const program = `const startedAt = performance.now();
    require(process.argv[1]).startBroker().then(() => console.log('' + (performance.now() - startedAt)));`;
  return Number(execFileSync(process.execPath, ['-e', program, library]));
}

async function measureMemory(): Promise<Ratio> {
  const dir = temporaryDir();
  const node = await startOttla(dir.path);
  const empty = new Server(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
  await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
  const [ottla, floor] = [residentMebibytes([node.server.pid]), residentMebibytes([empty.pid])];
  await Promise.all([node.stop(), empty.stop()]);
  dir.end();
  return { ottla, floor, ratio: ottla / floor };
}

/** Resolves with the first response. Tries to connect until the port is open. */
async function requestMetadata(port: number): Promise<void> {
  const endMs = performance.now() + START_TIMEOUT_MS;
  while (performance.now() < endMs) {
    const hasResponse = await new Promise<boolean>((resolve) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true });
      const end = (isData: boolean): void => {
        socket.destroy();
        resolve(isData);
      };
      socket.once('connect', () => socket.write(Buffer.from(metadataFrame(TOPIC, true), 'base64')));
      socket.once('data', () => end(true));
      socket.once('error', () => end(false));
      socket.once('end', () => end(false));
    });
    if (hasResponse) return;
    await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
  }
  throw new Error('the broker does not respond');
}
