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
  platform: Platform,
  count: number,
  fixedPorts: readonly number[] = [],
): Promise<number[]> {
  const ports: number[] = [];
  const firstPair = platform.random.below(PAIR_COUNT);
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt === PAIR_COUNT) {
      throw new OperatorError(`There is no free port from ${FIRST_PORT} to ${LAST_PORT}.`);
    }
    const port = FIRST_PORT + 2 * ((firstPair + attempt) % PAIR_COUNT);
    if (fixedPorts.includes(port) || fixedPorts.includes(port + 1)) continue;
    if (await tryToClaim(platform, port)) ports.push(port);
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
      if (isPortTaken(error)) return false;
      const code = systemErrorCode(error);
      // A listener also works on a machine without IPv6.
      if (code !== 'EADDRNOTAVAIL' && code !== 'EAFNOSUPPORT') throw error;
    }
  }
  return true;
}

async function tryToClaim(platform: Platform, port: number): Promise<boolean> {
  const { network } = platform;
  const options = { host: '127.0.0.1', port: port + 1, keepsProcessAlive: false };
  let claim: ListeningSocket | undefined;
  let isAvailable = false;
  try {
    // The claim comes first, because the probe could disturb the start of the port's owner.
    claim = await network.listen(options, rejectConnection);
    isAvailable = await isPortAvailable(platform, port);
    if (isAvailable) claimsByNetwork.set(network, [...(claimsByNetwork.get(network) ?? []), claim]);
  } catch (error) {
    if (!isPortTaken(error)) throw error;
  } finally {
    if (!isAvailable) await claim?.close();
  }
  return isAvailable;
}

/** Windows reports EACCES for the ports that it has reserved. */
const isPortTaken = (error: unknown): boolean =>
  ['EADDRINUSE', 'EACCES'].includes(systemErrorCode(error) ?? '');

/** The network logs the error, closes the connection, and keeps listening. */
function rejectConnection(): never {
  throw new Error('this port is only reserved');
}
