/** Tests which listener `ottla exec` exports if there is a plaintext one and a secured one. */
import { freePorts } from '../../compat-tests/support/free-port';
import { run } from '../../compat-tests/support/process';
import { COMMAND, ENV, Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());
jest.setTimeout(120_000);

/** Connects to the exported brokers, with the exported login if there is one, and prints them. */
const CLIENT = `
  const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
  const { KAFKA_BROKERS, KAFKA_SASL_USERNAME: username, KAFKA_SASL_PASSWORD: password } = process.env;
  const sasl = username && { mechanism: 'plain', username, password };
  const brokers = KAFKA_BROKERS.split(',');
  const admin = new Kafka({ brokers, sasl, logLevel: 0, retry: { retries: 0 } }).admin();
  console.log(KAFKA_BROKERS);
  admin.connect().then(() => admin.listTopics()).then(() => admin.disconnect());`;
const LOGIN = ['--export', 'KAFKA_SASL_USERNAME=bob', '--export', 'KAFKA_SASL_PASSWORD=secret'];
const SOURCES = ['compose.yml', 'server.properties', '--env'];

/** Describes the same broker for each source. */
async function describeBroker(plainHost = 'localhost') {
  const [plain, secured] = await freePorts(2);
  const settings = Object.entries({
    listeners: `PLAINTEXT://localhost:${plain},SECURED://localhost:${secured}`,
    'advertised.listeners': `PLAINTEXT://${plainHost}:${plain},SECURED://localhost:${secured}`,
    'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SECURED:SASL_PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'offsets.topic.replication.factor': '1',
    'listener.name.secured.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="secret";',
  });
  const environment = Object.fromEntries(
    settings.map(([name, value]) => [`KAFKA_${name.toUpperCase().replaceAll('.', '_')}`, value]),
  );
  const service = {
    image: 'confluentinc/cp-kafka',
    ports: [`${plain}:${plain}`, `${secured}:${secured}`],
    environment: { ...environment, KAFKA_ZOOKEEPER_CONNECT: 'zk:2181' },
  };
  const lines = settings.map(([name, value]) => `${name}=${value}`);
  return { plain, secured, environment, service, lines };
}

type Broker = Awaited<ReturnType<typeof describeBroker>>;

async function findExportedPorts(args: string[], broker: Broker, otherServices = {}) {
  const services = { kafka: broker.service, ...otherServices };
  place.write('compose.yml', JSON.stringify({ services }));
  place.write('server.properties', broker.lines.join('\n'));
  const command = [COMMAND, 'exec', ...args, '--', process.execPath, '-e', CLIENT];
  const env = { ...ENV, ...broker.environment };
  const result = await run(process.execPath, command, { env, cwd: place.dir });
  expect(result).toEqual(expect.objectContaining({ exitCode: 0 }));
  return result.stdout.split(',').map((address) => Number(address.split(':')[1]));
}

describe.each(SOURCES)('with %s', (source) => {
  test('the command gets the plaintext listener', async () => {
    const broker = await describeBroker();
    expect(await findExportedPorts([source], broker)).toEqual([broker.plain]);
  });

  test('a plaintext listener for containers is not exported', async () => {
    const broker = await describeBroker('kafka');
    expect(await findExportedPorts([source, ...LOGIN], broker)).toEqual([broker.secured]);
  });

  test.each([[[]], [['--user', 'alice']]])(
    '--port moves the exported listener with %j',
    async (flags) => {
      const ports = await freePorts(1);
      const args = [source, '--port', `${ports[0]}`, ...flags];
      expect(await findExportedPorts(args, await describeBroker())).toEqual(ports);
    },
  );

  test('--host does not open the plaintext listener to other machines', async () => {
    const broker = await describeBroker();
    const args = [source, '--host', '0.0.0.0', ...LOGIN];
    expect(await findExportedPorts(args, broker)).toEqual([broker.secured]);
  });
});

test('the command gets the plaintext listener of each broker', async () => {
  const [first, second] = [await describeBroker(), await describeBroker()];
  const ports = await findExportedPorts(['compose.yml'], first, { second: second.service });
  expect(ports).toEqual([first.plain, second.plain]);
});

test('a listener on localhost counts without advertised.listeners', async () => {
  const broker = await describeBroker();
  broker.lines = broker.lines.filter((line) => !line.startsWith('advertised'));
  expect(await findExportedPorts(['server.properties'], broker)).toEqual([broker.plain]);
});

test('a plaintext listener that is not published is not exported', async () => {
  const broker = await describeBroker();
  broker.service.ports.shift();
  expect(await findExportedPorts(['compose.yml', ...LOGIN], broker)).toEqual([broker.secured]);
});

test('plaintext has no preference among the listeners of --set', async () => {
  const broker = await describeBroker();
  const args = [...broker.lines.flatMap((line) => ['--set', line]), ...LOGIN];
  expect(await findExportedPorts(args, broker)).toEqual([broker.secured]);
});

test('--export gives the command the secured listener, as the reference advises', async () => {
  const broker = await describeBroker();
  const args = ['compose.yml', '--export', `KAFKA_BROKERS=localhost:${broker.secured}`, ...LOGIN];
  expect(await findExportedPorts(args, broker)).toEqual([broker.secured]);
});
