/** Finds the brokers for a tool that has `--zookeeper` instead of `--bootstrap-server`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isLoopback } from '../../../base/addresses';
import { OperatorError } from '../../../base/operator-error';
import { type Address, hostAndPort } from '../../../settings/listeners';
import type { Transport } from '../../../tools/admin/transport';
import { parseConnect, probe, sendRequest, WAIT_TIMEOUTS } from './messages';
import { secretOf } from './secret';

type Variables = Readonly<Record<string, string | undefined>>;

const RETRY_MS = 100;
const BROKER_WAIT_MS = 60_000;
/** What nearly all compose files call their broker. */
const USUAL_BROKERS = ['kafka:9092', 'kafka:29092', 'broker:29092', 'broker:9092'];

/** Undefined if a real ZooKeeper is at that address, or nothing for a few seconds. */
export async function findSubstitute(connect: string): Promise<Address | undefined> {
  const { servers } = parseConnect(connect);
  for (const startMs = performance.now(); ; await sleep(RETRY_MS)) {
    const findings = await Promise.all(servers.map(probe));
    if (findings.includes('substitute')) return servers[findings.indexOf('substitute')];
    const patienceMs = findings.includes('silent') ? WAIT_TIMEOUTS.silent : WAIT_TIMEOUTS.missing;
    if (findings.includes('zookeeper') || performance.now() - startMs > patienceMs)
      return undefined;
  }
}

export const listBrokers = (substitute: Address, connect: string, variables: Variables) =>
  sendRequest(substitute, 'list', { chroot: parseConnect(connect).chroot }, secretOf(variables));

/**
 * The bootstrap servers for the value of `--zookeeper`. Only a substitute knows them. Without one,
 * they are the broker of this container or a guess, and `warn` says so. A guess can be another
 * cluster. So outside the image, and for a command that `deletes`, it throws an OperatorError.
 */
export async function bootstrapServersBehind(
  connect: string,
  variables: Variables,
  warn: (line: string) => void,
  deletes = false,
): Promise<string> {
  const substitute = await findSubstitute(connect);
  if (substitute === undefined) {
    const own = ownListeners(variables).map((port) => `localhost:${port}`);
    const isInImage = variables.OTTLA_READY_FILE !== undefined;
    if (!isInImage || (deletes && own.length === 0)) {
      throw new OperatorError(`${connect} does not know the brokers: use --bootstrap-server.`);
    }
    const servers = (own.length > 0 ? own : ['localhost:9092', ...USUAL_BROKERS]).join(',');
    warn(`${connect} does not know the brokers. Trying ${servers}; use --bootstrap-server.`);
    return servers;
  }
  for (const startMs = performance.now(); performance.now() - startMs < BROKER_WAIT_MS; ) {
    const { brokers = [] } = (await listBrokers(substitute, connect, variables)) ?? {};
    // With ZooKeeper, the tool needed neither a password nor a certificate.
    const addresses = brokers.flatMap(
      ({ listeners }) =>
        listeners.find((one) => one.protocol === 'PLAINTEXT') ?? listeners[0] ?? [],
    );
    if (addresses.length > 0) return addresses.map(hostAndPort).join(',');
    await sleep(RETRY_MS);
  }
  throw new OperatorError(`No running broker uses ${connect} as its ZooKeeper.`);
}

/** The ports of the broker that the variables of this container describe. */
export function ownListeners(variables: Variables): string[] {
  const names = ['CFG_LISTENERS', 'LISTENERS', 'CFG_ADVERTISED_LISTENERS', 'ADVERTISED_LISTENERS'];
  const text = names.map((name) => variables[`KAFKA_${name}`]).find(Boolean) ?? '';
  return text.match(/(?<=:)\d+\b/g) ?? [];
}

/**
 * A tool that used ZooKeeper also worked if the only broker advertises `localhost`. So instead of
 * that address, this transport uses the one at which it has reached the broker.
 */
export function ignoringLoopback(transport: Transport): Transport {
  let reached: Transport['bootstrap'][number] | undefined;
  return {
    ...transport,
    async connect(node) {
      const isUnreachable = node.id >= 0 && isLoopback(node.host);
      if (isUnreachable && reached && !isLoopback(reached.host)) return transport.connect(reached);
      const connection = await transport.connect(node);
      if (node.id < 0) reached = node;
      return connection;
    },
  };
}
