/**
 * Random sequences of produce, reset, restore and waits against consumers of other clients. The
 * environment variable SEED chooses other sequences. test/testing/state/ has the same test for
 * kafkajs.
 */
import { startBroker, startCluster } from '../../../src';
import { runRandomResets } from '../../../test/support/random-resets';
import type { OwnBrokersSuite } from '../../support/suite';
import { type ConsumerOptions, type Library, missingLibrary } from '../services/host';
import { RDKAFKA, RDKAFKA_CLASSIC, withRecorder } from './recorder';

const STEPS = 20;

interface Variant extends Partial<ConsumerOptions> {
  readonly name: string;
  readonly isLong?: true;
}

/** The options of the service `recorder`. Without `start`, it starts at the latest offset. */
const CLIENTS: readonly { library: Library; variants: readonly Variant[] }[] = [
  {
    library: 'confluent-kafka',
    variants: [
      { name: 'eager', settings: RDKAFKA_CLASSIC },
      {
        name: 'cooperative',
        isLong: true,
        settings: { ...RDKAFKA_CLASSIC, 'partition.assignment.strategy': 'cooperative-sticky' },
      },
      {
        name: 'KIP-848, earliest',
        settings: { ...RDKAFKA, 'group.protocol': 'consumer' },
        start: 'earliest',
      },
    ],
  },
  {
    library: '@platformatic/kafka',
    variants: [
      { name: 'eager', settings: { heartbeatInterval: 100 } },
      {
        name: 'eager, committed',
        isLong: true,
        settings: { heartbeatInterval: 100 },
        start: 'earliest',
      },
      { name: 'KIP-848', isLong: true, settings: { groupProtocol: 'consumer' } },
    ],
  },
];

function check(
  start: typeof startBroker | typeof startCluster,
  library: Library,
  variant: Variant,
): Promise<void> {
  // Resets and restores must also be correct while the consumer has a backlog.
  return withRecorder(start({ resetQuietPeriod: 0 }), library, async (target, recorder) => {
    // The topic is not in the option `topics`, so only its consumer keeps it from being deleted.
    await target.createTopics([{ topic: 't', partitions: 2 }]);
    recorder.start(variant);
    const seen = () => recorder.read().split('\n');
    await runRandomResets(target, { seen }, `${process.env.SEED ?? 1} ${variant.name}`, STEPS);
  });
}

export const suites: OwnBrokersSuite[] = CLIENTS.flatMap(({ library, variants }) =>
  [startBroker, startCluster].map((start) => ({
    name: start === startCluster ? 'reset-random-cluster' : 'reset-random',
    broker: 'own',
    missing: () => missingLibrary(library),
    cases: variants.map((variant) => ({
      name: `${library} (${variant.name}) has seen every record whenever waitForIdle resolves`,
      isLong: variant.isLong === true || start === startCluster,
      matrix: 'clients',
      run: () => check(start, library, variant),
    })),
  })),
);
