/**
 * Ports for servers that need to know them before they start.
 *
 * A port that the system has assigned to a probe is unsafe: the system can assign it again, to a
 * listener with port 0 or to a client, before the server opens it. So these ports are below the
 * ones that systems assign, and below the ones that ottla chooses for its clusters.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

const FIRST = 10_100;
const END = 15_000;
const ATTEMPTS = 1000;

/** Returns a port that is free. No process gets it from this function again while this one runs. */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const port = randomInt(FIRST, END);
    if (await reserve(port)) return port;
  }
  throw new Error(`there is no free port from ${FIRST} to ${END}`);
}

export const freePorts = (count: number): Promise<number[]> =>
  Promise.all(Array.from({ length: count }, freePort));

/**
 * Returns false if the port is in use or reserved. The reservation is a UDP socket with the same
 * number: all processes see it, it is not in the way of a TCP server, and it ends with the process.
 */
export async function reserve(port: number): Promise<boolean> {
  const reservation = createSocket('udp4').unref();
  const probe = createServer();
  try {
    await once(reservation.bind({ port, address: '127.0.0.1', exclusive: true }), 'listening');
    await once(probe.listen(port, '127.0.0.1'), 'listening');
  } catch (error) {
    reservation.close();
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    throw error;
  }
  await once(probe.close(), 'close');
  return true;
}
