/** Finds free ports for the nodes of a cluster, which must know each other's ports in advance. */
import type { ListeningSocket, Network, Random } from '../../platform/platform';

/** These are lower than the ports that operating systems assign automatically. */
const FIRST = 15_000;
const COUNT = 15_000;
const ATTEMPTS = 200;

/** Returns `count` ports that are free at the moment. */
export async function freePorts(
  network: Pick<Network, 'listen'>,
  random: Pick<Random, 'below'>,
  count: number,
): Promise<number[]> {
  const held: ListeningSocket[] = [];
  try {
    for (let attempt = 0; held.length < count; attempt++) {
      const port = FIRST + random.below(COUNT);
      try {
        held.push(await network.listen({ host: '127.0.0.1', port }, rejectConnection));
      } catch (error) {
        if (attempt >= ATTEMPTS) throw error;
      }
    }
    return held.map(({ port }) => port);
  } finally {
    for (const listening of held) await listening.close();
  }
}

function rejectConnection(): never {
  throw new Error('this port is only reserved');
}
