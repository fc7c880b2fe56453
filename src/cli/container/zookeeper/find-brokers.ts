/**
 * Finds the brokers for a tool that has `--zookeeper` instead of `--bootstrap-server`. ottla cannot
 * read a real ZooKeeper, so it asks its own substitute for ZooKeeper, or else guesses.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isLoopback } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { type Address, hostAndPort } from '../../../settings/listeners';
import type { Transport } from '../../../tools/admin/transport';
import type { Variables } from '../container';
import {
  type Listing,
  parseConnect,
  probe,
  type RunningBroker,
  sendRequest,
  WAIT_TIMEOUTS,
} from './messages';
import { readSecret } from './secret';

const RETRY_MS = 100;
const BROKER_WAIT_MS = 60_000;
/** Kafka's default address, and what nearly all compose files call their broker. */
const USUAL_BROKERS = [
  'localhost:9092',
  'kafka:9092',
  'kafka:29092',
  'broker:29092',
  'broker:9092',
];

const LISTENER_VARIABLES = [
  'KAFKA_CFG_LISTENERS',
  'KAFKA_LISTENERS',
  'KAFKA_CFG_ADVERTISED_LISTENERS',
  'KAFKA_ADVERTISED_LISTENERS',
];
/** Matches each port in a list of listeners. */
const LISTENER_PORTS = /(?<=:)\d+\b/g;

/**
 * Returns the comma-separated bootstrap servers for `connect`, the value of `--zookeeper`. If no
 * substitute responds, this warns and falls back to the broker of this container, or else guesses.
 * A guess can hit another cluster, so a destructive command gets an OperatorError instead. Outside
 * ottla's image there is no fallback, and every command gets that error.
 */
export async function findBrokersViaZooKeeper(
  connect: string,
  variables: Variables,
  warn: (line: string) => void,
  { isDestructive = false }: { readonly isDestructive?: boolean } = {},
): Promise<string> {
  const substitute = await findSubstitute(connect);
  if (substitute !== undefined) return waitForBrokers(substitute, connect, variables);

  const localServers = readLocalBrokerPorts(variables).map((port) => `localhost:${port}`);
  const mustGuess = localServers.length === 0;
  // ottla's image sets this variable for its health check.
  const isInImage = variables.OTTLA_READY_FILE !== undefined;
  if (!isInImage || (isDestructive && mustGuess)) {
    throw new OperatorError(`${connect} does not know the brokers: use --bootstrap-server.`);
  }

  const candidates = mustGuess ? USUAL_BROKERS : localServers;
  const servers = candidates.join(',');
  warn(`${connect} does not know the brokers. Trying ${servers}; use --bootstrap-server.`);
  return servers;
}

/**
 * Returns the first server of a connect string that is a substitute. Returns undefined if only a
 * real ZooKeeper responds, or nothing does for a few seconds.
 */
export async function findSubstitute(connect: string): Promise<Address | undefined> {
  const { servers } = parseConnect(connect);
  const startMs = performance.now();
  for (;;) {
    const results = await Promise.all(servers.map(probe));
    if (results.includes('substitute')) return servers[results.indexOf('substitute')];
    if (results.includes('zookeeper')) return undefined;

    const timeoutMs = results.includes('silent')
      ? WAIT_TIMEOUTS.silentHostMs
      : WAIT_TIMEOUTS.missingHostMs;
    if (performance.now() - startMs > timeoutMs) return undefined;
    await sleep(RETRY_MS);
  }
}

async function waitForBrokers(
  substitute: Address,
  connect: string,
  variables: Variables,
): Promise<string> {
  const deadlineMs = performance.now() + BROKER_WAIT_MS;
  while (performance.now() < deadlineMs) {
    const listing = await listBrokers(substitute, connect, variables);
    const brokers = listing?.brokers ?? [];
    const addresses = brokers.map(chooseListener).filter((address) => address !== undefined);
    if (addresses.length > 0) return addresses.map(hostAndPort).join(',');
    await sleep(RETRY_MS);
  }
  throw new OperatorError(`No running broker uses ${connect} as its ZooKeeper.`);
}

/** Prefers PLAINTEXT, because with ZooKeeper the tool needed no password or certificate. */
function chooseListener({ listeners }: RunningBroker): Address | undefined {
  return listeners.find(({ protocol }) => protocol === 'PLAINTEXT') ?? listeners[0];
}

/**
 * Asks a substitute for the running brokers under the chroot path of `connect`. Resolves with
 * undefined if it does not respond.
 */
export function listBrokers(
  substitute: Address,
  connect: string,
  variables: Variables,
): Promise<Listing | undefined> {
  const { chroot } = parseConnect(connect);
  return sendRequest(substitute, 'list', { chroot }, readSecret(variables));
}

/**
 * Returns the ports in this container's listener variables. A container without a broker has none.
 */
export function readLocalBrokerPorts(variables: Variables): string[] {
  const listeners = LISTENER_VARIABLES.map((name) => variables[name]).find(Boolean);
  return listeners?.match(LISTENER_PORTS) ?? [];
}

/**
 * Wraps a transport, so that it connects to the remote bootstrap server instead of an advertised
 * loopback address. A tool that used ZooKeeper also worked if the broker advertised `localhost`.
 */
export function redirectLoopback(transport: Transport): Transport {
  let remoteServer: Transport['bootstrap'][number] | undefined;
  return {
    ...transport,
    async connect(node) {
      // As in Kafka's clients, bootstrap servers have negative ids.
      const isBootstrapServer = node.id < 0;
      if (!isBootstrapServer && isLoopback(node.host)) {
        return transport.connect(remoteServer ?? node);
      }

      const connection = await transport.connect(node);
      if (isBootstrapServer) remoteServer = isLoopback(node.host) ? undefined : node;
      return connection;
    },
  };
}
