/** `ottla exec` with the sources of settings of `ottla start`, and the variables of its command. */
import { existsSync, readFileSync } from 'node:fs';
import { Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { freePort, reserve } from '../../compat-tests/support/free-port';
import { Server } from '../../compat-tests/support/process';
import { connectBroker } from '../../src';
import { sampleVariants } from '../support/variants';
import { COMMAND, ENV, isOpen, Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());
jest.setTimeout(120_000);

type Variables = Readonly<Record<string, string>>;

/** Calls `use` with the variables of a command that runs until `use` is done. */
async function during(
  options: readonly string[],
  use: (variables: Variables) => Promise<void>,
  shell: Variables = {},
): Promise<void> {
  const script = `process.on('SIGTERM', () => process.exit());
    setInterval(() => {}, 1000);
    console.log(JSON.stringify(process.env));`;
  const args = [COMMAND, 'exec', ...options, '--', process.execPath, '-e', script];
  const server = new Server(process.execPath, args, { ...ENV, ...shell }, place.dir);
  try {
    const [json] = await server.until(/^\{.*\}\n/);
    await use(JSON.parse(json));
  } finally {
    await server.stop('SIGTERM');
  }
}

/** The partitions of new topics and the delay of the first rebalance, as a client sees them. */
async function settingsOf({ KAFKA_BROKERS = '' }: Variables, security: Partial<KafkaConfig> = {}) {
  const brokers = KAFKA_BROKERS.split(',');
  const admin = new Kafka({ ...security, brokers, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  const configNames = ['num.partitions', 'group.initial.rebalance.delay.ms'];
  const resources = [{ type: 4, name: '1', configNames }];
  const described = await admin.describeConfigs({ resources, includeSynonyms: false });
  await admin.disconnect();
  const entries = described.resources[0]?.configEntries ?? [];
  return configNames.map((name) => entries.find((one) => one.configName === name)?.configValue);
}

const compose = (port: number, protocol = 'PLAINTEXT'): string => `services:
  kafka:
    image: apache/kafka
    ports: ['${port}:${port}']
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: INSIDE://:0,OUTSIDE://:${port},CONTROLLER://:0
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:0,OUTSIDE://localhost:${port}
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:${protocol},CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_NUM_PARTITIONS: 4
      KAFKA_CREATE_TOPICS: orders:2
`;

describe.each(sampleVariants(['1', '3'], 1))('with --nodes %s', (nodes) => {
  test.each<[string, string[], string[]]>([
    ['a properties file', ['few.properties'], ['5', '0']],
    ['--strict', ['--file', 'few.properties', '--strict'], ['5', '3000']],
    ['--env', ['--env'], ['6', '3000']],
  ])('the broker has the settings of %s', async (_source, options, expected) => {
    place.write('few.properties', 'num.partitions=5');
    await during(
      [...options, '--nodes', nodes],
      async (variables) => expect(await settingsOf(variables)).toEqual(expected),
      { KAFKA_NUM_PARTITIONS: '6' },
    );
  });

  test("the broker has the settings and topics of a compose file, and Kafka's defaults", async () => {
    const port = await freePort();
    place.write('compose.yml', compose(port));
    await during(['compose.yml', '--nodes', nodes], async (variables) => {
      if (nodes === '1') expect(variables.KAFKA_BROKERS).toBe(`localhost:${port}`);
      expect(await settingsOf(variables)).toEqual(['4', '3000']);
      const broker = await connectBroker(variables.OTTLA_URL, { token: variables.OTTLA_TOKEN });
      expect(broker.bootstrapServers).toBe(variables.KAFKA_BROKERS);
      expect(await broker.messages('orders')).toEqual([]);
      expect(await broker.requests({ api: 'DescribeConfigs' })).toHaveLength(1);
    });
    expect(existsSync(place.path('ottla-data'))).toBe(false);
  });

  test('the command can log in with its variables, whose files are deleted afterwards', async () => {
    const options = [
      '--nodes',
      nodes,
      '--user',
      'alice',
      '--tls',
      '--export',
      'LOGIN={user}:{password}',
    ];
    let files: string[] = [];
    await during(options, async (variables) => {
      const { KAFKA_SASL_PASSWORD: password = '', KAFKA_SSL_CA_LOCATION: ca = '' } = variables;
      expect(variables).toMatchObject({
        KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
        KAFKA_SASL_MECHANISM: 'PLAIN',
        KAFKA_SASL_USERNAME: 'alice',
        LOGIN: `alice:${password}`,
      });
      const sasl = { mechanism: 'plain', username: 'alice', password } as const;
      const ssl = { ca: readFileSync(ca, 'utf8') };
      expect(await settingsOf(variables, { ssl, sasl })).toEqual(['1', '0']);
      files = [ca, variables.KAFKA_COMMAND_CONFIG ?? ''];
      expect((await place.run('topics', '--command-config', files[1] ?? '')).exitCode).toBe(0);
    });
    // Windows cannot ask a process to end, so it has no chance to clean up.
    if (process.platform !== 'win32') expect(files.map(existsSync)).toEqual([false, false]);
  });
});

test.each(sampleVariants(['--tls', '--users-file=users', '--user=alice'], 1))(
  'with %s, the report of a failure can ask the broker for its transactions',
  async (option) => {
    const script = `
      const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
      const { KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env;
      const { KAFKA_BROKERS, KAFKA_SSL_CA_LOCATION: caFile } = process.env;
      const sasl = username && { mechanism: 'plain', username, password };
      const ssl = caFile && { ca: fs.readFileSync(caFile) };
      const brokers = [KAFKA_BROKERS];
      const kafka = new Kafka({ brokers, sasl, ssl, logLevel: 0, connectionTimeout: 60000 });
      const producer = kafka.producer({ transactionalId: 'pay' });
      producer.connect()
        .then(() => producer.transaction())
        .then((transaction) => transaction.send({ topic: 'orders', messages: [{ value: 'tea' }] }))
        .then(() => process.exit(1));`;
    place.write('users', 'carol=secret');
    const { stderr } = await place.run('exec', option, process.execPath, '-e', script);
    expect(stderr).toMatch(/Open transactions:\n.*\n +pay +Ongoing .* orders-0\n/);
  },
);

test("the report of a failure leaves out what a file's listener needs a login for", async () => {
  const loginVariables = `
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_LISTENER_NAME_OUTSIDE_PLAIN_SASL_JAAS_CONFIG: >-
        org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";`;
  place.write('sasl.yml', compose(await freePort(), 'SASL_PLAINTEXT') + loginVariables);
  const { stderr } = await place.run('exec', 'sasl.yml', process.execPath, '-e', 'process.exit(1)');
  expect(stderr).toMatch(/failed with exit code 1\.\nTo get the broker's whole log/);
});

test('a file that was taken for the command gets a hint', async () => {
  expect((await place.run('exec', 'kafka.conf', '--', 'pytest')).stderr).toContain('add --file');
});

test('with --port, the brokers of a cluster have consecutive ports', async () => {
  let port = 0;
  do port = await freePort();
  while (!(await reserve(port + 1)));
  const exports = ['--export', 'SERVERS', '--export', 'URL=kafka://{host}:{port}/?a=b'];
  await during(['--nodes', '2', '--port', String(port), ...exports], async (variables) => {
    expect(variables).toMatchObject({
      SERVERS: `localhost:${port},localhost:${port + 1}`,
      URL: `kafka://localhost:${port}/?a=b`,
    });
    expect(await isOpen('localhost', port + 1)).toBe(true);
  });
});

test('with a list in --port, each broker has its own port, or a free one for 0', async () => {
  const [second, third] = [await freePort(), await freePort()];
  await during(['--nodes', '3', '--port', `0,${second},${third}`], async ({ KAFKA_BROKERS }) => {
    const ports = KAFKA_BROKERS?.match(/\d+/g)?.map(Number) ?? [];
    expect(ports.slice(1)).toEqual([second, third]);
    for (const port of ports) expect(await isOpen('localhost', port)).toBe(true);
  });
});

test.each([
  [['--export', 'A={prot}'], /has \{prot\}, but these options offer only \{brokers\}, \{host\}/],
  [['--export', 'A={password}'], /has \{password\}/],
  [['--export', 'A,B'], /needs one NAME or NAME=value/],
  [['--set', 'num.partition=1'], /closest match is 'num.partitions'/],
  [['secure.yml', '--nodes', '3'], /OUTSIDE would lose its security/],
  [['secure.yml', '--file', 'secure.yml'], /only one file/],
  [['--memory'], /exec has no option --memory: see --help/],
  [['--env', 'A=1'], /to set a variable, write --export A=1/],
  [
    ['--nodes', '3', '--port', '9092,9094'],
    /'port' needs one port, or a different one for each of 3/,
  ],
  [
    ['--nodes', '2', '--port', '9092,9092'],
    /'port' needs one port, or a different one for each of 2/,
  ],
  [['--nodes', '3', '--host', '0.0.0.0'], /the host is localhost: remove '--host'/],
])('%j is rejected, and the command does not run', async (options, message) => {
  place.write('secure.yml', compose(19_092, 'SASL_PLAINTEXT'));
  expect(await place.run('exec', ...options, '--', process.execPath, '-p', '1')).toMatchObject({
    exitCode: 2,
    stdout: '',
    stderr: expect.stringMatching(message),
  });
});
