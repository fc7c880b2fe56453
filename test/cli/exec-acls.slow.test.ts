import { COMMAND, readyOf, Sandbox } from './command';

const place = new Sandbox();
afterAll(() => place.end());

const OPTIONS = ['--user', 'billing', '--topics', 'orders,salaries'];
const GRANT = '--acls=billing read topic orders';

test.each([
  [[GRANT], ['orders']],
  [[GRANT, '--nodes=2', '--tls'], ['orders']],
  [[GRANT, '--file=server.properties'], ['orders']],
  [['--acls='], []],
])('with %j, the command sees the topics %j', async (flags, topics) => {
  place.write('server.properties', 'authorizer.class.name=kafka.security.authorizer.AclAuthorizer');
  const command = [process.execPath, COMMAND, 'topics'];
  const { exitCode, stdout } = await place.run('exec', ...OPTIONS, ...flags, '--', ...command);
  expect(exitCode).toBe(0);
  expect(stdout.match(/orders|salaries/g) ?? []).toEqual(topics);
});

test('the report of a failure shows a transaction that the first user may not see', async () => {
  const script = `
    const { Kafka } = require(${JSON.stringify(require.resolve('kafkajs'))});
    const sasl = { mechanism: 'scram-sha-256', username: 'shop', password: 'secret' };
    const brokers = [process.env.KAFKA_BROKERS];
    const kafka = new Kafka({ brokers, sasl, logLevel: 0, connectionTimeout: 60000 });
    const producer = kafka.producer({ transactionalId: 'pay' });
    producer.connect()
      .then(() => producer.transaction())
      .then((transaction) => transaction.send({ topic: 'orders', messages: [{ value: 'tea' }] }))
      .then(() => process.exit(1));`;
  place.write('users', 'billing=secret\nshop=secret');
  const { stderr } = await place.run(
    ...['exec', '--users-file=users', '--topics=orders'],
    ...['--acls=shop write topic orders', '--acls=shop write transactional-id pay'],
    ...['--', process.execPath, '-e', script],
  );
  expect(stderr).toMatch(/Open transactions:\n.*\n +pay +Ongoing .* orders-0\n/);
});

test('the users of ottla start can also log in with SCRAM', async () => {
  place.write('users', 'shop=secret');
  const server = await place.start('--users-file=users', '--topics=orders', '--port=0', '--json');
  const properties = [
    `bootstrap.servers=${readyOf(server).bootstrapServers}`,
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=SCRAM-SHA-512',
    'sasl.username=shop',
    'sasl.password=secret',
  ];
  place.write('client.properties', properties.join('\n'));
  const { stdout } = await place.run('topics', '--command-config', 'client.properties');
  expect(stdout).toContain('orders');
});
