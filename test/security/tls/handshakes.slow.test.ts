/** What the `ssl.*` settings, written as for Kafka, change in real handshakes. */
import { type ConnectionOptions, getCiphers } from 'node:tls';
import { Kafka, logLevel } from 'kafkajs';
import { createClusterClient } from '../../../src/cli/shared/connect';
import { CLIENT, OLD_AUTHORITY, RSA_SERVER, SERVER, UNTRUSTED } from '../../support/certificates';
import { eventually } from '../../support/eventually';
import { TlsNode } from './tls-node';

jest.setTimeout(120_000);

const TLS_12 = 'TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384';
const TLS_13 = 'TLS_AES_128_GCM_SHA256';

let node: TlsNode;
afterEach(() => node.stop());

async function start(settings: Record<string, string>, identity = RSA_SERVER): Promise<void> {
  node = new TlsNode();
  node.files.set('/server.pem', `${identity.key}\n${identity.cert}\n`);
  await node.start(settings);
}

/** Returns Java's name of the suite, or undefined if the handshake fails. */
async function negotiate(options: ConnectionOptions): Promise<string | undefined> {
  const connecting = node.connect({ rejectUnauthorized: false, ...options });
  const socket = await connecting.catch(() => undefined);
  const suite = socket?.getCipher().standardName;
  socket?.destroy();
  return suite;
}

/** Offers each suite of Node.js alone, and returns those that the listener accepts. */
async function findServedSuites(): Promise<Set<string>> {
  const served = new Set<string>();
  for (const name of getCiphers().filter((name) => !/psk|srp/.test(name))) {
    const maxVersion = name.startsWith('tls_') ? 'TLSv1.3' : 'TLSv1.2';
    const suite = await negotiate({ ciphers: name.toUpperCase(), maxVersion });
    if (suite !== undefined) served.add(suite);
  }
  return served;
}

describe.each([
  ['a strong certificate', RSA_SERVER],
  ['a weak chain', { ...RSA_SERVER, cert: `${RSA_SERVER.cert}\n${OLD_AUTHORITY}` }],
])('a listener with %s', (_what, identity) => {
  test.each([
    [TLS_12, [TLS_12]],
    [TLS_13, [TLS_13]],
    [`${TLS_13} , ${TLS_12}`, [TLS_12, TLS_13]],
    [`ECDHE-RSA-AES256-GCM-SHA384:${TLS_13}`, [TLS_12, TLS_13]],
    [`SSL_RSA_WITH_RC4_128_MD5,ALL,TLS_UNKNOWN,${TLS_12}`, [TLS_12]],
  ])('serves the suites in %s and no others', async (suites, served) => {
    const ofNode = { 'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384' };
    await start({ ...ofNode, 'listener.name.ssl.ssl.cipher.suites': suites }, identity);
    expect(await findServedSuites()).toEqual(new Set(served));
  });

  test.each([
    ['TLSv1.3', [TLS_13]],
    ['TLSv1.2, TLSv1.1, TLSv1', [TLS_12]],
    ['TLSv1.3,TLSv1.1', [TLS_13]],
    ['', [TLS_12, TLS_13]],
  ])('serves only the versions that ssl.enabled.protocols=%s allows', async (versions, served) => {
    const suites = { 'ssl.cipher.suites': `${TLS_12},${TLS_13}` };
    await start({ ...suites, 'listener.name.ssl.ssl.enabled.protocols': versions }, identity);
    expect(await findServedSuites()).toEqual(new Set(served));
  });
});

test.each([
  ['RSA', RSA_SERVER],
  ['EC', SERVER],
])("each default suite for an %s key works with Java's name", async (_type, identity) => {
  await start({}, identity);
  const suites = await findServedSuites();
  expect(suites.size).toBeGreaterThanOrEqual(10);
  await node.stop();
  await start({ 'ssl.cipher.suites': [...suites].join(',') }, identity);
  expect(await findServedSuites()).toEqual(suites);
});

test.each([
  ['TLS_DHE_RSA_WITH_AES_128_GCM_SHA256', 'kDHE'],
  ['TLS_DHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'kDHE'],
  ['TLS_ECDHE_RSA_WITH_ARIA_128_GCM_SHA256', 'ARIA'],
])('%s is served even if Node.js has it off by default', async (suite, ciphers) => {
  await start({ 'ssl.cipher.suites': suite });
  expect(await negotiate({ ciphers })).toBe(suite);
});

test('a node does not start if no suite fits its key', async () => {
  const settings = { 'ssl.cipher.suites': 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384' };
  await expect(start(settings)).rejects.toThrow('no suite for the RSA key');
});

test('one log line names the skipped suites', async () => {
  await start({ 'ssl.cipher.suites': `TLS_UNKNOWN,${TLS_13}` });
  expect(node.lines.filter(({ skipped }) => skipped === 'TLS_UNKNOWN')).toHaveLength(1);
});

test.each<[string, string, ConnectionOptions]>([
  ['ssl.cipher.suites', TLS_13, { maxVersion: 'TLSv1.2' }],
  ['ssl.cipher.suites', TLS_12, { minVersion: 'TLSv1.3' }],
  ['ssl.cipher.suites', TLS_12, { ciphers: 'AES128-SHA' }],
  ['ssl.cipher.suites', TLS_13, { ciphers: 'TLS_AES_256_GCM_SHA384' }],
  ['ssl.enabled.protocols', 'TLSv1.3', { maxVersion: 'TLSv1.2' }],
])('the log names %s if %s excludes a client with %j', async (name, value, client) => {
  await start({ [name]: value });
  expect(await negotiate(client)).toBeUndefined();
  const { reason } = await eventually(() => node.closedConnections[0]);
  expect(reason).toContain(name);
});

test.each(['ssl.client.auth', 'listener.name.ssl.ssl.client.auth'])(
  'a node does not start if it cannot read the value of %s',
  async (name) => {
    for (const value of ['REQUIRED', 'true', '"required"']) {
      await expect(start({ [name]: value })).rejects.toThrow('ssl.client.auth');
    }
  },
);

test('with ssl.client.auth=requested, a valid certificate logs in as the mapped user', async () => {
  await start({
    'ssl.client.auth': 'requested ',
    'ssl.principal.mapping.rules':
      'RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U, DEFAULT',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:CLIENT',
  });
  const listReassignments = async (identity: object) => {
    const admin = new Kafka({
      brokers: [`localhost:${node.port()}`],
      ssl: { ca: RSA_SERVER.cert, ...identity },
      logLevel: logLevel.NOTHING,
      retry: { retries: 0 },
    }).admin();
    await admin.connect();
    return admin.listPartitionReassignments({}).finally(() => admin.disconnect());
  };
  await expect(listReassignments(CLIENT)).resolves.toEqual({ topics: [] });
  await expect(listReassignments({})).rejects.toThrow(/authorization failed/);
  await expect(listReassignments(UNTRUSTED)).rejects.toThrow(/connection/i);
});

describe('a command', () => {
  async function fetchMetadata(ssl: Record<string, string>): Promise<void> {
    const properties = Object.entries({
      'bootstrap.servers': `localhost:${node.port()}`,
      'security.protocol': 'SSL',
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.certificates': [RSA_SERVER.cert, UNTRUSTED.cert].join('\n'),
      ...ssl,
    });
    const client = createClusterClient({}, new Map(properties), 120_000);
    await client.fetchMetadata([]).finally(() => client.close());
  }

  test("accepts librdkafka's rules for cipher suites, which a listener refuses", async () => {
    await start({});
    await expect(fetchMetadata({ 'ssl.cipher.suites': 'HIGH:!aNULL' })).resolves.toBeUndefined();
  });

  test('checks the host name, unless its properties turn that off', async () => {
    await start({}, UNTRUSTED);
    const name = 'ssl.endpoint.identification.algorithm';
    await fetchMetadata({ [name]: '' });
    await fetchMetadata({ [name]: 'none' });
    await expect(fetchMetadata({ [name]: 'HTTPS' })).rejects.toHaveProperty(
      'cause.code',
      'ERR_TLS_CERT_ALTNAME_INVALID',
    );
  });
});
