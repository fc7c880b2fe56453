/**
 * `npm run bench -- --hostile` sends hostile requests to a real process, while a healthy client
 * writes to it. The fuzzer counts work; this sees what counters cannot, such as hash collisions.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { describeExit } from '../../compat-tests/support/process';
import { cpuSeconds, peakMebibytes, resetPeakMemory } from '../resource-usage';
import {
  type Attack,
  formatSize,
  fuzzerAttacks,
  KNOWN_ATTACKS,
  ORDINARY_REQUESTS,
} from './attacks';
import { BUSY_CONNECTIONS, countRoundTripsUntilServed, NEW_CONNECTIONS } from './new-connections';
import { HealthyClient, startTargetBroker, type TargetBroker } from './target-broker';

const MIB = 1024 * 1024;
const MAX_EXTRA_DELAY_MS = 100;
const MAX_ROUND_TRIPS = 10;
const maxGrowthMebibytes = (requestBytes: number): number =>
  Math.max(64, (10 * requestBytes) / MIB);

/** A request without a response after this time counts as a hang. */
const TIMEOUT_MS = 30_000;
/** How long the healthy client writes alone, before the request. */
const BEFORE_MS = 700;
/** A broker may continue to work after it has responded or closed the connection. */
const AFTERWARDS_MS = 300;
const CONNECTIONS_ROW = `${NEW_CONNECTIONS} new connections next to ${BUSY_CONNECTIONS} busy ones`;

interface Result {
  readonly lines: readonly string[];
  /** What went wrong, and which targets were missed. */
  readonly faults: readonly string[];
}

export const hostileRows = (isWholeFuzzer = false): string[] => [
  ...allAttacks(isWholeFuzzer).map(({ name }) => name),
  CONNECTIONS_ROW,
];

const allAttacks = (isWholeFuzzer: boolean): Attack[] => [
  ...KNOWN_ATTACKS,
  ...fuzzerAttacks(isWholeFuzzer),
  ...ORDINARY_REQUESTS,
];

/** Measures the rows with these names. Sets the exit code to 1 if one has a fault. */
export async function measureHostile(
  selected: ReadonlySet<string>,
  isWholeFuzzer = false,
): Promise<void> {
  const attacks = allAttacks(isWholeFuzzer).filter(({ name }) => selected.has(name));
  const rowCount = attacks.length + Number(selected.has(CONNECTIONS_ROW));
  const failed: string[] = [];
  const report = (name: string, { lines, faults }: Result): void => {
    printLine([name, ...lines, ...faults.map((fault) => `FAILED: ${fault}`)].join('\n  '));
    if (faults.length > 0) failed.push(`${name}: ${faults.join('; ')}`);
  };
  const healthy = new HealthyClient();
  let broker: TargetBroker | undefined;
  let previous: Attack | undefined;
  try {
    for (const attack of attacks) {
      // A process that has grown before hides the next growth. But 10,000 topics take long to
      // create.
      const isShared = attack.isOrdinary && attack.prepare === previous?.prepare;
      if (broker === undefined || !isShared) {
        await broker?.end();
        broker = await startTargetBroker();
      }
      previous = undefined;
      try {
        if (!isShared) await attack.prepare?.(broker);
        const { isUsable, ...result } = await measureAttack(attack, broker, healthy);
        report(attack.name, result);
        if (isUsable) previous = attack;
      } catch (error) {
        report(attack.name, { lines: [logTail(broker)], faults: [`no measurement: ${error}`] });
      }
    }
  } finally {
    healthy.end();
    await broker?.end();
  }
  if (selected.has(CONNECTIONS_ROW)) report(CONNECTIONS_ROW, await measureConnections());
  const summary = `${rowCount - failed.length} of ${rowCount} rows met their targets`;
  printLine([summary, ...failed].join('\n  '));
  if (failed.length > 0) process.exitCode = 1;
}

async function measureAttack(
  attack: Attack,
  broker: TargetBroker,
  healthy: HealthyClient,
): Promise<Result & { readonly isUsable: boolean }> {
  const { server } = broker;
  const { pid } = server;
  const prepared = await attack.build(broker);
  const [usual] = await healthy.during(broker, () => sleep(BEFORE_MS));
  resetPeakMemory(pid);
  const before = { memory: peakMebibytes(pid), cpu: cpuSeconds([pid]), log: server.output.length };
  const [waits, { decode, tookMs }] = await healthy.during(broker, async () => {
    const startMs = performance.now();
    const sent = { decode: await within(prepared.send()), tookMs: performance.now() - startMs };
    await sleep(AFTERWARDS_MS);
    return sent;
  });
  const outcome = decode?.();
  const happened = `${outcome?.text ?? 'no response'} after ${tookMs.toFixed(0)} ms`;
  const lines = [`request         ${formatSize(prepared.bytes)}: ${happened}`];
  const peak = peakMebibytes(pid);
  if (Number.isNaN(peak)) {
    await server.ended;
    const fault = `the broker crashed with ${describeExit(server)}`;
    return { lines: [...lines, logTail(broker)], faults: [fault], isUsable: false };
  }
  const extraMs = waits.longestMs - usual.medianMs;
  const [growth, maxGrowth] = [peak - before.memory, maxGrowthMebibytes(prepared.bytes)];
  const cpuMs = 1000 * (cpuSeconds([pid]) - before.cpu);
  lines.push(
    `healthy client  waited ${extraMs.toFixed(0)} ms longer (target ${MAX_EXTRA_DELAY_MS}; ` +
      `up to ${(usual.longestMs - usual.medianMs).toFixed(0)} without the request)`,
    `peak memory     grew by ${growth.toFixed(0)} MiB (target ${maxGrowth.toFixed(0)})`,
    `broker          ${cpuMs.toFixed(0)} ms of CPU time, at most ${waits.longestCpuMs.toFixed(0)} ` +
      `ms during one healthy write; ${formatSize(server.output.length - before.log)} of log`,
  );
  const failure = usual.failure ?? waits.failure;
  const faults = [
    outcome === undefined && `no response within ${TIMEOUT_MS / 1000} s`,
    attack.isOrdinary === true && outcome?.isServed === false && 'the request was not served',
    failure !== undefined && `the healthy client ${failure}`,
    extraMs > MAX_EXTRA_DELAY_MS && `a delay of ${extraMs.toFixed(0)} ms`,
    growth > maxGrowth && `${growth.toFixed(0)} MiB of memory`,
  ].filter((fault) => fault !== false);
  return { lines, faults, isUsable: outcome !== undefined && failure === undefined };
}

const logTail = ({ server }: TargetBroker): string =>
  `the log ends with: ${server.stderr.slice(-800).trim()}`;

async function measureConnections(): Promise<Result> {
  const broker = await startTargetBroker();
  try {
    const roundTrips = await within(countRoundTripsUntilServed(broker));
    if (roundTrips === undefined) {
      return { lines: [], faults: [`not all got a response within ${TIMEOUT_MS / 1000} s`] };
    }
    const text = `${roundTrips} round trips of an old connection`;
    return {
      lines: [`the last one got its response after ${text} (target ${MAX_ROUND_TRIPS})`],
      faults: roundTrips > MAX_ROUND_TRIPS ? [text] : [],
    };
  } catch (error) {
    return { lines: [logTail(broker)], faults: [`${error}`] };
  } finally {
    await broker.end();
  }
}

/** Resolves with undefined after `TIMEOUT_MS`. */
const within = <T>(work: Promise<T>): Promise<T | undefined> =>
  Promise.race([work, sleep(TIMEOUT_MS, undefined, { ref: false })]);

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
