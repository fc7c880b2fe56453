import { Channel, channelBuffers } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import { AlterConfigs } from '../../../src/protocol/apis/alter-configs';
import { AUTHORITY, RENEWED_SERVER, SERVER, UNTRUSTED } from '../../support/certificates';
import { TlsNode } from './tls-node';

const LOCATION = 'listener.name.ssl.ssl.keystore.location';
const BROKER = 4;

let node: TlsNode;
beforeEach(async () => {
  node = new TlsNode();
  await node.start();
});
afterEach(() => node.stop());

/** Returns the error message. */
async function alter(settings: Readonly<Record<string, string>>): Promise<string | null> {
  const { clock, network } = nodePlatform({ keepsProcessAlive: false });
  const channel = await Channel.connect(
    { clock, network, buffers: channelBuffers() },
    {
      host: 'localhost',
      port: node.port('PLAINTEXT'),
      clientId: 'test',
      connectTimeoutMs: 10_000,
      requestTimeoutMs: 10_000,
    },
  );
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
  const resources = [{ resourceType: BROKER, resourceName: '1', configs }];
  const { responses } = await channel.request(AlterConfigs, 2, { resources, validateOnly: false });
  channel.close();
  return responses[0]?.errorMessage ?? null;
}

const pem = ({ key, cert }: typeof SERVER): string => `${key}\n${cert}\n`;

/** The certificate that a new connection gets. */
async function presented(): Promise<string | undefined> {
  const socket = await node.connect({ ca: [AUTHORITY, RENEWED_SERVER.cert, UNTRUSTED.cert] });
  const certificate = socket.getPeerX509Certificate()?.toString().trim();
  socket.destroy();
  return certificate;
}

test('a changed file is used when its path is set again', async () => {
  const before = await node.connect();
  node.files.set('/server.pem', pem(RENEWED_SERVER));
  expect(await presented()).toBe(SERVER.cert);
  expect(await alter({ [LOCATION]: '/server.pem' })).toBeNull();
  expect(await presented()).toBe(RENEWED_SERVER.cert);
  expect(before.destroyed).toBe(false);
  before.destroy();
});

test('a new path is used at once', async () => {
  node.files.set('/new.pem', pem(RENEWED_SERVER));
  expect(await alter({ [LOCATION]: '/new.pem' })).toBeNull();
  expect(await presented()).toBe(RENEWED_SERVER.cert);
});

test('the old path is used again only if its certificate has all names of the new one', async () => {
  node.files.set('/new.pem', pem(RENEWED_SERVER));
  await alter({ [LOCATION]: '/new.pem' });
  expect(await alter({})).toMatch(/lacks the alternative names DNS:new/);
  expect(await presented()).toBe(RENEWED_SERVER.cert);
});

test.each([
  ['a corrupt file', 'nothing', /contains no private key/],
  ['a certificate with another name', pem(UNTRUSTED), /ssl\.allow\.dn\.changes=true/],
])('%s is rejected, and the old certificate stays in use', async (_what, text, reason) => {
  node.files.set('/server.pem', text);
  expect(await alter({ [LOCATION]: '/server.pem' })).toMatch(reason);
  expect(await presented()).toBe(SERVER.cert);
});

test('other settings of an open listener cannot change', async () => {
  expect(await alter({ 'listener.name.ssl.ssl.client.auth': 'required' })).toMatch(
    'listener.name.ssl.ssl.client.auth cannot change on an open listener',
  );
});

test('new suites without a prefix apply to the next connection', async () => {
  const suite = 'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256';
  expect(await alter({ 'ssl.cipher.suites': suite })).toBeNull();
  const socket = await node.connect();
  expect(socket.getCipher().standardName).toBe(suite);
  socket.destroy();
});

test.each([
  ['ssl.enabled.protocols', 'TLSv1.3'],
  ['ssl.client.auth', 'required'],
])('%s=%s without a prefix applies to the next connection', async (name, value) => {
  (await node.connect({ maxVersion: 'TLSv1.2' })).destroy();
  expect(await alter({ [name]: value })).toBeNull();
  await expect(node.connect({ maxVersion: 'TLSv1.2' })).rejects.toThrow(/alert/);
});

test('an open listener keeps its address if the setting names another one', async () => {
  const port = node.port();
  const listeners = 'SSL://127.0.0.1:1,PLAINTEXT://localhost:0,CONTROLLER://localhost:0';
  expect(await alter({ listeners })).toBeNull();
  expect([await presented(), node.port()]).toEqual([SERVER.cert, port]);
});

test('settings that OpenSSL rejects do not reach the next connection', async () => {
  expect(await alter({ 'ssl.cipher.suites': 'NONSENSE' })).toMatch('contains no suite');
  expect(await presented()).toBe(SERVER.cert);
});
