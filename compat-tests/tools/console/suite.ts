/** `ottla console -b` shows and changes a cluster of Apache Kafka. */
import assert from 'node:assert/strict';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { extractToken } from '../../../src/tools/console/link';
import { missingKafka, withNewKafka } from '../../support/apache-kafka';
import { findChromium, loadPlaywright } from '../../support/chromium';
import { COMMAND } from '../../support/ottla';
import { runOrThrow, Server } from '../../support/process';
import type { OwnBrokersSuite } from '../../support/suite';

const PASSWORD = 'not-for-the-page';
const MORE_SETTINGS = `authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
ssl.key.password=${PASSWORD}
offsets.topic.num.partitions=1
transaction.state.log.num.partitions=1
`;

/** For each route, the strings that it must show after `fill`. */
const VIEWS: Readonly<Record<string, readonly string[]>> = {
  '#/messages': ['9223372036854775807', 'tea'],
  '#/messages?search=tea': ['tea'],
  '#/topics?topic=orders': ['orders'],
  '#/groups?group=billing': ['billing', 'orders'],
  '#/cluster': ['controller'],
  '#/cluster?tab=transactions': ['payments-1'],
  '#/cluster?tab=acls': ['User:alice'],
  '#/cluster?tab=quotas': ['producer_byte_rate'],
};

export const suite: OwnBrokersSuite = {
  name: 'console',
  broker: 'own',
  missing: async () => (findChromium() === undefined ? 'Chromium is missing' : missingKafka()),
  cases: [
    {
      name: 'the console works with Apache Kafka, without the views that need ottla',
      run: () => withNewKafka(MORE_SETTINGS, check),
    },
  ],
};

async function check(address: string): Promise<void> {
  const args = [COMMAND, 'console', '-b', address, '--timeout', '60', '--json'];
  const server = new Server(process.execPath, args);
  try {
    await server.until(/consoleUrl.*\n/);
    const { consoleUrl } = JSON.parse(server.stdout) as { consoleUrl: string };
    await fill(consoleUrl, address);
    await checkViews(consoleUrl);
    assert.equal(server.stderr, '');
  } finally {
    await server.stop();
  }
}

/** Changes the cluster through the console, and lets kafkajs check the result. */
async function fill(link: string, address: string): Promise<void> {
  const ask = async (path: string, body?: object): Promise<string> => {
    const response = await fetch(new URL(`/api${path}`, link), {
      headers: { authorization: `Bearer ${extractToken(link)}` },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
    const text = await response.text();
    assert.equal(response.status, 200, `${path}: ${text}`);
    return text;
  };
  const client = new Kafka({
    brokers: [address],
    logLevel: logLevel.NOTHING,
    retry: { retries: 10 },
  });
  const admin = client.admin();
  const createPartitioner = Partitioners.DefaultPartitioner;
  const producer = client.producer({ transactionalId: 'payments-1', createPartitioner });
  try {
    const lines = ['{"value":"tea"}', JSON.stringify({ value: '{"id":9223372036854775807}' })];
    await ask('/messages/produce', { topic: 'orders', lines, createsTopic: true });
    assert.equal((await admin.fetchTopicOffsets('orders'))[0]?.high, '2');

    const commit = [
      'groups',
      'reset',
      'billing',
      '--to',
      'latest',
      '--topic',
      'orders',
      '--execute',
    ];
    await runOrThrow(process.execPath, [COMMAND, ...commit, '-b', address]);
    const { moves } = JSON.parse(await ask('/groups/reset-preview?group=billing&to=earliest'));
    await ask('/groups/reset', { group: 'billing', moves });
    const [committed] = await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] });
    assert.equal(committed?.partitions[0]?.offset, '0');

    const who = { principal: 'User:alice', host: '*', operation: 'read', permission: 'allow' };
    const what = { resourceType: 'topic', name: 'orders', patternType: 'literal' };
    await ask('/cluster/acls/create', { ...who, ...what });
    const quota = { entity: { user: 'alice' }, name: 'producer_byte_rate', value: 1000 };
    await ask('/cluster/quotas/set', quota);
    assert.ok(!(await ask('/cluster/settings?node=1')).includes(PASSWORD));

    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value: 'open' }] });
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect()]);
  }
}

async function checkViews(link: string): Promise<void> {
  const browser = await loadPlaywright().chromium.launch({
    executablePath: String(findChromium()),
  });
  try {
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    const problems: string[] = [];
    page.on('pageerror', ({ message }) => problems.push(message));
    page.on('response', (response) => {
      if (response.status() >= 400) problems.push(`${response.status()} ${response.url()}`);
    });
    await page.goto(link);
    for (const [route, texts] of Object.entries(VIEWS)) {
      await page.evaluate(`location.hash = ${JSON.stringify(route)}`);
      await page.reload();
      for (const text of texts)
        await page.getByRole('main').getByText(text).filter({ visible: true }).first().waitFor();
    }
    assert.equal(await page.getByRole('link', { name: 'Topics', exact: true }).count(), 1);
    assert.equal(await page.getByRole('link', { name: /^(Clients|Controls)$/ }).count(), 0);
    assert.deepEqual(problems, []);
  } finally {
    await browser.close();
  }
}
