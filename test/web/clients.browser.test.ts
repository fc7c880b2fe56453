import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Kafka, type KafkaConfig, logLevel, Partitioners } from 'kafkajs';
import { COMMAND, temporaryDir } from '../../compat-tests/support/ottla';
import { startBroker } from '../../src';
import {
  clipboardOf,
  describeInBrowser,
  expectAccessible,
  HOSTILE,
  openPage,
  screenshots,
} from './browser';

type Broker = Awaited<ReturnType<typeof startBroker>>;

const kafkaOf = (broker: Broker, clientId: string, more: Partial<KafkaConfig> = {}) =>
  new Kafka({
    brokers: [...broker.brokers],
    clientId,
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
    ...more,
  });

const login = (username: string, password: string) =>
  ({ sasl: { mechanism: 'plain', username, password } }) as const;

async function produce(kafka: Kafka, topic: string): Promise<void> {
  const options = { allowAutoTopicCreation: false };
  const producer = kafka.producer({
    ...options,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  try {
    await producer.connect();
    await producer.send({ topic, acks: 1, messages: [{ value: 'a' }] });
  } finally {
    await producer.disconnect();
  }
}

/** Runs `ottla` with these arguments as the super user. */
async function ottla(words: readonly string[]): Promise<void> {
  const dir = temporaryDir();
  const file = join(dir.path, 'admin.properties');
  const lines = [
    'security.protocol=SASL_PLAINTEXT',
    'sasl.mechanism=PLAIN',
    'sasl.username=admin',
    'sasl.password=admin-secret',
  ];
  writeFileSync(file, lines.join('\n'));
  const args = [COMMAND, ...words, '--command-config', file];
  await promisify(execFile)(process.execPath, args).finally(dir.end);
}

describeInBrowser('the Clients view', () => {
  test('says what to do at first, and then shows clients, their requests and errors', async () => {
    // The page shows the client's address, and `localhost` can have two.
    await using broker = await startBroker({
      console: true,
      topics: ['orders'],
      host: '127.0.0.1',
    });
    const page = await openPage(broker.consoleUrl, '#/clients');
    await page.getByRole('heading', { name: 'No clients yet' }).waitFor();
    await expectAccessible(page);
    await screenshots(page, 'clients-empty');

    await produce(kafkaOf(broker, HOSTILE), 'orders');
    await produce(kafkaOf(broker, 'checkout'), 'orders');
    await expect(produce(kafkaOf(broker, 'checkout'), 'odrers')).rejects.toThrow();
    const consumer = kafkaOf(broker, 'billing', { retry: {} }).consumer({
      groupId: HOSTILE,
      maxWaitTimeInMs: 200,
    });
    await using _ = { [Symbol.asyncDispose]: () => consumer.disconnect() };
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage: async () => undefined });
    const row = (name: string) => page.getByRole('row', { name });
    await row('billing').waitFor();
    await screenshots(page, 'clients');

    // From here on, only the keyboard.
    await page.keyboard.press('/');
    await page.keyboard.type('bill');
    await row('checkout').waitFor({ state: 'detached' });
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    const pane = page.getByRole('region', { name: 'Client', exact: true });
    await pane
      .getByRole('row', { name: /^Fetch.*empty ×\d+/ })
      .first()
      .waitFor();
    await pane
      .getByRole('row', { name: 'SyncGroup' })
      .getByRole('link', { name: HOSTILE })
      .waitFor();
    await pane.getByRole('grid', { name: 'Requests' }).press('Enter');
    await pane.getByRole('region', { name: 'Request' }).getByText('Response size').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'clients-requests');
    await pane.getByLabel('Hide heartbeats').press('Space');
    await pane
      .getByText(/v\d+ empty/)
      .first()
      .waitFor({ state: 'detached' });
    await pane.getByRole('tab', { name: 'Requests' }).press('ArrowLeft');
    await pane.getByRole('grid', { name: 'Connections' }).waitFor();
    await screenshots(page, 'clients-connections');
    await pane.getByRole('grid', { name: 'Connections' }).press('Enter');
    await pane.getByRole('button', { name: 'Only 127.0.0.1' }).press('Enter');
    await page.keyboard.press('Escape');
    await pane.waitFor({ state: 'detached' });

    await page.getByLabel('Search clients').fill('');
    await page.getByLabel('Only with errors').press('Space');
    await row('alert').waitFor({ state: 'detached' });
    await row('checkout').getByRole('link', { name: '1 error' }).click();
    await page.reload();
    const failure = pane.getByRole('listitem').filter({ hasText: 'UNKNOWN_TOPIC_OR_PARTITION' });
    await failure.getByRole('link', { name: 'odrers' }).waitFor();
    await pane.getByText('With acks=1, records can be lost').waitFor();
    await expectAccessible(page);
    await screenshots(page, 'clients-errors');
  });

  test('shows who was rejected, and the command that allows a denied operation', async () => {
    await using broker = await startBroker({
      console: true,
      topics: ['orders'],
      users: { admin: 'admin-secret', alice: 'alice-secret' },
      settings: {
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        'super.users': 'User:admin',
        'ottla.console.read.only': true,
      },
    });
    const alice = kafkaOf(broker, 'checkout', login('alice', 'alice-secret'));
    await expect(produce(alice, 'orders')).rejects.toThrow('Not authorized');
    const admin = alice.admin();
    await admin.connect();
    await admin.listTopics();
    await expect(admin.describeGroups([HOSTILE])).rejects.toThrow('group coordinator');
    await admin.disconnect();
    for (const client of [
      kafkaOf(broker, HOSTILE, login('alice', 'wrong-secret')),
      kafkaOf(broker, 'swapped', login('alice-secret', 'alice')),
    ]) {
      await expect(produce(client, 'orders')).rejects.toThrow('Authentication failed');
    }
    await once(connect(broker.port, broker.host).end('GET / HTTP/1.1\r\n\r\n').resume(), 'close');

    const page = await openPage(broker.consoleUrl, '#/clients?tab=denied');
    const card = page.getByRole('listitem').filter({ hasText: 'Describe the topic orders' });
    await page.getByLabel('Denied operations').getByRole('link', { name: HOSTILE }).waitFor();
    await card.getByRole('button', { name: 'Copy the command' }).click();
    await expectAccessible(page);
    await screenshots(page, 'clients-denied');
    const command = await clipboardOf(page);
    expect(command).toBe(
      `ottla acls allow User:alice describe --topic orders -b ${broker.bootstrapServers}`,
    );
    await ottla(command.split(' ').slice(1));
    await card.getByText('allowed now').waitFor();

    await page.getByRole('tab', { name: 'Failed logins' }).click();
    await page.getByText('User alice: Wrong password.').waitFor();
    await page.getByText('Unknown user.').waitFor();
    expect(await page.content()).not.toContain('-secret');
    await expectAccessible(page);
    await screenshots(page, 'clients-logins');
    await page.getByRole('tab', { name: 'Disconnected' }).click();
    await page.getByText('The client speaks HTTP').waitFor();
  });
});
