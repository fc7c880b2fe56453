/**
 * `npm run fuzz` sends hostile requests for every API and version to a simulated node, through each
 * of its entry points. It fails if one of them causes a bug, keeps a healthy client from being
 * served, or costs too much. See README.md.
 */

import { inspect, parseArgs } from 'node:util';
import { sample } from '../../compat-tests/support/sample';
import { BrokerHeartbeat } from '../../src/protocol/apis/broker-heartbeat';
import { DEFAULT_MAX_ITEMS } from '../../src/protocol/codec/budget';
import { FULL_SIZES, type HostileRequest, hostileRequests } from '../support/hostile-requests';
import { HOSTILE_SCHEMAS, type HostileSchema } from '../support/hostile-schemas';
import { SchemaTarget } from '../support/schema-target';
import { meter, startMeter } from './meter';
import { problemsOfAttack, type RegistryAttack } from './registry';
import { SCHEMAS_RECORDS } from './schemas-records';
import { type EntryPoint, entryPointsOf, Target } from './target';

const MIB = 1024 * 1024;
/** About 100 ms: a Fetch of 900,000 steps took 71 ms. A lower limit of items lowers this too. */
const STEPS_PER_TURN = 1_200_000;
/** What a turn may cost in any case, for example to start a coordinator or check a password. */
const FEWEST_STEPS = 300_000;
const MAX_LOG_BYTES = 4 * MIB;

/** The fraction of the requests, attacks and schemas that `--sample` selects. */
const SAMPLE_FRACTION = 0.1;

const REGISTRY_ATTACKS = [...SCHEMAS_RECORDS];

interface Round {
  readonly name: string;
  /** `ottla.request.max.items` */
  readonly maxItems: number;
  /** The number of topics, and of the partitions of one more. */
  readonly size: number;
  readonly requests: readonly HostileRequest[];
  readonly ways: (request: HostileRequest, index: number) => readonly EntryPoint[];
}

interface Cost {
  /** Of the longest turn. */
  readonly steps: number;
  readonly allocatedBytes: number;
  readonly logBytes: number;
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function rounds(isFull: boolean): readonly Round[] {
  const full = hostileRequests(FULL_SIZES);
  const defaults = { name: 'default limits', maxItems: DEFAULT_MAX_ITEMS, size: 200 };
  if (isFull) return [{ ...defaults, requests: full, ways: entryPointsOf }];
  const small = hostileRequests({ counts: [190, 990], bytes: 100_000 });
  const newest = new Map(small.map(({ api, version }) => [api, version]));
  return [
    {
      name: 'small limits',
      maxItems: 1000,
      size: 10,
      requests: small.filter(
        ({ api, version, isVariant }) => !isVariant || newest.get(api) === version,
      ),
      // Each request uses the main entry point, and one of the others in turn.
      ways: (request, index) => {
        const [main = 'broker', ...others] = entryPointsOf(request);
        return request.isVariant ? [main] : [main, others[index % others.length] ?? main];
      },
    },
    {
      ...defaults,
      requests: full.filter(
        ({ name, api, version }) =>
          AT_FULL_SIZE.test(name) ||
          (newest.get(api) === version && / 9900 (equal|different) \S+$/.test(name)),
      ),
      ways: ({ listeners }) => listeners.slice(0, 1),
    },
  ];
}

/** The requests that once blocked the broker for seconds, and one for each way to spread work. */
const AT_FULL_SIZE = new RegExp(
  [
    '^(Fetch|ListOffsets|Produce|OffsetCommit) 9: .* of 32000 bytes with',
    '^DescribeGroups 5: (999000 equal|49000 different|\\d+ \\S+ with colliding)[^=]*$',
    '^(Fetch|Produce|ListOffsets|OffsetCommit) 9: 49000 (equal|different) \\S+$',
    '^DescribeConfigs 4: 49000 different /resources with .*=32',
    '^(JoinGroup|Produce) 9: 99000000 bytes',
    '^CreateTopics 7: (largest tagged field|bytes after the end)',
  ].join('|'),
);

async function send(target: Target, way: EntryPoint, frame: Buffer): Promise<Cost> {
  const { simulation } = target.world;
  const { lines } = target.machine;
  const { attacker, bytes } = await target.prepare(way, frame);
  const before = { lines: lines.length, allocatedBytes: meter.allocatedBytes };
  let steps = 0;
  meter.steps = 0;
  simulation.afterEvent = () => {
    steps = Math.max(steps, meter.steps);
    meter.steps = 0;
  };
  attacker.link.write(bytes);
  await target.runUntil(() => attacker.hasResponse || attacker.isClosed);
  attacker.link.destroy();
  simulation.afterEvent = () => undefined;
  return {
    steps: Math.round(steps),
    allocatedBytes: meter.allocatedBytes - before.allocatedBytes,
    logBytes: JSON.stringify(lines.slice(before.lines), (_, value) =>
      typeof value === 'bigint' ? String(value) : value,
    ).length,
  };
}

async function problemsOf(
  target: Target,
  { api }: HostileRequest,
  cost: Cost,
  frame: Buffer,
  { maxItems }: Round,
) {
  const maxSteps = Math.max(FEWEST_STEPS, (STEPS_PER_TURN * maxItems) / DEFAULT_MAX_ITEMS);
  const problems: string[] = [];
  if (cost.steps > maxSteps) problems.push(`a turn took ${cost.steps} steps`);
  if (cost.allocatedBytes > Math.max(10 * frame.length, 64 * MIB)) {
    problems.push(`${frame.length} bytes needed buffers of ${cost.allocatedBytes} bytes`);
  }
  if (cost.logBytes > MAX_LOG_BYTES) problems.push(`it logged ${cost.logBytes} bytes`);
  const isServed = await target.servesHealthyClient();
  if (!isServed && !(api === BrokerHeartbeat && target.isFenced)) {
    problems.push('a healthy client was not served');
  }
  return [...problems, ...target.bugs.map((bug) => inspect(bug).slice(0, 1000))];
}

async function run(round: Round, isSent: (request: HostileRequest) => boolean, top: number) {
  /** All requests of an API count as one test. */
  const hasPassed = new Map<string, boolean>();
  const costs: { name: string; steps: number }[] = [];
  const settings = { 'ottla.request.max.items': String(round.maxItems) };
  let target: Target | undefined;
  for (const [index, request] of round.requests.entries()) {
    if (!isSent(request)) continue;
    let frame: Buffer | undefined;
    for (const way of round.ways(request, index)) {
      if (target === undefined) frame = undefined;
      target ??= await Target.start(round.size, settings);
      frame ??= request.frame(target.known);
      const name = `${request.name} (${way})`;
      const cost = await send(target, way, frame);
      const problems = await problemsOf(target, request, cost, frame, round);
      for (const problem of problems) print(`FAILED ${name}: ${problem}`);
      const api = request.api.name;
      hasPassed.set(api, problems.length === 0 && hasPassed.get(api) !== false);
      costs.push({ name, steps: cost.steps });
      // The next request must not pay for this one, or miss what this one has deleted.
      if (problems.length > 0 || target.needsRestart) target = undefined;
    }
  }
  print(`${round.name}: ${costs.length} requests. Steps in the longest turn of the costliest:`);
  costs.sort((one, other) => other.steps - one.steps);
  for (const { name, steps } of costs.slice(0, top)) print(`  ${steps} ${name}`);
  const passed = [...hasPassed.values()].filter(Boolean).length;
  return { passed, failed: hasPassed.size - passed };
}

async function attackRegistry(attacks: readonly RegistryAttack[]) {
  let failed = 0;
  for (const attack of attacks) {
    const problems = await problemsOfAttack(attack);
    for (const problem of problems) print(`FAILED ${attack.name}: ${problem}`);
    if (problems.length > 0) failed += 1;
  }
  print(`schema registry: ${attacks.length} attacks.`);
  return { passed: attacks.length - failed, failed };
}

/** All schemas go to one broker, so that it must also survive what the earlier ones have left. */
async function sendSchemas(schemas: readonly HostileSchema[]) {
  let failed = 0;
  let target: SchemaTarget | undefined;
  for (const schema of schemas) {
    target ??= await SchemaTarget.start();
    const problems = await target.problemsOf(schema).catch((error: unknown) => [inspect(error)]);
    for (const problem of problems) print(`FAILED ${schema.name}: ${problem}`);
    if (problems.length === 0) continue;
    failed += 1;
    await target.end();
    target = undefined;
  }
  await target?.end();
  print(`hostile schemas: ${schemas.length} schemas, at most ${target?.peakMib ?? 0} MiB.`);
  return { passed: schemas.length - failed, failed };
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      full: { type: 'boolean' },
      only: { type: 'string' },
      top: { type: 'string' },
      sample: { type: 'string' },
    },
  });
  const only = new RegExp(values.only ?? '');
  const sampleOf = <Item>(name: string, items: readonly Item[]) =>
    sample(name, items, items.length * SAMPLE_FRACTION, values.sample);
  // These come first, because the meter would only slow them down.
  const isChosen = ({ name }: { name: string }) => only.test(name);
  const results = [
    await attackRegistry(sampleOf('schema registry', REGISTRY_ATTACKS).filter(isChosen)),
    await sendSchemas(sampleOf('hostile schemas', HOSTILE_SCHEMAS).filter(isChosen)),
  ];
  startMeter();
  for (const round of rounds(values.full === true)) {
    const sampled = new Set(sampleOf(round.name, round.requests));
    const isSent = (request: HostileRequest) => sampled.has(request) && isChosen(request);
    results.push(await run(round, isSent, Number(values.top ?? 5)));
  }
  const total = { passed: 0, failed: 0 };
  for (const { passed, failed } of results) {
    total.passed += passed;
    total.failed += failed;
  }
  const { user, system } = process.cpuUsage();
  print(`${((user + system) / 1e6).toFixed(0)} CPU seconds`);
  print(`${total.passed} passed, ${total.failed} failed, 0 skipped`);
  if (total.failed > 0 || total.passed === 0) process.exitCode = 1;
}

void main();
