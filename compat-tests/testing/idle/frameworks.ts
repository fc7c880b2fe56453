/**
 * The same service in each framework: it reads `{ delaysMs: […] }` from `orders`, and writes one
 * record to `invoices` after each delay. Its clients have default settings, except for `options`.
 */
import { startBroker } from '../../../src';
import { temporaryDir } from '../../support/ottla';
import type { Host, Library, ServiceName } from '../services/host';
import * as scenarios from './scenarios';

interface Framework {
  /** What must be true. */
  readonly name: string;
  readonly library: Library;
  readonly service: ServiceName;
  readonly options?: object;
  /** The group that it joins, by default `billing`. It is null if it assigns partitions itself. */
  readonly joins?: string | null;
  readonly scenarios: readonly scenarios.Scenario[];
  readonly isLong?: true;
}

const RIGHT_AND_WRONG = [
  scenarios.rightTestsPass,
  scenarios.lateMessageFails,
  scenarios.lateDuplicateFails,
  scenarios.nothingLeaksAcrossReset,
];
const verdictsWith = (framework: string) => ({
  name: `right tests pass and wrong tests fail with ${framework}`,
  scenarios: RIGHT_AND_WRONG,
});

export const FRAMEWORKS: readonly Framework[] = [
  {
    ...verdictsWith('Kafka Streams'),
    library: 'Java',
    service: 'slow-streams',
    options: { settings: { 'commit.interval.ms': 100 } },
  },
  {
    name: 'with the default commit interval of Kafka Streams, the error names that setting',
    scenarios: [scenarios.timeoutNamesCommitInterval],
    library: 'Java',
    service: 'slow-streams',
  },
  {
    ...verdictsWith("librdkafka's assign()"),
    library: 'confluent-kafka',
    service: 'slow-librdkafka',
    options: { partitions: [0, 1], start: 'earliest', settings: { 'enable.auto.commit': false } },
    joins: null,
  },
  {
    ...verdictsWith('NestJS'),
    library: 'NestJS',
    service: 'slow-nestjs',
    joins: 'billing-server',
    isLong: true,
  },
  {
    // By default, a timer commits records whose handler still runs. No broker can see that work,
    // so a wrong test passes if the timer fires at that moment.
    name: 'right tests pass with the automatic commits of FastStream',
    scenarios: [scenarios.rightTestsPass],
    library: 'Python frameworks',
    service: 'slow-faststream',
    isLong: true,
  },
  {
    ...verdictsWith('FastStream and AckPolicy.ACK'),
    library: 'Python frameworks',
    service: 'slow-faststream',
    options: { ackPolicy: 'ACK' },
    isLong: true,
  },
  {
    ...verdictsWith('stateful Quix Streams'),
    library: 'Python frameworks',
    service: 'slow-quix',
    isLong: true,
  },
];

/** On a very busy machine, any service can stall for longer than the defaults allow. */
const LONG_WAITS = { waitTimeout: 90_000, resetQuietPeriod: 90_000 };
const TOPICS = [{ topic: 'orders', partitions: 2 }, 'invoices'];

export async function checkFramework(framework: Framework, host: Host): Promise<void> {
  const { joins = 'billing' } = framework;
  const dir = temporaryDir();
  const broker = await startBroker({ topics: TOPICS, ...LONG_WAITS });
  const service = host.run(framework.service, {
    servers: broker.bootstrapServers,
    group: 'billing',
    topics: ['orders'],
    stateDir: dir.path,
    ...framework.options,
  });
  let step = 'the start';
  try {
    await service.waitFor(/^started/);
    if (joins !== null) await broker.waitForGroup(joins);
    for (const scenario of framework.scenarios) {
      step = scenario.name;
      await broker.reset();
      await scenario(broker);
    }
    step = 'the stop';
    await service.stop();
  } catch (error) {
    throw new Error(`In ${step}: ${error}\nThe host printed:\n${host.tail}`, { cause: error });
  } finally {
    await broker.stop();
    dir.end();
  }
}
