/** Combines services, scenarios, group protocols and brokers. */
import * as scenarios from './scenarios';
import { CLIENTS, type Client, SERVICES } from './services';

type Protocol = 'classic' | 'consumer' | 'streams' | 'share';

export interface SetUp {
  /** Starts with the name of the test. */
  readonly name: string;
  readonly protocol: Protocol;
  readonly nodes: 1 | 3;
  /** How often the client commits and sends heartbeats. All its other settings are defaults. */
  readonly intervals: 'default' | 'short';
}

interface Subject {
  /** What must be true. */
  readonly name: string;
  readonly client: Client;
  readonly variant: string;
  /** By default, all that the client has, except share groups. */
  readonly protocols?: readonly Protocol[];
  run(broker: scenarios.Target): Promise<scenarios.Result>;
}

export interface Test extends Subject {
  readonly setUps: readonly SetUp[];
}

const PROTOCOLS: Record<Client, readonly Protocol[]> = {
  kafkajs: ['classic'],
  librdkafka: ['classic', 'consumer'],
  Java: ['classic', 'consumer'],
  Spring: ['classic', 'consumer'],
  Streams: ['classic', 'streams'],
};
const VERDICTS = { holds: 'keeps', loses: 'loses messages under', repeats: 'repeats under' };

const checks = SERVICES.flatMap((service) =>
  service.clients.map(
    (client): Subject => ({
      name: `check: ${client} ${service.variant} ${VERDICTS[service.verdict]} ${service.claims}`,
      client,
      variant: service.variant,
      ...(service.protocols && { protocols: service.protocols }),
      run: (broker) => scenarios.check(broker, service),
    }),
  ),
);

function subject(
  helper: string,
  [client, variant]: readonly [Client, string],
  what: string,
  scenario: (broker: scenarios.Target, hasTransactions: boolean) => Promise<void>,
): Subject {
  return {
    name: `${helper}: ${client} ${variant} ${what}`,
    client,
    variant,
    async run(broker) {
      await scenario(broker, variant === 'transaction');
      return { outcome: 'passed', text: '' };
    },
  };
}

const { deliverAllTwice, redeliverAfterwards, redeliverInAdvance } = scenarios;
const AUTOMATIC = [
  ['librdkafka', 'stores-in-callback'],
  ['Java', 'automatic-commits'],
] as const;
const plain = CLIENTS.map((client) => [client, 'awaits'] as const);
const transactional = CLIENTS.map((client) => [client, 'transaction'] as const);

const helpers = [
  ...[...plain, ...AUTOMATIC].flatMap((service) => [
    subject('startRedelivery', service, 'writes twice', deliverAllTwice),
    subject('redeliver', service, 'writes twice', redeliverAfterwards),
  ]),
  ...transactional.flatMap((service) => [
    subject('startRedelivery', service, 'writes once', deliverAllTwice),
    subject('redeliver', service, 'writes once', redeliverInAdvance),
  ]),
  ...[
    subject('startRedelivery', ['Java', 'awaits'], 'writes twice', deliverAllTwice),
    subject('redeliver', ['Java', 'awaits'], 'writes twice', redeliverInAdvance),
  ].map((one): Subject => ({ ...one, protocols: ['share'] })),
  ...plain.flatMap((service) => [
    subject('hold', service, 'writes after the release', scenarios.holdWrites),
    subject('rebalance', service, 'goes on at its commit', scenarios.rebalance),
    {
      ...subject('rebalance', service, 'loses a held commit', scenarios.rebalanceBeforeCommit),
      // With KIP-1071, Streams 4.4 can crash if a commit and a heartbeat fail at the same time.
      ...(service[0] === 'Streams' && { protocols: ['classic'] as const }),
    },
  ]),
];

const BROKERS: Readonly<Record<string, Pick<SetUp, 'nodes' | 'intervals'>>> = {
  'one node, short intervals': { nodes: 1, intervals: 'short' },
  'one node, default intervals': { nodes: 1, intervals: 'default' },
  'three nodes, short intervals': { nodes: 3, intervals: 'short' },
};

export const TESTS: readonly Test[] = [...checks, ...helpers].map((one) => ({
  ...one,
  setUps: Object.entries(BROKERS).flatMap(([name, broker]) =>
    (one.protocols ?? PROTOCOLS[one.client]).map((protocol) => ({
      ...broker,
      protocol,
      name: `${one.name} (${protocol}, ${name})`,
    })),
  ),
}));
