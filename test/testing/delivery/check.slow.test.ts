/**
 * The checks mostly wait, so they run at the same time. compat-tests/testing/guarantees has other
 * clients.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { type GuaranteeCheck, startBroker, startCluster } from '../../../src';
import { PRODUCER_QUIET_PERIOD_MS } from '../../../src/testing/delivery/check/durations';
import { LONG_TIMEOUT } from '../state/support';
import { atomic, awaitsSend, type Handler, startService, TOPICS } from './services';

jest.setTimeout(400_000);

interface Case extends Partial<GuaranteeCheck> {
  readonly autoCommit?: boolean;
  readonly service?: Parameters<typeof startService>[2];
  readonly nodes?: 3;
  /** Of each topic. The inputs take turns. */
  readonly partitions?: number;
  /** The messages of one input. */
  readonly size?: number;
}

/** The summary of the check, or the message of its error. */
async function verdictOn(handler: Handler, given: Case) {
  const { autoCommit = true, nodes, size = 1, partitions = 1, service, ...options } = given;
  const settings = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 };
  const topics = TOPICS.topics.map((topic) => ({ topic, partitions }));
  const broker = await (nodes ? startCluster : startBroker)({ topics, settings });
  const { stop } = await startService(broker, handler, {
    ...service,
    autoCommit,
    stopsAtEnd: false,
  });
  try {
    const { summary } = await broker.checkGuarantee({
      group: 'billing',
      outputs: ['invoices'],
      guarantee: 'at-least-once',
      produce: (n) =>
        broker.produce(
          'orders',
          Array.from({ length: size }, (_, at) => ({
            value: `${n}.${at}`,
            partition: n % partitions,
          })),
          LONG_TIMEOUT,
        ),
      failFor: 1000,
      ...options,
    });
    return summary;
  } catch (error) {
    return (error as Error).message;
  } finally {
    await stop();
    await broker.stop();
  }
}

const ignore = () => undefined;
/** Retries until the write succeeds, or the test has stopped the service. */
const reliably = (send: () => Promise<unknown>): Promise<unknown> =>
  send().catch((error) =>
    /disconnect/.test(error.message) ? Promise.reject(error) : reliably(send),
  );
const MANUAL_COMMITS = { autoCommit: false };
const EXACTLY_ONCE = { autoCommit: false, guarantee: 'exactly-once' } as const;
const toDeadLetters: Handler = ({ send }) => send().catch(() => send('dead'));
const offsetsAfterwards: Handler = async ({ transaction, commit }) => {
  await transaction((steps) => steps.commit());
  await commit();
};
/** KafkaJS has other defaults under Jest. */
const DOUBLING = { multiplier: 2, maxRetryTime: 30_000 };
const seen = new Set<string>();
let lastCommit: Promise<void> | undefined;
const KEPT = /^billing kept its guarantee(?![^$]*Warning)/;
const INCONCLUSIVE = 'The check of billing is inconclusive: ';

const CASES: [string, Handler, Case, RegExp | string][] = [
  ['passes a service that awaits its send', awaitsSend, {}, KEPT],
  ['passes it on three brokers', awaitsSend, { nodes: 3 }, KEPT],
  ['passes a transaction with the offsets', atomic, EXACTLY_ONCE, KEPT],
  ['passes offsets after a transaction as at least once', offsetsAfterwards, MANUAL_COMMITS, KEPT],
  [
    "passes a service with two outputs and KafkaJS's default retries under Jest",
    ({ send }) => send().then(() => send('audit')),
    { outputs: ['invoices', 'audit'], service: { retry: { maxRetryTime: 300 } } },
    KEPT,
  ],
  [
    'says that failFor has shortened the outage',
    awaitsSend,
    {},
    'Not tested: an outage of more than 1 s',
  ],
  [
    'finds a service that gives up after ten attempts',
    async ({ send }) => {
      for (let attempt = 0; attempt < 10; attempt++) if (await send().catch(ignore)) return;
    },
    { failFor: 30_000, service: { retry: { initialRetryTime: 5, retries: 2 } } },
    /^billing loses messages: .* had failed[^$]*\(30 times\)/,
  ],
  [
    'finds a parallel handler that commits out of order',
    ({ send, commit }) => void reliably(send).then(commit).catch(ignore),
    MANUAL_COMMITS,
    /^billing loses messages[^$]*in parallel/,
  ],
  [
    'passes a parallel handler that commits in order',
    ({ send, commit }) => {
      lastCommit = Promise.all([lastCommit, reliably(send)]).then(commit);
    },
    MANUAL_COMMITS,
    /^billing kept its guarantee(?![^$]*order of commits)/,
  ],
  [
    'says that it cannot see the order of commits if the inputs are in different partitions',
    awaitsSend,
    { partitions: 12 },
    'Not tested: the order of commits, because produce wrote to different partitions',
  ],
  [
    'warns of a service that merges its inputs',
    ({ send }, { message }) => ['1', '2'].includes(message.offset) || send(),
    {},
    /^billing kept[^$]*Warning: Several inputs at once had fewer effects/,
  ],
  ['passes a dead letter', toDeadLetters, { deadLetters: ['dead'] }, KEPT],
  ['warns of acks=1', ({ send }) => send('invoices', 1), {}, '- Warning: It writes with acks=1'],
  [
    'warns of a transactional service that reads uncommitted records',
    atomic,
    { ...EXACTLY_ONCE, service: { readUncommitted: true } },
    '- Warning: It reads with isolation.level=read_uncommitted',
  ],
  [
    'finds acks=0',
    ({ send }) => send('invoices', 0),
    {},
    /loses messages[^$]*Suggested fix: pass acks: -1/,
  ],
  [
    'finds a swallowed error after long pauses between the attempts',
    ({ send }) => send().catch(ignore),
    { service: { retry: { ...DOUBLING, initialRetryTime: 7000, retries: 2 } } },
    'although its write to invoices had failed',
  ],
  [
    'finds a send that is not awaited',
    ({ send }) => void send().catch(ignore),
    {},
    /^billing loses messages: it committed offset \d of orders-0 .*\n[^$]*fix: await each/,
  ],
  [
    'finds a second send that is not awaited',
    ({ send }) => send().then(() => void send().catch(ignore)),
    {},
    'billing loses messages',
  ],
  [
    'finds a send to a second topic that is not awaited',
    ({ send }) => send().then(() => void send('audit').catch(ignore)),
    { outputs: ['invoices', 'audit'] },
    /^billing loses messages: .* its write to audit/,
  ],
  [
    'finds a swallowed error',
    ({ send }) => send().catch(ignore),
    {},
    /^billing loses messages: .* although its write to invoices had failed[^$]*outbox.*option sink/,
  ],
  [
    'finds a swallowed error of a second send',
    async ({ send }) => {
      await reliably(send);
      await send().catch(ignore);
    },
    {},
    'although its write to invoices had failed',
  ],
  [
    'finds a swallowed error of a send between two others',
    async ({ send }) => {
      await reliably(send);
      await send().catch(ignore);
      await reliably(send);
    },
    {},
    'although its write to invoices had failed',
  ],
  [
    'finds a swallowed error of a dead letter',
    ({ send }) => send().catch(() => send('dead').catch(ignore)),
    { deadLetters: ['dead'] },
    'although its write to invoices had failed',
  ],
  [
    'finds a swallowed error of the dead letter for a second output',
    async ({ send }) => {
      await reliably(send);
      await send('audit').catch(() => send('dead').catch(ignore));
    },
    { outputs: ['invoices', 'audit'], deadLetters: ['dead'] },
    'although its write to audit had failed',
  ],
  [
    'passes a service that sends each message to itself, and then pauses at a failed write',
    async ({ send, commit, consumer }, { topic }) => {
      const work = topic === 'orders' ? send('audit') : send().then(() => send());
      await work.then(commit, () => consumer.pause([{ topic }]));
    },
    { ...MANUAL_COMMITS, service: { topics: ['orders', 'audit'] } },
    KEPT,
  ],
  [
    'does not pass a service that commits a failed message and then stops, before the next one',
    async ({ send, commit, consumer }) => {
      await send().catch(() => consumer.pause([{ topic: 'orders' }]));
      await commit();
    },
    { ...MANUAL_COMMITS, size: 2 },
    /^The check .* it committed offset 9 of orders-0 with fewer effects in invoices than usual/,
  ],
  [
    'does not mistake a message that every input causes for a dead letter',
    ({ send }) =>
      send()
        .catch(ignore)
        .then(() => send('dead')),
    { deadLetters: ['dead'] },
    'although its write to invoices had failed',
  ],
  [
    'passes a service that sends each message to itself first',
    ({ send }, { topic }) => send(topic === 'orders' ? 'audit' : 'invoices'),
    { service: { topics: ['orders', 'audit'] } },
    KEPT,
  ],
  [
    'does not accept one dead letter for two lost messages',
    async ({ send }, { message }) => {
      if (message.offset === '8') await send().catch(() => send('dead'));
      else if (message.offset !== '9') await send();
    },
    { deadLetters: ['dead'], size: 2 },
    /^The check .* with fewer effects in invoices than usual/,
  ],
  [
    'finds a service that skips a commit after an error, but commits the next record',
    ({ send, commit }) => send().then(commit, ignore),
    MANUAL_COMMITS,
    /^billing loses messages: .* although/,
  ],
  [
    'finds a dead letter that is not awaited',
    ({ send }) => send().catch(() => void send('dead').catch(ignore)),
    { deadLetters: ['dead'] },
    'billing loses messages',
  ],
  [
    'finds a commit before the processing',
    ({ send, commit }) => commit().then(() => send()),
    MANUAL_COMMITS,
    'billing loses messages: it committed offset 2 of orders-0 before its write to invoices',
  ],
  [
    'finds offsets that are committed before their transaction',
    ({ transaction, commit }) => transaction((steps) => commit().then(steps.commit)),
    MANUAL_COMMITS,
    'while its write to invoices was in an open transaction',
  ],
  [
    'finds an early commit although a transaction stays open for longer than the quiet period',
    async ({ transaction, commit, send }) => {
      await commit();
      await transaction(async (steps) => {
        await send();
        await delay(2 * PRODUCER_QUIET_PERIOD_MS);
        await steps.commit();
      });
    },
    MANUAL_COMMITS,
    /^billing loses messages: it committed offset 2 of orders-0 before its write/,
  ],
  [
    'finds a transaction without the offsets',
    offsetsAfterwards,
    EXACTLY_ONCE,
    /^billing repeats messages: .* repeated 1 effect in invoices[^$]*sendOffsets/,
  ],
  [
    'finds a transaction that is committed although its offsets were rejected',
    ({ transaction, commit }) => {
      const attempt = () =>
        transaction(async (steps) => {
          const isRefused = await steps.sendOffsets().then(
            () => false,
            () => true,
          );
          await steps.commit();
          if (isRefused) await commit();
        });
      return attempt().catch(attempt).catch(attempt);
    },
    EXACTLY_ONCE,
    'billing repeats messages',
  ],
  [
    'finds a service that skips the failed message after its restart',
    async ({ send }, { message }) => {
      if (seen.has(message.offset)) return;
      seen.add(message.offset);
      await send();
    },
    { service: { retry: { initialRetryTime: 100, retries: 5 } } },
    'although its write to invoices had failed',
  ],
  [
    'is inconclusive if a dead letter topic is not in deadLetters',
    toDeadLetters,
    {},
    /^The check .* may have kept the message in dead/,
  ],
  [
    'is inconclusive if the number of outputs changes',
    ({ send }, { message }) => (message.offset === '1' ? send().then(() => send()) : send()),
    {},
    `${INCONCLUSIVE}input 1 had 1 effect in invoices, but the next 3 inputs had 4`,
  ],
  [
    'is inconclusive if the service does not end a transaction with an output',
    ({ transaction, send }) => transaction(async () => void (await send())),
    {},
    /^The check .* it did not end their transaction/,
  ],
  [
    'is inconclusive without input',
    awaitsSend,
    { produce: ignore, timeout: 5000 },
    `${INCONCLUSIVE}produce(1) wrote nothing`,
  ],
  [
    'is inconclusive without output',
    ignore,
    { timeout: 15_000 },
    `${INCONCLUSIVE}it committed input 1 without an effect in invoices`,
  ],
  [
    'is inconclusive without a commit',
    awaitsSend,
    { ...MANUAL_COMMITS, timeout: 5000 },
    /^The check .* it did not commit input 1: (?!.*A commit must)/,
  ],
  [
    'gives a hint to a service that commits the offset of its last record',
    ({ send, consumer }, { topic, partition, message: { offset } }) =>
      send().then(() => consumer.commitOffsets([{ topic, partition, offset }])),
    { ...MANUAL_COMMITS, timeout: 15_000 },
    'A commit must contain the offset after the last processed record',
  ],
  ['is inconclusive for an unknown group', awaitsSend, { group: 'x', timeout: 0 }, 'not exist'],
  ['rejects the input as an output', awaitsSend, { outputs: ['orders'] }, 'is not an output'],
  [
    'rejects an output for dead letters',
    awaitsSend,
    { deadLetters: ['invoices'] },
    'outputs and deadLetters',
  ],
  ['requires outputs or a sink', awaitsSend, { outputs: [] }, 'the option sink, or both'],
  [
    'rethrows an error of produce',
    awaitsSend,
    { produce: () => Promise.reject(new Error('no input')) },
    /^no input$/,
  ],
];

describe('checkGuarantee', () => {
  const verdicts = new Map<string, Promise<string>>();
  const verdictOf = (name: string) => {
    if (verdicts.size === 0) {
      for (const [one, handler, options] of CASES) verdicts.set(one, verdictOn(handler, options));
    }
    return verdicts.get(name);
  };

  test.each(CASES)('%s', async (name, _handler, _options, expected) => {
    expect(await verdictOf(name)).toMatch(expected);
  });
});
