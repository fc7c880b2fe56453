/** What happens to clients that do not connect as the listener expects. */
import { connect as connectPlain, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { AUTHORITY, CLIENT, UNTRUSTED, WEAK, WITHOUT_SUBJECT } from '../../support/certificates';
import { eventually } from '../../support/eventually';
import { TlsNode } from './tls-node';

const node = new TlsNode();
node.files.set('/ca.pem', `${AUTHORITY}\n${WITHOUT_SUBJECT.cert}\n`);
beforeAll(() => node.start({ 'listener.name.ssl.ssl.client.auth': 'required' }));
afterAll(() => node.stop());
beforeEach(() => void node.lines.splice(0));

/** ApiVersions 0 without a client id. */
const KAFKA_REQUEST = Buffer.from('0000000a0012000000000001ffff', 'hex');

function sendPlain(port: number, bytes: string | Buffer): Socket {
  const socket = connectPlain(port, 'localhost', () => socket.write(bytes));
  return socket.on('error', () => undefined).resume();
}

const overTls = (options: object) => () =>
  connectTls({ host: 'localhost', port: node.port(), ca: AUTHORITY, ...options })
    .on('error', () => undefined)
    .resume();

test.each([
  [
    'a Kafka request without TLS',
    () => sendPlain(node.port(), KAFKA_REQUEST),
    /does not use TLS: set its security\.protocol/,
  ],
  ['HTTP', () => sendPlain(node.port(), 'GET / HTTP/1.1\r\n\r\n'), /speaks HTTP/],
  ['no certificate', overTls({}), /has no certificate, but ssl\.client\.auth=required/],
  [
    'a certificate of another CA',
    overTls(UNTRUSTED),
    /does not trust: add its CA.* same subject as its CA.* give it another subject/,
  ],
  [
    'an old version of TLS',
    overTls({ ...CLIENT, maxVersion: 'TLSv1.1', minVersion: 'TLSv1', ciphers: 'ALL@SECLEVEL=0' }),
    /no TLS version in common/,
  ],
  [
    'distrust of the broker',
    overTls({ ...CLIENT, ca: [] }),
    /closed the connection during the TLS handshake; .*add its CA to the trust store/,
  ],
  ['TLS to a plaintext port', () => overTls({ port: node.port('PLAINTEXT') })(), /speaks TLS/],
])('%s', async (_what, attempt, reason) => {
  const socket = attempt();
  await eventually(() => socket.destroyed || socket.readableEnded);
  await eventually(() => node.closedConnections.length > 0);
  expect(node.closedConnections).toEqual([
    expect.objectContaining({
      reason: expect.stringMatching(reason),
      clientHost: expect.stringMatching(/^(127\.0\.0\.1|::1)$/),
    }),
  ]);
  await useBroker();
});

test('a client that repeats its error causes one log line', async () => {
  for (let attempt = 0; attempt < 3; attempt++) {
    const socket = sendPlain(node.port(), 'SSH-2.0-OpenSSH_9\r\n');
    await eventually(() => socket.readableEnded);
  }
  await useBroker();
  expect(node.closedConnections.length).toBeLessThanOrEqual(1);
});

test('a certificate in the trust store needs neither its CA nor a subject', async () => {
  await useBroker(WITHOUT_SUBJECT);
  expect(node.closedConnections).toEqual([]);
});

/** Other clients are not affected. */
async function useBroker(identity = CLIENT): Promise<void> {
  const socket = await node.connect(identity);
  socket.write(KAFKA_REQUEST);
  await new Promise((resolve, reject) => socket.once('data', resolve).once('close', reject));
  socket.destroy();
}

test('a listener works with a weak certificate that Java accepts, and warns of it', async () => {
  const weak = new TlsNode();
  weak.files.set('/server.pem', `${WEAK.key}\n${WEAK.cert}\n`);
  await weak.start();
  try {
    (await weak.connect({ rejectUnauthorized: false })).destroy();
    expect(weak.lines).toContainEqual(
      expect.objectContaining({ event: expect.stringContaining('is weak'), listener: 'SSL' }),
    );
  } finally {
    await weak.stop();
  }
});
