/** Finds free ports for the nodes of a cluster, which must know each other's ports in advance. */
import type { ListeningSocket, Network, Random } from '../../platform/platform';

/**
 * The candidates are below the ports that operating systems assign automatically, so no outgoing
 * connection takes one before its node listens on it.
 */
const FIRST_CANDIDATE_PORT = 15_000;
const CANDIDATE_COUNT = 15_000;
const RETRIED_ATTEMPTS = 200;

/**
 * Returns `count` different ports that are free at the moment. Rejects with the error of `listen`
 * if an attempt after the first RETRIED_ATTEMPTS fails.
 */
export async function findFreePorts(
  network: Pick<Network, 'listen'>,
  random: Pick<Random, 'below'>,
  count: number,
): Promise<number[]> {
  // The sockets stay open until the end, so that no port is chosen twice.
  const sockets: ListeningSocket[] = [];
  try {
    for (let attempt = 0; sockets.length < count; attempt++) {
      const port = FIRST_CANDIDATE_PORT + random.below(CANDIDATE_COUNT);
      try {
        sockets.push(await network.listen({ host: '127.0.0.1', port }, rejectConnection));
      } catch (error) {
        // The port is most likely in use, and the next attempt tries another one.
        if (attempt >= RETRIED_ATTEMPTS) throw error;
      }
    }
    return sockets.map(({ port }) => port);
  } finally {
    for (const socket of sockets) await socket.close();
  }
}

/** `listen` requires a handler, although no client knows the port yet. */
function rejectConnection(): never {
  throw new Error('this port is only reserved');
}
