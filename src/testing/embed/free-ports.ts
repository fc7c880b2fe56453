/**
 * Chooses the ports of nodes. A node's port is closed before its start and after a kill, and no
 * other test broker may take it then. So nodes get even ports, and a socket on the next odd port
 * claims each of them. All processes see such a claim, and it cannot outlive its own process.
 */
import { OperatorError } from '../../base/operator-error';
import { systemErrorCode } from '../../base/system-error';
import type { ListeningSocket, Network, Platform } from '../../platform/platform';

/**
 * Linux, macOS and Windows give higher ports to outgoing connections and to listeners on port 0.
 * The range also leaves out the usual fixed ports of Kafka, such as 19092 and 29092.
 */
const FIRST_PORT = 20_000;
const LAST_PORT = 26_999;
const PAIR_COUNT = (LAST_PORT + 1 - FIRST_PORT) / 2;

/** Each start creates its own network, which exists before the cluster does. */
const claimsByNetwork = new WeakMap<Network, ListeningSocket[]>();

/**
 * Claims `count` free ports until `releasePorts`. It avoids `fixedPorts`, which the caller opens
 * later. Rejects with an OperatorError if too few are free.
 */
export async function claimFreePorts(
  { network, random }: Platform,
  count: number,
  fixedPorts: readonly number[] = [],
): Promise<number[]> {
  const ports: number[] = [];
  const firstPair = random.below(PAIR_COUNT);
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt === PAIR_COUNT) {
      throw new OperatorError(`There is no free port from ${FIRST_PORT} to ${LAST_PORT}.`);
    }
    const port = FIRST_PORT + 2 * ((firstPair + attempt) % PAIR_COUNT);
    if (fixedPorts.includes(port) || fixedPorts.includes(port + 1)) continue;
    if (await tryToClaim(network, port)) ports.push(port);
  }
  return ports;
}

/** Ends all claims that were made with this platform. */
export async function releasePorts({ network }: Platform): Promise<void> {
  const claims = claimsByNetwork.get(network) ?? [];
  claimsByNetwork.delete(network);
  await Promise.all(claims.map((claim) => claim.close()));
}

/** Whether a listener could open this port on both addresses of `localhost`. */
export async function isPortAvailable({ network }: Platform, port: number): Promise<boolean> {
  for (const host of ['127.0.0.1', '::1']) {
    try {
      const probe = await network.listen({ host, port }, rejectConnection);
      await probe.close();
    } catch (error) {
      const code = systemErrorCode(error);
      if (code === 'EADDRINUSE' || code === 'EACCES') return false;
      // A listener also works on a machine without IPv6.
      if (code !== 'EADDRNOTAVAIL' && code !== 'EAFNOSUPPORT') throw error;
    }
  }
  return true;
}

async function tryToClaim(network: Network, port: number): Promise<boolean> {
  const listen = (port: number) =>
    network.listen({ host: '127.0.0.1', port, keepsProcessAlive: false }, rejectConnection);
  let claim: ListeningSocket | undefined;
  try {
    // The claim comes first, because the probe could disturb the start of the port's owner.
    claim = await listen(port + 1);
    const probe = await listen(port);
    await probe.close();
  } catch (error) {
    await claim?.close();
    // Windows reports EACCES for the ports that it has reserved.
    if (['EADDRINUSE', 'EACCES'].includes(systemErrorCode(error) ?? '')) return false;
    throw error;
  }
  claimsByNetwork.set(network, [...(claimsByNetwork.get(network) ?? []), claim]);
  return true;
}

/** The network logs the error, closes the connection, and keeps listening. */
function rejectConnection(): never {
  throw new Error('this port is only reserved');
}
