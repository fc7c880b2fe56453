/**
 * Measures how long producers wait when one of three nodes fails (`npm run bench -- --failover`).
 * The topic has replication factor 3 and `min.insync.replicas` 2. Idempotent producers with
 * acks=all write one record after another, to one partition that the failing node leads and to two
 * that it follows. After each round, the node comes back and the test waits until all replicas are
 * in sync.
 */
import type { LocalCluster } from '../compat-tests/support/local-cluster';
import { temporaryDir } from '../compat-tests/support/ottla';
import { formatCluster, KAFKA_NODES, type NodeKind, OTTLA_NODES, pidsOf } from './clusters';
import { FailoverAdmin, partitionLedBy } from './failover-admin';
import { kafkajsWriter, lengthMs, type Writer, wireWriter } from './failover-writers';
import type { FailoverCommand, Fault } from './options';
import { measureRound } from './resource-usage';
import { type WarmUp, warmUp } from './warm-up';

const SIGNALS = { kill: 'SIGKILL', stop: 'SIGTERM', freeze: 'SIGSTOP' } as const;
const WARM_UP_PERIOD_SECONDS = 1;
const WARM_UP_ROUND_MS = 500;
/**
 * The faults happen at random moments within this time, so that they hit all phases of the timers.
 */
const SPREAD_MS = 2_000;
/** After this time, a process that got SIGSTOP has stopped. */
const FROZEN_MS = 50;
/** How long writes are still measured after a node has stopped cleanly. */
const AFTERWARDS_MS = 500;

interface Plan {
  readonly fault: Fault;
  readonly times: number;
  readonly isController: boolean;
  readonly maxWarmUpSeconds: number;
  readonly createWriter: (ports: readonly number[], partition: number) => Promise<Writer>;
}

/** The delays of one fault, in milliseconds. */
interface Round {
  /**
   * The time from the fault to the first acknowledged write on the new leader. After a controlled
   * shutdown, the longest time that a write took.
   */
  readonly ledMs: number;
  /** The longest time that a write took in a partition that the failed node followed. */
  readonly followedMs: number;
  readonly warmedUp: WarmUp;
}

export async function measureFailover(command: FailoverCommand): Promise<void> {
  const { fault, times, kafkaTimes, profile, settings, client, maxWarmUpSeconds } = command;
  const kinds = [{ kind: OTTLA_NODES, settings, times }];
  if (kafkaTimes !== undefined) {
    const known = Object.entries(settings).filter(([name]) => !name.startsWith('ottla.'));
    kinds.push({ kind: KAFKA_NODES, settings: Object.fromEntries(known), times: kafkaTimes });
  }
  printLine(`${SIGNALS[fault]}, ${profile ?? 'default settings'}, client: ${client}`);
  const createWriter = client === 'kafkajs' ? kafkajsWriter : wireWriter;
  for (const { kind, settings: overrides, times: rounds } of kinds) {
    await measure(kind, overrides, { fault, times: rounds, createWriter, maxWarmUpSeconds });
  }
}

async function measure(
  kind: NodeKind,
  settings: FailoverCommand['settings'],
  plan: Omit<Plan, 'isController'>,
): Promise<void> {
  const reason = await kind.missing();
  if (reason !== undefined) throw new Error(`${kind.name} cannot be measured: ${reason}`);
  const dir = temporaryDir();
  const cluster = await formatCluster(dir.path, kind, settings);
  try {
    await cluster.startAll();
    const admin = new FailoverAdmin(cluster.nodes.map(({ port }) => port));
    await admin.createTopic(cluster.nodes.map(({ nodeId }) => nodeId));
    for (const isController of [false, true]) {
      const rounds: Round[] = [];
      for (let at = 0; at < plan.times; at++) {
        rounds.push(await round(cluster, admin, { ...plan, isController }, at));
      }
      const who = isController ? 'the active controller' : 'not the active controller';
      printLine(`  ${kind.name}, the failing node is ${who}, ${rounds.length} times`);
      printLine(`    partition it led        ${summary(rounds.map(({ ledMs }) => ledMs))}`);
      printLine(
        `    partitions it followed  ${summary(rounds.map(({ followedMs }) => followedMs))}`,
      );
      const warmUps = summary(rounds.map(({ warmedUp }) => 1000 * warmedUp.seconds));
      const unsteady = rounds.filter(({ warmedUp }) => warmedUp.problem !== undefined).length;
      printLine(
        `    warm-up                 ${warmUps}${unsteady ? ` (NOT STEADY ${unsteady} times)` : ''}`,
      );
    }
    admin.close();
  } finally {
    await cluster.stop();
    dir.end();
  }
}

async function round(
  cluster: LocalCluster,
  admin: FailoverAdmin,
  { fault, isController, createWriter, maxWarmUpSeconds }: Plan,
  at: number,
): Promise<Round> {
  await admin.waitUntilHealthy();
  const controller = await admin.activeController();
  const ids = cluster.nodes.map(({ nodeId }) => nodeId);
  const others = ids.filter((id) => id !== controller);
  const victim = isController ? controller : (others[at % others.length] as number);
  const ports = cluster.nodes.map(({ port }) => port);
  const writers = await Promise.all(ids.map((id) => createWriter(ports, partitionLedBy(id))));
  const led = writers[ids.indexOf(victim)] as Writer;
  const followed = writers.filter((writer) => writer !== led);
  try {
    for (const writer of writers) writer.start();
    await Promise.all(writers.map((writer) => writer.next()));
    // Before each fault, because the node that failed last is a new process.
    const warmedUp = await warmUp(
      () => measureRound(pidsOf(cluster), () => recordsOfRound(writers)),
      {
        periodSeconds: WARM_UP_PERIOD_SECONDS,
        maxSeconds: maxWarmUpSeconds,
      },
    );
    await pause(Math.random() * SPREAD_MS);
    for (const writer of writers) writer.watch();
    const server = cluster.server(victim);
    const faultAtMs = performance.now();
    server.signal(SIGNALS[fault]);
    await (fault === 'freeze' ? pause(FROZEN_MS) : server.ended);
    if (fault === 'stop') await pause(AFTERWARDS_MS);
    // Ignore writes that began before the node was gone.
    await Promise.all(writers.map((writer) => writer.next()));
    const { beganAtMs, endedAtMs } = led.longest;
    const result = {
      ledMs: endedAtMs - (fault === 'stop' ? beganAtMs : faultAtMs),
      followedMs: Math.max(...followed.map(({ longest }) => lengthMs(longest))),
      warmedUp,
    };
    if (fault === 'freeze') server.signal('SIGCONT');
    else await cluster.startNode(victim);
    return result;
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
  }
}

async function recordsOfRound(writers: readonly Writer[]): Promise<number> {
  const written = (): number => writers.reduce((sum, { count }) => sum + count, 0);
  const before = written();
  await pause(WARM_UP_ROUND_MS);
  return written() - before;
}

function summary(values: readonly number[]): string {
  const sorted = [...values].sort((one, other) => one - other);
  const median = sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
  const slowest = sorted.at(-1) ?? Number.NaN;
  return `median ${median.toFixed(0)} ms, slowest ${slowest.toFixed(0)} ms`;
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
