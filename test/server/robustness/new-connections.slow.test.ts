/**
 * A busy broker responds to new connections soon. The unit is the round trip of an old connection,
 * which a busy machine slows down as much as everything else.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { Sandbox } from '../../cli/command';
import {
  API_VERSIONS,
  getsResponse,
  type ListenerName,
  ListenersProcess,
} from '../support/listeners-process';
import { requestBytes } from '../support/raw-client';

const place = new Sandbox();
let broker: ListenersProcess;
beforeAll(async () => {
  broker = await ListenersProcess.start(place);
});
afterAll(() => place.end());

const LOGIN = [
  requestBytes(SaslHandshake, 1, { mechanism: 'PLAIN' }),
  requestBytes(SaslAuthenticate, 1, { authBytes: Buffer.from('\0alice\0secret') }),
];

async function use(socket: Socket, listener: ListenerName): Promise<void> {
  for (const request of [...(listener.startsWith('SASL') ? LOGIN : []), API_VERSIONS]) {
    expect(await getsResponse(socket, request)).toBe(true);
  }
}

/** So many that the broker is busier than this process, which plays all clients. */
const REQUESTS_PER_TRIP = 50;

/** Sends requests as soon as the last responses arrive. The result counts the round trips. */
async function keepBusy(socket: Socket): Promise<() => number> {
  socket.write(API_VERSIONS);
  const [response] = (await once(socket, 'data')) as [Buffer];
  const requests = Buffer.concat(Array(REQUESTS_PER_TRIP).fill(API_VERSIONS));
  const bytesPerTrip = REQUESTS_PER_TRIP * response.length;
  let bytes = 0;
  socket.on('data', ({ length }) => {
    bytes += length;
    if (bytes % bytesPerTrip === 0) socket.write(requests);
  });
  socket.write(requests);
  return () => Math.floor(bytes / bytesPerTrip);
}

// The broker usually needs 3 to 9 round trips, and more than 100 if it accepts one connection in
// each turn. The count depends on when the system runs each process, so the limit is in between.
test.each(['PLAINTEXT', 'REQUESTED', 'SASL_PLAINTEXT', 'SASL_SSL'] as const)(
  'next to 40 busy connections, 100 new ones to %s are answered within 30 round trips',
  async (listener) => {
    const open = (count: number) => Array.from({ length: count }, () => broker.connect(listener));
    const old = open(40);
    await Promise.all(old.map((socket) => use(socket, listener)));
    const trips = await Promise.all(old.map(keepBusy));
    const added = open(100);
    await Promise.all(added.map((socket) => use(socket, listener)));
    for (const socket of [...old, ...added]) socket.destroy();
    const most = Math.max(...trips.map((count) => count()));
    expect(most).toBeLessThanOrEqual(30);
  },
);
