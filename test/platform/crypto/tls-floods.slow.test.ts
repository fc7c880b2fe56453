/** Floods of TLS messages that are small, but cost the server much time. */
import { createCipheriv, createHmac } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import tls from 'node:tls';
import { silentLogger } from '../../../src/platform/logging/logger';
import { nodeNetwork } from '../../../src/platform/network/node-network';
import type { Link, ListeningSocket } from '../../../src/platform/platform';
import { tlsMisuse } from '../../../src/security/tls/handshake-failure';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { eventually } from '../../support/eventually';

const HOST = '127.0.0.1';
const [HANDSHAKE, DATA] = [22, 23];

/** Encrypts the records of a client with TLS_AES_128_GCM_SHA256 (RFC 8446 §5.2 and §7). */
class Records {
  #sequence = 0;

  constructor(private secret: Buffer) {}

  record(type: number, content: readonly number[]): Buffer {
    const nonce = this.#expand('iv', 12);
    nonce.writeInt32BE(nonce.readInt32BE(8) ^ this.#sequence++, 8);
    const header = Buffer.from([DATA, 3, 3, 0, content.length + 17]);
    const cipher = createCipheriv('aes-128-gcm', this.#expand('key', 16), nonce).setAAD(header);
    const body = cipher.update(Buffer.from([...content, type]));
    return Buffer.concat([header, body, cipher.final(), cipher.getAuthTag()]);
  }

  keyUpdate(): Buffer {
    const record = this.record(HANDSHAKE, [24, 0, 0, 1, 0]);
    this.secret = this.#expand('traffic upd', 32);
    this.#sequence = 0;
    return record;
  }

  #expand(name: string, length: number): Buffer {
    const label = Buffer.from(`tls13 ${name}`);
    const info = Buffer.from([0, length, label.length, ...label, 0, 1]);
    return createHmac('sha256', this.secret).update(info).digest().subarray(0, length);
  }
}

const repeated = (count: number, create: () => Buffer): Buffer =>
  Buffer.concat(Array.from({ length: count }, create));

let listening: ListeningSocket;
let server: tls.Server;
let sockets: Socket[];
let seen: { link?: Link; bytes: number; error?: Error | undefined };

beforeEach(async () => {
  const current: typeof seen = { bytes: 0 };
  [seen, sockets] = [current, []];
  const serverCreated = jest.spyOn(tls.Server.prototype, 'setSecureContext');
  const network = nodeNetwork({ log: silentLogger, keepsProcessAlive: true });
  listening = await network.listen({ host: HOST, port: 0, tls: () => SERVER }, (link) => ({
    opened: () => Object.assign(current, { link }),
    buffer: () => Buffer.alloc(16),
    received: (length) => Object.assign(current, { bytes: current.bytes + length }),
    ended: () => link.destroy(),
    closed: (error) => Object.assign(current, { error }),
  }));
  server = serverCreated.mock.contexts[0] as tls.Server;
  serverCreated.mockRestore();
});
afterEach(() => {
  seen.link?.destroy();
  for (const socket of sockets) socket.destroy();
  return listening.close();
});

function connectPlain(): Socket {
  const socket = connect(listening.port, HOST).on('error', () => socket.destroy());
  sockets.push(socket);
  return socket;
}

/** After the handshake, only the test writes to the socket. `accepted` is the server's side. */
async function handshake() {
  const raw = connectPlain();
  const socket = new Duplex({
    read: () => undefined,
    write: (bytes, _encoding, done) => raw.write(bytes, done),
  });
  raw.on('data', (bytes) => socket.push(bytes));
  const ciphers = 'TLS_AES_128_GCM_SHA256';
  let secret = '';
  tls.connect({ socket, ciphers, ca: AUTHORITY, host: HOST }).on('keylog', (line) => {
    secret = /^CLIENT_TRAFFIC_SECRET_0 \w+ (\w+)/.exec(String(line))?.[1] ?? secret;
  });
  const [accepted] = (await once(server, 'secureConnection')) as [tls.TLSSocket];
  return { raw, accepted, records: new Records(Buffer.from(secret, 'hex')) };
}

test('a client can change its keys', async () => {
  const { raw, records } = await handshake();
  raw.write(Buffer.concat([repeated(10, () => records.keyUpdate()), records.record(DATA, [1])]));
  await eventually(() => seen.bytes === 1);
  expect(seen.error).toBeUndefined();
});

test('a flood of KeyUpdate messages closes the connection, and is not read to its end', async () => {
  const { raw, accepted, records } = await handshake();
  let keys = 0;
  accepted.on('keylog', () => keys++);
  raw.write(Buffer.concat([repeated(6000, () => records.keyUpdate()), records.record(DATA, [1])]));
  await eventually(() => seen.error !== undefined || seen.bytes > 0);
  expect(seen.error && tlsMisuse(seen.error)).toContain('KeyUpdate');
  expect(keys).toBeLessThan(3000);
});

test('a paused link does not decrypt many records of one byte in advance', async () => {
  const { raw, accepted, records } = await handshake();
  let most = 0;
  accepted.on('data', () => {
    most = Math.max(most, accepted.readableLength);
  });
  raw.write(repeated(9000, () => records.record(DATA, [1])));
  await eventually(() => seen.bytes === 9000);
  // One read of 64 KiB has 2,850 of them.
  expect(most).toBeLessThan(3000);
});

test('many new connections start their handshakes over several turns', async () => {
  const perTurn: number[] = [];
  let started = 0;
  server.on('connection', () => {
    if (started++ > 0) return;
    queueMicrotask(() => {
      perTurn.push(started);
      started = 0;
    });
  });
  for (let count = 0; count < 100; count++) connectPlain();
  await eventually(() => perTurn.reduce((sum, count) => sum + count, 0) === 100);
  expect(Math.max(...perTurn)).toBeLessThanOrEqual(64);
});
