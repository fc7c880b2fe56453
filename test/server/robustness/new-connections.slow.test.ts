/**
 * A busy broker responds to new connections soon. The broker and its clients share one event loop,
 * so the round trips of an established connection count turns of that loop and not time.
 * `npm run bench -- --hostile` measures plaintext connections between processes.
 */
import { connect as connectPlain, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { type RunningBroker, startBroker } from '../../../src';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { API_VERSIONS, getsResponse } from '../support/listeners-process';
import { requestBytes } from '../support/raw-client';

const HOST = '127.0.0.1';
const LOGIN = [
  requestBytes(SaslHandshake, 1, { mechanism: 'PLAIN' }),
  requestBytes(SaslAuthenticate, 1, { authBytes: Buffer.from('\0alice\0secret') }),
];

let broker: RunningBroker;
const sockets: Socket[] = [];

beforeEach(() => {
  // A burst of accepts also ends after some CPU time, which depends on the machine.
  // accept-bursts.test.ts covers that limit.
  jest.spyOn(process, 'cpuUsage').mockReturnValue({ user: 0, system: 0 });
});

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await broker.stop();
  jest.restoreAllMocks();
});

function createSettings(protocol: string): Record<string, string> {
  return {
    listeners: `${protocol}://${HOST}:0`,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.key': SERVER.key,
    'ssl.keystore.certificate.chain': SERVER.cert,
    'sasl.enabled.mechanisms': 'PLAIN',
    [`listener.name.${protocol.toLowerCase()}.plain.sasl.jaas.config`]:
      'PlainLoginModule required user_alice="secret";',
  };
}

/** Resolves when the connection has logged in, and the broker has answered one more request. */
async function connect(protocol: string): Promise<Socket> {
  const options = { host: HOST, port: broker.port, ca: AUTHORITY };
  const socket = protocol.endsWith('SSL') ? connectTls(options) : connectPlain(options);
  sockets.push(socket.setNoDelay());
  const login = protocol.startsWith('SASL') ? LOGIN : [];
  for (const request of [...login, API_VERSIONS]) {
    expect(await getsResponse(socket, request)).toBe(true);
  }
  return socket;
}

/** Sends a request after each response. The returned function counts the round trips so far. */
function keepBusy(socket: Socket): () => number {
  let roundTrips = 0;
  socket.on('data', () => {
    roundTrips += 1;
    socket.write(API_VERSIONS);
  });
  socket.write(API_VERSIONS);
  return () => roundTrips;
}

test.each(['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'])(
  'next to 40 busy connections, 100 new ones to %s are answered within 10 round trips',
  async (protocol) => {
    broker = await startBroker({ settings: createSettings(protocol) });
    const connectMany = (count: number) =>
      Promise.all(Array.from({ length: count }, () => connect(protocol)));
    const counters = (await connectMany(40)).map(keepBusy);

    await connectMany(100);

    const roundTrips = counters.map((countRoundTrips) => countRoundTrips());
    expect(Math.max(...roundTrips)).toBeLessThanOrEqual(10);
  },
);
