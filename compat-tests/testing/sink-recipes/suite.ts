/** The sinks in examples/lost-messages/ give the right verdicts with real servers. */
import { ok } from 'node:assert';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { type RunningBroker, startBroker } from '../../../src';
import { missingPostgres } from '../../support/postgres';
import type { OwnBrokersSuite } from '../../support/suite';
import { missingDownloads } from '../embed/examples';
import { GROUP, LONG_TIMEOUT, SETTINGS } from '../sinks/fixture';
import { missingMongodb, missingRedis } from './servers';
import {
  type AtEnd,
  type Deposit,
  DRIVERS,
  type OpenStore,
  STORES,
  type Store,
  type StoreError,
} from './stores';

const KEPT = /^wallet kept its guarantee.*had failed .* only after a successful write/s;
const LOST_IN_OUTAGE = /^wallet loses messages: .* after writes to the sink had failed/;

interface Design {
  /** Continues "The service that". */
  readonly name: string;
  readonly verdict: RegExp;
  readonly hasDeadLetters?: boolean;
  /** If it rejects, KafkaJS delivers the deposit again. */
  handle(store: Store, deposit: Deposit, sendDeadLetter: () => Promise<unknown>): Promise<unknown>;
}

const DESIGNS: readonly Design[] = [
  {
    name: 'retries all errors',
    verdict: KEPT,
    handle: (store, deposit) => store.bookOnce(deposit),
  },
  {
    name: 'sends bad data to a dead-letter topic, and retries outages',
    verdict: KEPT,
    hasDeadLetters: true,
    handle: (store, deposit, sendDeadLetter) =>
      store.bookOnce(deposit).catch((error: StoreError) => {
        if (!store.isBadData(error)) throw error;
        return sendDeadLetter();
      }),
  },
  {
    name: 'swallows errors',
    verdict: LOST_IN_OUTAGE,
    handle: (store, deposit) => Promise.allSettled([store.bookOnce(deposit)]),
  },
  {
    name: 'writes its deduplication mark first',
    verdict: LOST_IN_OUTAGE,
    async handle(store, deposit) {
      if (await store.mark(deposit)) await store.book(deposit);
    },
  },
  {
    name: 'does not await its write',
    verdict: /^wallet loses messages: .* (while the sink was blocked|before its write)/,
    handle: async (store, deposit) => void Promise.allSettled([store.book(deposit)]),
  },
  {
    name: 'does not deduplicate',
    verdict: /^wallet repeats messages/,
    handle: (store, deposit) => store.book(deposit),
  },
];

async function startService(broker: RunningBroker, store: Store, design: Design, atEnd: AtEnd) {
  const kafka = new Kafka({
    brokers: broker.brokers,
    logLevel: logLevel.NOTHING,
    connectionTimeout: LONG_TIMEOUT.timeout,
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  // The default backoff is random and can exceed 12 s, after which the check ends the outage.
  const consumer = kafka.consumer({ groupId: GROUP, retry: { retries: 5, maxRetryTime: 1000 } });
  atEnd(() => producer.disconnect());
  atEnd(() => consumer.disconnect());
  await producer.connect();
  await consumer.subscribe({ topic: 'deposits', fromBeginning: true });
  await consumer.run({
    async eachMessage({ message: { value } }) {
      const sendDeadLetter = () => producer.send({ topic: 'deposits-dlt', messages: [{ value }] });
      await design.handle(store, JSON.parse(String(value)), sendDeadLetter);
    },
  });
}

/** Returns the summary of the check, or the error. */
async function checkDesign(openStore: OpenStore, design: Design): Promise<string> {
  const cleanups: (() => unknown)[] = [];
  const atEnd: AtEnd = (cleanup) => cleanups.unshift(cleanup);
  try {
    const store = await openStore(atEnd);
    const broker = await startBroker({ topics: ['deposits', 'deposits-dlt'], settings: SETTINGS });
    atEnd(() => broker.stop());
    await startService(broker, store, design, atEnd);
    const deposit = (value: object) => broker.produce('deposits', [{ value }], LONG_TIMEOUT);
    if (design.hasDeadLetters) {
      await deposit({ id: 'bad', cents: 'bad' });
      await broker.waitForMessages('deposits-dlt', 1, LONG_TIMEOUT);
    }
    // Without the option deadLetters, the check fails if the service takes fail() for bad data.
    const { summary } = await broker.checkGuarantee({
      group: GROUP,
      guarantee: 'exactly-once',
      produce: (id) => deposit({ id, cents: 1 }),
      sink: store.sink,
    });
    return summary;
  } catch (error) {
    return (error as Error).message;
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

/** The checks run together. Each starts a server, because some recipes block a whole server. */
async function checkRecipe(openStore: OpenStore): Promise<void> {
  const problems: string[] = [];
  await Promise.all(
    DESIGNS.map(async (design) => {
      const report = await checkDesign(openStore, design);
      if (design.verdict.test(report)) return;
      problems.push(`The service that ${design.name} must get ${design.verdict}, not:\n${report}`);
    }),
  );
  ok(problems.length === 0, problems.join('\n\n'));
}

export const suite: OwnBrokersSuite = {
  name: 'sink-recipes',
  broker: 'own',
  missing: async () =>
    (await missingPostgres()) ??
    (await missingRedis()) ??
    (await missingMongodb()) ??
    missingDownloads(DRIVERS),
  cases: Object.entries(STORES).map(([name, openStore]) => ({
    name: `the recipe for ${name} passes the correct services, and finds the broken ones`,
    isLong: true,
    matrix: 'sink recipes',
    run: () => checkRecipe(openStore),
  })),
};
