/**
 * A service stays connected while a test resets the broker, restores it and advances its clock. The
 * service copies each record of `in` to `atomic` in a transaction, and then to `plain` with an
 * idempotent producer. After `commit-later` and `abort-later`, its transaction stays open until the
 * next record. A commit first adds the record `+` to it.
 *
 * Each test prints how long its resets took, and how many lines the client logged because of them.
 */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { type RunningBroker, type RunningCluster, startBroker, startCluster } from '../../../src';
import type { OwnBrokersSuite } from '../../support/suite';
import { Host, type Library, missingLibrary } from '../services/host';
import { leaderSuites } from './leaders';
import { seedSuite } from './seeds';

/**
 * How the service gets its partitions: from a group with one of the protocols, or by `assign()`.
 */
type Mode = 'classic' | 'consumer' | 'share' | 'assign';

const LONG_TIMEOUT = { timeout: 60_000 };
const OPTIONS = { topics: [{ topic: 'in', partitions: 2 }, 'plain', 'atomic'] };

interface Client {
  readonly library: Library;
  readonly modes: readonly Mode[];
  /** The options of the service `copier`. */
  optionsFor(mode: Mode): object;
}

/** Java and librdkafka use the same names for their settings. */
function standardOptions(mode: Mode): object {
  if (mode === 'share') return { behavior: 'shares' };
  const settings = { 'auto.commit.interval.ms': 50 };
  if (mode === 'assign') return { settings, partitions: [0, 1], start: 'earliest' };
  return { settings: { ...settings, 'group.protocol': mode } };
}

const CLIENTS: readonly Client[] = [
  { library: 'kafkajs', modes: ['classic'], optionsFor: () => ({}) },
  {
    library: 'confluent-kafka',
    modes: ['classic', 'consumer', 'assign'],
    optionsFor: standardOptions,
  },
  {
    library: 'Java',
    modes: ['classic', 'consumer', 'assign', 'share'],
    optionsFor: standardOptions,
  },
  {
    library: '@platformatic/kafka',
    modes: ['classic', 'consumer'],
    optionsFor: (groupProtocol) => ({
      settings: { groupProtocol, retryDelay: 50, retries: 20 },
      // By default it ignores commits, and so would not rewind after a restore.
      stream: { mode: 'committed', autocommit: 100 },
    }),
  },
];

/** Returns a summary of how long the resets took. */
async function check(
  target: RunningBroker | RunningCluster,
  host: Host,
  mode: Mode,
): Promise<string> {
  const expectCopies = async (plain: string, atomic = plain) => {
    for (const [topic, values] of Object.entries({ plain, atomic })) {
      const options = { ...LONG_TIMEOUT, as: 'string' } as const;
      const copies = await target.waitForMessages(topic, values.length, options);
      deepStrictEqual(copies.map(({ value }) => value).sort(), [...values], topic);
    }
  };
  const produce = (values: string) =>
    target.produce(
      'in',
      [...values].map((value, at) => ({ value, partition: at % 2 })),
    );
  const exchange = async (values: string, earlier = '', added = '') => {
    await produce(values);
    await target.waitForIdle('g', LONG_TIMEOUT);
    await expectCopies(earlier + values, added + earlier + values);
  };
  const durations: number[] = [];
  const reset = async (options?: { quietPeriod: number }) => {
    const startMs = performance.now();
    await target.reset(options);
    durations.push(performance.now() - startMs);
  };
  if (mode !== 'assign') await target.waitForGroup('g', LONG_TIMEOUT);
  await exchange('ab');
  const startupLines = host.output.length;
  for (const values of ['c', 'defg', 'hi']) {
    await reset();
    await exchange(values);
  }
  for (const [value, added] of Object.entries({ 'commit-later': '+', 'abort-later': '' })) {
    await target.produce('in', [{ value }]);
    await target.waitForMessages('plain', 3, LONG_TIMEOUT);
    // The transaction is meant to stay open during the reset.
    await reset({ quietPeriod: 0 });
    await exchange('lm', '', added);
  }
  // Clients log these even without a reset. Java logs each abort. kafkajs and Java log
  // CONCURRENT_TRANSACTIONS if a transaction begins before the previous markers are replicated.
  const unrelated =
    /Aborting incomplete transaction|another concurrent operation|CONCURRENT_TRANSACTIONS/;
  const lines = host.output
    .slice(startupLines)
    .filter((line) => line !== '' && !unrelated.test(line));
  deepStrictEqual(lines, [], 'the client has logged these lines');

  const snapshot = await target.snapshot();
  await exchange('no', 'lm');
  await target.restore(snapshot);
  await exchange('pqrs', 'lm');
  await target.advanceTime('8d');
  await exchange('tu');
  await target.advanceTime('6d');
  await expectCopies('tu');
  const times = durations.map((ms) => ms.toFixed(1)).join(', ');
  return `resets took ${times} ms; the client logged ${lines.length} lines`;
}

function suiteOf(
  name: string,
  client: Client,
  start: typeof startBroker | typeof startCluster,
): OwnBrokersSuite {
  const { library, modes, optionsFor } = client;
  const cases = modes.map((mode) => ({
    name: `${library} (${mode}) receives each record once after reset, restore and advanceTime`,
    isLong: library === 'Java' || mode !== 'classic' || start === startCluster,
    matrix: start === startCluster ? 'clients on a cluster' : `modes of ${library}`,
    async run() {
      // The service has its own host, because the test checks everything that the process logs.
      const [target, host] = await Promise.all([start(OPTIONS), Host.start(library)]);
      const servers = target.bootstrapServers;
      host.run('copier', { servers, group: 'g', topics: ['in'], ...optionsFor(mode) });
      try {
        const summary = await check(target, host, mode);
        // Java always logs its startup. Without that, the check of its log would prove nothing.
        ok(library !== 'Java' || host.output.length > 0, 'the log of the client was not captured');
        process.stdout.write(`${name}: ${library} (${mode}): ${summary}\n`);
      } catch (error) {
        throw host.wrapError(error);
      } finally {
        await host.kill();
        await target.stop();
      }
    },
  }));
  return { name, broker: 'own', missing: () => missingLibrary(library), cases };
}

export const suites = CLIENTS.flatMap((client) => [
  suiteOf('reset', client, startBroker),
  suiteOf('reset-cluster', client, startCluster),
]).concat(leaderSuites, seedSuite);
