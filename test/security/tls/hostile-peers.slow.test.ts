/** TLS clients that misbehave. The broker is a real process, because a bug here crashes it. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { ConnectionOptions } from 'node:tls';
import { wallMs } from '../../../src/base/times';
import { generateCertificate } from '../../../src/platform/crypto/generate-certificate';
import { Sandbox } from '../../cli/command';
import {
  closeOf,
  getsResponse,
  type ListenerName,
  ListenersProcess,
} from '../../server/support/listeners-process';
import { CLIENT, UNTRUSTED, WITHOUT_SUBJECT } from '../../support/certificates';

const place = new Sandbox();
let broker: ListenersProcess;
beforeAll(async () => {
  broker = await ListenersProcess.start(place);
});
afterAll(() => place.end());

async function expectHealthy(): Promise<void> {
  const socket = broker.connectTls('REQUIRED', CLIENT);
  expect(await getsResponse(socket)).toBe(true);
  socket.destroy();
}

function expired(): ConnectionOptions {
  const { key, certificate } = generateCertificate(['old'], wallMs(Date.UTC(2001, 0)));
  return { key, cert: certificate };
}

function withWrongSignature(): ConnectionOptions {
  const bytes = Buffer.from(new X509Certificate(CLIENT.cert).raw);
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
  return { key: CLIENT.key, cert: new X509Certificate(bytes).toString() };
}

/** A connection that sends all writes of one turn together, after `change` has seen them. */
function tampered(raw: Socket, change: (bytes: Buffer, index: number) => Buffer): Duplex {
  const parts: Buffer[] = [];
  let index = 0;
  const send = (): void => void raw.write(change(Buffer.concat(parts.splice(0)), index++));
  const stream = new Duplex({
    read: () => undefined,
    write(bytes: Buffer, _encoding, done) {
      if (parts.push(bytes) === 1) setImmediate(() => setImmediate(() => setImmediate(send)));
      done();
    },
  });
  raw.on('data', (bytes) => stream.push(bytes)).on('close', () => stream.destroy());
  return stream;
}

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('with %s', (maxVersion) => {
  const connect = (
    listener: ListenerName,
    identity: ConnectionOptions,
    change: Parameters<typeof tampered>[1] = (bytes) => bytes,
  ) => {
    const raw = broker.connectPlain(listener);
    const socket = tampered(raw, change);
    return { raw, socket: broker.connectTls(listener, { ...identity, maxVersion, socket }) };
  };

  test.each([
    ['signed by itself', UNTRUSTED],
    ['of an unknown CA', WITHOUT_SUBJECT],
    ['that has expired', expired()],
    ['with a wrong signature', withWrongSignature()],
  ])('a certificate %s closes only its own connection', async (_what, identity) => {
    for (const listener of ['REQUESTED', 'REQUIRED'] as const) {
      const alone = broker.connectTls(listener, { ...identity, maxVersion });
      await closeOf(alone);
      // The request arrives together with the end of the handshake.
      expect(await getsResponse(connect(listener, identity).socket)).toBe(false);
      await expectHealthy();
    }
  });

  test('a name that no rule maps closes only its own connection', async () => {
    expect(await getsResponse(connect('UNMAPPED', CLIENT).socket)).toBe(false);
    await expectHealthy();
  });

  test('a request that arrives with the end of the handshake gets a response', async () => {
    const { raw, socket } = connect('REQUIRED', CLIENT);
    expect(await getsResponse(socket)).toBe(true);
    raw.destroy();
  });

  test('an invalid request that arrives with the end of the handshake gets none', async () => {
    expect(await getsResponse(connect('REQUIRED', CLIENT).socket, Buffer.alloc(9, 0xff))).toBe(
      false,
    );
    await expectHealthy();
  });

  test.each([0, 1])('garbage after flight %i closes the connection', async (flight) => {
    const garbage = Buffer.concat([Buffer.from('1703030020', 'hex'), Buffer.alloc(32)]);
    for (const identity of [CLIENT, UNTRUSTED, {}]) {
      const { raw } = connect('REQUESTED', identity, (bytes, index) =>
        index === flight ? Buffer.concat([bytes, garbage]) : bytes,
      );
      await closeOf(raw);
    }
    await expectHealthy();
  });

  test('a corrupt record closes an established connection', async () => {
    const { raw, socket } = connect('REQUIRED', CLIENT);
    await getsResponse(socket);
    raw.write(Buffer.concat([Buffer.from('1703030020', 'hex'), Buffer.alloc(32)]));
    await closeOf(raw);
    await expectHealthy();
  });
});

test('the first attempt to renegotiate closes the connection', async () => {
  const socket = broker.connectTls('REQUESTED', { maxVersion: 'TLSv1.2' });
  await getsResponse(socket);
  const outcome = new Promise((resolve) => {
    socket.renegotiate({}, (error) => resolve(error === null ? 'renegotiated' : 'closed'));
    void closeOf(socket).then(() => resolve('closed'));
  });
  expect(await outcome).toBe('closed');
  await broker.server.until(/tried to renegotiate TLS/);
});

test('the broker stops cleanly during handshakes', async () => {
  const silent = broker.connectPlain('REQUESTED');
  const halfway = broker.connectPlain('REQUESTED');
  const onlyHello = tampered(halfway, (bytes, index) => (index === 0 ? bytes : Buffer.alloc(0)));
  broker.connectTls('REQUESTED', { socket: onlyHello });
  await once(halfway, 'data');
  const others = Array.from({ length: 20 }, () => broker.connectTls('REQUESTED', UNTRUSTED));
  const closed = Promise.all([silent, halfway, ...others].map(closeOf));
  await broker.server.stop();
  await closed;
  expect(broker.server.exitCode).toBe(0);
});
