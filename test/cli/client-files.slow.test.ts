import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { wallMs } from '../../src/base/times';
import { passwordIn } from '../../src/broker/plan/client-access';
import { shortenPath } from '../../src/cli/client-files';
import { readProperties } from '../../src/cli/shared/properties-file';
import { generateCertificate } from '../../src/platform/crypto/generate-certificate';
import { readyOf, Sandbox } from './command';

let place: Sandbox;
beforeEach(() => {
  place = new Sandbox();
});
afterEach(() => place.end());

/** The topics that alice sees with the files in the data directory. */
async function topicsOfAlice(): Promise<string[]> {
  const properties = readProperties(place.path('ottla-data/client-alice.properties'));
  expect(properties.get('security.protocol')).toBe('SASL_SSL');
  const kafka = new Kafka({
    brokers: [properties.get('bootstrap.servers') ?? ''],
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
    ssl: { ca: readFileSync(properties.get('ssl.truststore.location') ?? '', 'utf8') },
    sasl: { mechanism: 'plain', username: 'alice', password: passwordIn(properties) ?? '' },
  });
  const admin = kafka.admin();
  await admin.connect();
  const topics = await admin.listTopics();
  await admin.disconnect();
  return topics;
}

const contents = () =>
  ['client-alice.properties', 'server.pem', 'ca.pem'].map((name) =>
    readFileSync(place.path(`ottla-data/${name}`), 'utf8').replace(/^bootstrap.*$/m, ''),
  );

test('--user and --tls write what clients need, and a restart keeps it', async () => {
  const options = ['--port', '0', '--user', 'alice', '--tls', '--json'];
  const first = await place.start(...options);
  const file = place.path('ottla-data/client-alice.properties');
  expect(readyOf(first)).toMatchObject({
    clientProperties: { alice: file },
    caCertificate: place.path('ottla-data/ca.pem'),
  });
  expect(await topicsOfAlice()).toEqual([]);
  if (process.platform !== 'win32') {
    for (const path of [file, place.path('ottla-data/server.pem')]) {
      expect(statSync(path).mode & 0o777).toBe(0o600);
    }
  }
  const before = contents();
  await first.stop();
  const second = await place.start(...options, '--set', 'listeners=PLAINTEXT://localhost:0');
  expect(contents()).toEqual(before);
  expect(await topicsOfAlice()).toEqual([]);
  await second.stop();
  await place.start(...options, '--advertised-host', 'kafka.test');
  expect(new X509Certificate(contents()[1] ?? '').checkHost('kafka.test')).toBeDefined();
});

test('--user and --tls also secure the listeners of a properties file', async () => {
  const lines = [
    'process.roles=broker,controller',
    'node.id=4',
    'listeners=PLAINTEXT://localhost:9092,QUORUM://localhost:9093',
    'controller.listener.names=QUORUM',
    'controller.quorum.voters=4@localhost:9093',
    'security.inter.broker.protocol=PLAINTEXT',
    'log.dir=ottla-data',
  ];
  place.write('server.properties', lines.join('\n'));
  await place.start('server.properties', '--port=0', '--user=alice', '--tls', '--topics=t');
  expect(await topicsOfAlice()).toEqual(['t']);
});

test('--users-file takes users with their passwords', async () => {
  place.write('users.properties', 'carol=secret\n');
  const server = await place.start('--memory', '--port', '0', '--users-file', 'users.properties');
  const [, address = ''] = /ready on (\S+)/.exec(server.stdout) ?? [];
  const kafka = (password: string) =>
    new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
      sasl: { mechanism: 'plain', username: 'carol', password },
    }).admin();
  await kafka('secret').connect();
  await expect(kafka('wrong').connect()).rejects.toThrow('authentication failed');
});

test.each([
  [['--user', '../alice'], /a user needs a name/],
  [['--user', 'ann:secret'], /a user needs a name .*, not 'ann:…'\.$/m],
  [['--user', 'ann/secret:1'], /a user needs a name .*, not 'ann\/…'\.$/m],
  [['--tls', '--set', 'controller.quorum.voters=1@a:1,2@b:1'], /only for single nodes/],
  [['--tls', '--set', 'ssl.keystore.location=a.jks'], /'--tls' generates .* or ssl.keystore/],
  [['--user', 'ann', '--user', 'Ann'], /must differ in more than case/],
  [['--users-file', 'missing.properties'], /cannot read the properties file/],
])('the command rejects %j', async (options, message) => {
  const { exitCode, stderr } = await place.run('start', '--port', '0', ...options);
  expect(exitCode).toBe(2);
  expect(stderr).toMatch(message);
});

test.each(['key', 'authority'] as const)('--tls replaces a mismatched %s', async (part) => {
  const generate = () => generateCertificate(['localhost', '127.0.0.1', '::1'], wallMs(Date.now()));
  const stored = { ...generate(), [part]: generate()[part] };
  place.write('server.pem', stored.key + stored.certificate);
  place.write('ca.pem', stored.authority);
  await place.start('--memory', '--port=0', '--tls', '--client-files=.');
  expect(readFileSync(place.path('ca.pem'), 'utf8')).not.toBe(stored.authority);
});

test('only paths in the current directory are shortened', () => {
  expect(shortenPath(resolve('..data'))).toBe('..data');
  expect(shortenPath(resolve('../data'))).toBe(resolve('../data'));
});
