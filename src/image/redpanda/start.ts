/** `redpanda start` and `rpk redpanda start` in the image: runs the node of the container. */
import { writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { printError, printLine } from '../../command/output';
import { endpointsOf } from '../../plan/lists';
import { nodePlatform } from '../../platform/node';
import { hostAndPort, isWildcardAddress } from '../../settings/listeners';
import type { Properties } from '../../settings/settings';
import { containerCommand } from '../command';
import { protocolOf } from '../listeners';
import { logLine } from '../log-lines';
import { DEFAULT_CLUSTER_ID } from '../translate';
import { type RedpandaNode, redpandaNode, startFlags } from './settings';

/** Tells `rpk` in the same container the `address` and `protocol` of the node. */
export const addressFile = (): string => join(tmpdir(), 'ottla-rpk.properties');

/** Resolves with false if the words are another command of rpk. Rejects like `containerCommand`. */
export async function startAsRedpanda(command: readonly string[]): Promise<boolean> {
  const flags = startFlags(command);
  if (flags === undefined) return false;
  const node = redpandaNode(flags, { variables: process.env, locate: (path) => path });
  for (const note of node.notes) printError(`ottla: ${note}`);
  await containerCommand(containerArguments(node));
  const { serveReadiness }: typeof import('./readiness') = require('./readiness');
  const { log } = nodePlatform({ level: 'warn', write: (...line) => printLine(logLine(...line)) });
  for (const { host, port } of node.admin) {
    await serveReadiness({ host: host || '0.0.0.0', port }, log);
  }
  return true;
}

function containerArguments(node: RedpandaNode): string[] {
  const properties = inCluster(node, hostname());
  const [own] = endpointsOf(properties, 'listeners');
  invariant(own !== undefined, 'the node has a listener');
  const address = hostAndPort(isWildcardAddress(own.host) ? { ...own, host: '127.0.0.1' } : own);
  try {
    writeFileSync(
      addressFile(),
      `address=${address}\nprotocol=${protocolOf(properties, own.name)}\n`,
    );
  } catch (error) {
    printError(`ottla: rpk in this container needs --brokers: ${errorMessage(error)}`);
  }
  return [...properties].flatMap(([name, value]) => ['--override', `${name}=${value}`]);
}

/**
 * The first seed, or a node without seeds, is the only controller, and listens for the others on
 * Redpanda's port for RPC. Throws OperatorError.
 */
export function inCluster(
  { properties, seeds, rpcPort, advertisedRpc }: RedpandaNode,
  ownHost: string,
): Properties {
  const [seed] = seeds;
  const host = advertisedRpc?.host ?? ownHost;
  const isController =
    seed === undefined || [host, ownHost, 'localhost', '127.0.0.1'].includes(seed.host);
  const protocols = properties.get('listener.security.protocol.map') ?? '';
  const isSecured = protocols.includes('SASL') || properties.has('authorizer.class.name');
  if (isSecured && !isController) {
    throw new OperatorError(
      "SASL with --seeds is not supported: use Kafka's settings for such a cluster.",
    );
  }
  const given = new Map([['node.id', String(isController ? 0 : idOf(host))], ...properties]);
  const advertised = properties.get('advertised.listeners');
  if (isSecured || advertised === undefined || (isController && advertisedRpc === undefined)) {
    if (isController) return given;
    throw new OperatorError('A node with --seeds needs --advertise-kafka-addr.');
  }
  // Redpanda replicates over RPC, so its listeners for Kafka may be useless to the other nodes.
  const listeners = `${properties.get('listeners')},REPLICATION://:0`;
  const told = `${advertised},REPLICATION://${host}:0`;
  return new Map([
    ...given,
    ['process.roles', isController ? 'broker,controller' : 'broker'],
    ['listeners', isController ? `${listeners},CONTROLLER://:${rpcPort}` : listeners],
    [
      'advertised.listeners',
      isController ? `${told},CONTROLLER://${host}:${advertisedRpc?.port}` : told,
    ],
    ['listener.security.protocol.map', `${protocols},REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT`],
    ['inter.broker.listener.name', 'REPLICATION'],
    ['controller.listener.names', 'CONTROLLER'],
    ...(isController
      ? []
      : [['controller.quorum.bootstrap.servers', seeds.map(hostAndPort).join(',')] as const]),
    ['ottla.format.cluster.id', DEFAULT_CLUSTER_ID],
    // No node knows how many others there are.
    ['offsets.topic.replication.factor', '1'],
    ['transaction.state.log.replication.factor', '1'],
    ['transaction.state.log.min.isr', '1'],
    ['share.coordinator.state.topic.replication.factor', '1'],
    ['share.coordinator.state.topic.min.isr', '1'],
  ]);
}

/** Redpanda's cluster hands out ids. Here an id comes from the name, so it survives a restart. */
const idOf = (host: string): number =>
  1 + [...host].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 999_983, 0);
