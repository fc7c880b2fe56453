/** Combines services, scenarios, group protocols and brokers. */
import * as scenarios from './scenarios';
import { CLIENTS, type Client, SERVICES } from './services';

type Protocol = 'classic' | 'consumer' | 'streams' | 'share';

export interface Setup {
  /** Starts with the name of the test. */
  readonly name: string;
  readonly protocol: Protocol;
  readonly nodes: 1 | 3;
  /** How often the client commits and sends heartbeats. All its other settings are defaults. */
  readonly intervals: 'default' | 'short';
  readonly isLong: boolean;
  readonly matrix: string;
}

interface TestDefinition {
  /** What must be true. */
  readonly name: string;
  /** The helper, or the verdict of a check. A sample has each kind once for each client. */
  readonly kind: string;
  readonly client: Client;
  readonly variant: string;
  /** By default, all that the client supports, except share groups. */
  readonly protocols?: readonly Protocol[];
  /** A short run includes the test, but only with its simplest setup. */
  readonly isInShortRun?: boolean;
  run(broker: scenarios.Target): Promise<scenarios.Result>;
}

export interface Test extends TestDefinition {
  readonly setups: readonly Setup[];
}

const PROTOCOLS: Record<Client, readonly Protocol[]> = {
  kafkajs: ['classic'],
  librdkafka: ['classic', 'consumer'],
  Java: ['classic', 'consumer'],
  Spring: ['classic', 'consumer'],
  Streams: ['classic', 'streams'],
  'kafka-go': ['classic'],
};
const VERDICTS = { holds: 'keeps', loses: 'loses messages under', repeats: 'repeats under' };

const checks = SERVICES.flatMap((service) =>
  service.clients.map(
    (client): TestDefinition => ({
      name: `check: ${client} ${service.variant} ${VERDICTS[service.verdict]} ${service.claims}`,
      kind: service.verdict,
      client,
      variant: service.variant,
      ...(service.protocols && { protocols: service.protocols }),
      isInShortRun: service.isInShortRun === true,
      run: (broker) => scenarios.check(broker, service),
    }),
  ),
);

function helperTest(
  helper: string,
  [client, variant]: readonly [Client, string],
  what: string,
  scenario: (broker: scenarios.Target, hasTransactions: boolean) => Promise<void>,
): TestDefinition {
  return {
    name: `${helper}: ${client} ${variant} ${what}`,
    kind: helper,
    client,
    variant,
    isInShortRun: helper === 'redeliver' && variant === 'awaits',
    async run(broker) {
      await scenario(broker, variant === 'transaction');
      return { outcome: 'passed', message: '' };
    },
  };
}

const { redeliverAfterwards, redeliverInAdvance } = scenarios;
const AUTOMATIC = [
  ['librdkafka', 'stores-in-callback'],
  ['Java', 'automatic-commits'],
] as const;
/** kafka-go closes all its connections when its session ends, and rejoins 5 s later. */
const KAFKA_GO = [
  ['kafka-go', 'fetch-message'],
  ['kafka-go', 'fetch-message-commit-interval'],
] as const;
/** No commit shows when these have finished, so they can be idle before their last write. */
const COMMIT_FIRST = [
  ['kafka-go', 'read-message'],
  ['kafka-go', 'read-message-commit-interval'],
] as const;
const plain = CLIENTS.map((client) => [client, 'awaits'] as const);
const transactional = CLIENTS.map((client) => [client, 'transaction'] as const);

const helpers = [
  ...[...plain, ...AUTOMATIC, ...KAFKA_GO].flatMap((service) => [
    helperTest('redeliver in advance', service, 'writes twice', redeliverInAdvance),
    helperTest('redeliver', service, 'writes twice', redeliverAfterwards),
  ]),
  ...COMMIT_FIRST.map((service) =>
    helperTest('redeliver', service, 'writes twice', scenarios.redeliverIfCommitsFirst),
  ),
  ...transactional.map((service) =>
    helperTest('redeliver in advance', service, 'writes once', redeliverInAdvance),
  ),
  {
    ...helperTest('redeliver in advance', ['Java', 'awaits'], 'writes twice', redeliverInAdvance),
    protocols: ['share'] as const,
  },
  ...plain.flatMap((service) => [
    helperTest('hold', service, 'writes after the release', scenarios.holdWrites),
    helperTest('rebalance', service, 'resumes at its committed offset', scenarios.rebalance),
    {
      ...helperTest('rebalance', service, 'loses a held commit', scenarios.rebalanceBeforeCommit),
      // With KIP-1071, Streams 4.4 can crash if a commit and a heartbeat fail at the same time.
      ...(service[0] === 'Streams' && { protocols: ['classic'] as const }),
    },
  ]),
];

const SIMPLEST_BROKER = 'one node, short intervals';
const BROKERS: Readonly<Record<string, Pick<Setup, 'nodes' | 'intervals'>>> = {
  [SIMPLEST_BROKER]: { nodes: 1, intervals: 'short' },
  'one node, default intervals': { nodes: 1, intervals: 'default' },
  'three nodes, short intervals': { nodes: 3, intervals: 'short' },
};

export const TESTS: readonly Test[] = [...checks, ...helpers].map((one) => ({
  ...one,
  setups: Object.entries(BROKERS).flatMap(([name, broker]) =>
    (one.protocols ?? PROTOCOLS[one.client]).map((protocol) => ({
      ...broker,
      protocol,
      isLong: !(one.isInShortRun && protocol === 'classic' && name === SIMPLEST_BROKER),
      matrix: `${one.kind} with ${one.client}`,
      name: `${one.name} (${protocol}, ${name})`,
    })),
  ),
}));
