/** Runs packages/scenarios.json, as the packages for Python and Java do. */
import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Consumer, Kafka, logLevel, type Producer } from 'kafkajs';
import { connectBroker, type RemoteBroker, type RunningBroker, startBroker } from '../../../src';
import { toArguments } from '../../../src/testing/control/methods';
import { callMethod, METHOD_NAMES, type MethodName } from '../../../src/testing/declarations';
import type { GuaranteeOptions, Hold } from '../../../src/testing/delivery/types';
import { isObject } from '../../../src/testing/helpers/arguments';
import { parseWithBigInts } from '../../../src/testing/helpers/exact-json';
import { PLUMBING } from '../../../src/testing/plumbing';

interface Step {
  readonly call: MethodName | 'checkGuarantee' | 'consumer' | 'send';
  readonly with?: Record<string, unknown>;
  readonly returns?: unknown;
  readonly fails?: 'argument' | 'failed' | 'timeout';
  readonly says?: string;
}

const file = readFileSync(join(__dirname, '../../../packages/scenarios.json'), 'utf8');
const scenarios = parseWithBigInts(file) as { name: string; steps: Step[] }[];

let running: RunningBroker;
let broker: RemoteBroker;
let kafka: Kafka;
const consumers: Consumer[] = [];
let producer: Producer;
/** The writes that the consumer has not waited for. */
const writes: Promise<unknown>[] = [];
/** The last result of each method. */
const results = new Map<string, unknown>();

beforeAll(async () => {
  running = await startBroker({ control: true, registry: true, waitTimeout: 60_000 });
  broker = await connectBroker(running.controlUrl, { token: running.controlToken });
  kafka = new Kafka({ brokers: broker.brokers, logLevel: logLevel.NOTHING });
});
beforeEach(() => {
  producer = kafka.producer({ createPartitioner: () => () => 0 });
  return producer.connect();
});
afterEach(async () => {
  await Promise.all(consumers.splice(0).map((consumer) => consumer.disconnect()));
  await Promise.all(writes.splice(0));
  await producer.disconnect();
});
afterAll(() => running.stop());

test.each(scenarios)('$name', async ({ steps }) => {
  await broker.reset({ deleteTopics: true, deleteSubjects: true });
  for (const step of steps) {
    const { call, returns, fails, says = '' } = step;
    if (fails === undefined) results.set(call, await perform(step));
    // With the step on both sides, a failure shows it.
    if (returns !== undefined) {
      expect([step, converted(results.get(call), toWire)]).toMatchObject([step, returns]);
    } else if (fails !== undefined) {
      const error = await perform(step).then(
        () => undefined,
        (error: Error) => [kindOf(error), error.message],
      );
      expect([step, error]).toEqual([step, [fails, expect.stringContaining(says)]]);
    }
  }
});

test('the scenarios use every helper', () => {
  const used = scenarios.flatMap(({ steps }) => steps.map(({ call }) => call as string));
  if (used.includes('checkGuarantee')) used.push('startCheck', 'continueCheck');
  const unused = METHOD_NAMES.filter((name) => !used.includes(name));
  // The packages call these on their own, so their own tests cover them.
  expect(unused.sort()).toEqual([
    'checkRedelivered',
    'checkSetup',
    'diagnose',
    'endSetup',
    'info',
    'prepareAssertion',
    'resetForReuse',
    'startSetup',
  ]);
});

async function perform({ call, with: given = {} }: Step): Promise<unknown> {
  const fields = converted(given, fromWire) as Record<string, string>;
  const { topic = '', group = '', value = '', output } = fields;
  const hold = results.get('hold') as Hold;
  switch (call) {
    case 'consumer': {
      const consumer = kafka.consumer({
        groupId: group,
        maxWaitTimeInMs: 100,
        heartbeatInterval: 100,
      });
      consumers.push(consumer);
      await consumer.subscribe({ topic, fromBeginning: true });
      return await consumer.run({
        autoCommit: given.commits !== false,
        async eachMessage({ message: { value } }) {
          if (output) writes.push(producer.send({ topic: output, messages: [{ value }] }));
        },
      });
    }
    case 'send':
      return await producer.send({ topic, messages: [{ value }] });
    case 'checkGuarantee': {
      const { input, ...options } = given as unknown as GuaranteeOptions & { input: string };
      const produce = (n: number) => broker.produce(input, [{ value: n }]);
      return await broker.checkGuarantee({ ...options, produce });
    }
    case 'waitForHeld': {
      const { count, ...options } = given;
      return await hold.waitForRequests(Number(count), options);
    }
    case 'release':
      return await (given.drop ? hold.drop() : hold.release());
    case 'faultHits':
      return await broker[PLUMBING].faultHits((results.get('inject') as { id: number }).id);
    case 'restore':
      return await broker.restore(results.get('snapshot') as { id: string });
  }
  return await callMethod({ ...broker, ...broker[PLUMBING] }, call, toArguments(call, fields));
}

const kindOf = ({ name }: Error) =>
  ({ TypeError: 'argument', TimeoutError: 'timeout' })[name] ?? 'failed';

const fromWire = (value: unknown) =>
  isObject(value) && '$base64' in value ? Buffer.from(String(value.$base64), 'base64') : undefined;

function toWire(value: unknown) {
  if (!Buffer.isBuffer(value)) return undefined;
  return isUtf8(value) ? value.toString() : { $base64: value.toString('base64') };
}

/** Replaces each part for which `convert` returns something. */
function converted(value: unknown, convert: (part: unknown) => unknown): unknown {
  const inner = (part: unknown) => converted(part, convert);
  if (Array.isArray(value)) return value.map(inner);
  const replaced = convert(value);
  if (replaced !== undefined || !isObject(value)) return replaced ?? value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, inner(part)]));
}
