/** A broker with test helpers, and its clients, on a simulated clock and network. */
import type { StartClusterOptions } from '../../../src';
import { membersOf, newLocalCluster } from '../../../src/broker/local-cluster';
import { planOf, toSettings } from '../../../src/broker/plan/node-plan';
import { Channel, channelBuffers } from '../../../src/client/channel';
import { withFastDefaults } from '../../../src/settings/differences';
import { toClientSecurity } from '../../../src/testing/embed/client-security';
import { EmbeddedCluster } from '../../../src/testing/embed/embedded-cluster';
import type { IdleOptions } from '../../../src/testing/helpers/types';
import { collectSettings } from '../../../src/testing/options/values';
import { withHelpers } from '../../../src/testing/with-helpers';
import { TestWorld } from '../../support/world';
import { scriptedConsumer } from './scripted-consumer';
import { openTransaction, sendRecord } from './scripted-producer';

export const ONCE = { timeout: 0 };
export const NOW = { during: 0, ...ONCE };
export const UNCOMMITTED = 'group billing has not committed orders-0 at offset 0';
const FIRST_PORT = 9092;
const TIME_LIMIT_MS = 120_000;
const TOPICS = ['orders:2', 'invoices', 'emails'];

export type SimulatedBroker = Awaited<ReturnType<typeof start>>;

const cleanups: (() => unknown)[] = [];
afterEach(() => Promise.all(cleanups.splice(0).map((cleanUp) => cleanUp())));

/** Resolves with `passed`, or with the error as a string. */
export const toOutcome = (call: Promise<unknown>) => call.then(() => 'passed', String);

/** Starts a broker for this test. Simulated time passes whenever the test has to wait for it. */
export async function start(options: StartClusterOptions = {}) {
  const warnings = captureWarnings();
  const cluster = createCluster(runWorld(), options);
  // The cluster is never stopped, and later test files of this worker share its memory limit.
  cleanups.push(() => cluster.memory?.close());
  await cluster.start(options.topics ?? TOPICS);
  const access = { bootstrapServers: '', security: toClientSecurity(undefined) };
  const helpers = await withHelpers(cluster, options, access);
  const { clock, network } = cluster.platform;

  const buffers = channelBuffers();
  const timeouts = { connectTimeoutMs: TIME_LIMIT_MS, requestTimeoutMs: TIME_LIMIT_MS };
  const connect = (clientId = 'shop', port = FIRST_PORT) =>
    Channel.connect(
      { clock, network, buffers },
      { host: 'localhost', port, clientId, ...timeouts },
    );
  const connectConsumer = async (groupId: string, clientId?: string) =>
    scriptedConsumer(await connect(clientId), clock, groupId);
  const checkIdle = (idleOptions?: IdleOptions) =>
    helpers.waitForIdle({ allowNoInput: true, ...ONCE, ...idleOptions });

  return {
    ...helpers,
    cluster,
    clock,
    warnings,
    connect,
    connectConsumer,
    join: async (groupId: string, ...topics: string[]) =>
      (await connectConsumer(groupId)).join(topics),
    write: (topic: string, partition = 0) =>
      helpers.produce(topic, [{ key: 'k', value: 'a', partition }]),
    writeAsClient: async (topic: string) => sendRecord(await connect(), clock, topic),
    openTransaction: async (topic: string) => openTransaction(await connect(), clock, topic),
    expectIdle: checkIdle,
    expectBusy: async (reason: string, idleOptions?: IdleOptions) =>
      expect(await toOutcome(checkIdle(idleOptions))).toContain(reason),
    assertNoEmail: (idleOptions?: IdleOptions) =>
      toOutcome(helpers.expectMessages('emails', 0, { ...NOW, ...idleOptions })),
  };
}

function captureWarnings(): string[] {
  const warnings: string[] = [];
  const spy = jest.spyOn(process.stderr, 'write').mockImplementation((line) => {
    warnings.push(String(line));
    return true;
  });
  cleanups.push(() => spy.mockRestore());
  return warnings;
}

/** Simulated time does not wait for real I/O, so tests in this world must not use any. */
function runWorld(): TestWorld {
  const world = new TestWorld();
  let isTestOver = false;
  const running = world.simulation.run(TIME_LIMIT_MS, () => isTestOver);
  cleanups.push(() => {
    isTestOver = true;
    return running;
  });
  return world;
}

function createCluster(world: TestWorld, options: StartClusterOptions): EmbeddedCluster {
  const { nodes = 1, controllers = 1 } = options;
  const platform = world.machine('broker');
  const layout = newLocalCluster(platform.random, {
    controllers,
    firstId: 1,
    ports: Array.from({ length: 2 * nodes }, (_, index) => FIRST_PORT + index),
    dataDir: () => '/data',
  });
  const settings = withFastDefaults(collectSettings(options), 'tests with one broker in memory');
  const setups = membersOf(layout).map(({ plan, format }) => ({
    plan: planOf(new Map([...toSettings(plan), ...settings])),
    localHost: () => 'localhost',
    format,
  }));
  return new EmbeddedCluster(platform, setups, { isInMemory: true });
}
