/** `redpanda start` and `rpk redpanda start` in the image: runs the node of the container. */

import { writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { invariant } from '../../../base/invariant';
import { OperatorError } from '../../../base/operator-error';
import { errorMessage } from '../../../base/system-error';
import { completeSingleNode } from '../../../broker/plan/complete-plans';
import {
  type NodePlan,
  protocolOf,
  toSettings,
  withDefaults,
  withProtocol,
  withSettings,
} from '../../../broker/plan/node-plan';
import { nodePlatform } from '../../../platform/node';
import { type Address, hostAndPort, isWildcardAddress } from '../../../settings/listeners';
import { printError, printLine } from '../../shared/output';
import { containerCommand } from '../command';
import { logLine } from '../log-lines';
import { DEFAULT_CLUSTER_ID } from '../translate';
import { type RedpandaNode, redpandaNode, startFlags } from './settings';

/** Tells `rpk` in the same container the `address` and `protocol` of the node. */
export const addressFile = (): string => join(tmpdir(), 'ottla-rpk.properties');

/** Resolves with false for any other rpk command. Rejects like `containerCommand`. */
export async function startAsRedpanda(command: readonly string[]): Promise<boolean> {
  const flags = startFlags(command);
  if (flags === undefined) return false;
  const node = redpandaNode(flags, { variables: process.env, locate: (path) => path });
  for (const note of node.notes) printError(`ottla: ${note}`);
  await containerCommand(containerArguments(node), process.env, node.registries);
  const { serveReadiness }: typeof import('./readiness') = require('./readiness');
  const { log } = nodePlatform({ level: 'warn', write: (...line) => printLine(logLine(...line)) });
  for (const { host, port } of node.admin) {
    await serveReadiness({ host: host || '0.0.0.0', port }, log);
  }
  // A closed standard output loses log lines, but must not stop the broker.
  process.stderr.on('error', () => undefined);
  for (const line of readyLines(node)) printError(logLine('info', line));
  return true;
}

/** Tests wait for one of these lines. Redpanda logs them in this order, on standard error. */
function readyLines({ plan, registries }: RedpandaNode): string[] {
  const started = (what: string, addresses: readonly Address[]) =>
    `Started ${what} listening at ${addresses.map(hostAndPort).join(', ')}`;
  return [
    ...(registries.length > 0 ? [started('Schema Registry', registries)] : []),
    started('Kafka API server', plan.listeners),
    'Successfully started Redpanda! It is ottla.',
  ];
}

function containerArguments(node: RedpandaNode): string[] {
  const plan = inCluster(node, hostname());
  const [own] = plan.listeners;
  invariant(own !== undefined, 'the node has a listener');
  const address = hostAndPort(isWildcardAddress(own.host) ? { ...own, host: '127.0.0.1' } : own);
  try {
    writeFileSync(addressFile(), `address=${address}\nprotocol=${protocolOf(plan, own.name)}\n`);
  } catch (error) {
    printError(`ottla: rpk in this container needs --brokers: ${errorMessage(error)}`);
  }
  return [...toSettings(plan)].flatMap(([name, value]) => ['--override', `${name}=${value}`]);
}

/**
 * The first seed, or a node without seeds, is the only controller, and listens for the others on
 * Redpanda's port for RPC. Throws OperatorError.
 */
export function inCluster(
  { plan, seeds, rpcPort, advertisedRpc }: RedpandaNode,
  ownHost: string,
): NodePlan {
  const [seed] = seeds;
  const host = advertisedRpc?.host ?? ownHost;
  const isController =
    seed === undefined || [host, ownHost, 'localhost', '127.0.0.1'].includes(seed.host);
  const isSecured =
    plan.protocols.some(({ protocol }) => protocol !== 'PLAINTEXT') ||
    plan.settings.has('authorizer.class.name');
  if (isSecured && !isController) {
    throw new OperatorError(
      "SASL with --seeds is not supported: use Kafka's settings for such a cluster.",
    );
  }
  const given = withDefaults(plan, [['node.id', String(isController ? 0 : idOf(host))]]);
  if (isSecured || plan.advertised.length === 0 || (isController && advertisedRpc === undefined)) {
    if (isController) return given;
    throw new OperatorError('A node with --seeds needs --advertise-kafka-addr.');
  }
  // Redpanda replicates over RPC, so its listeners for Kafka may be useless to the other nodes.
  const name = 'REPLICATION';
  const ofController =
    isController && advertisedRpc ? [{ ...advertisedRpc, name: 'CONTROLLER' }] : [];
  const member = withSettings(
    {
      ...withProtocol(withProtocol(given, name, 'PLAINTEXT'), 'CONTROLLER', 'PLAINTEXT'),
      listeners: [...plan.listeners, { name, host: '', port: 0 }],
      advertised: [...plan.advertised, { name, host, port: 0 }, ...ofController],
      bootstrapServers: isController ? [] : seeds,
    },
    [
      ['inter.broker.listener.name', name],
      ['ottla.format.cluster.id', DEFAULT_CLUSTER_ID],
    ],
  );
  // No node knows how many others there are, so each one counts only itself.
  return completeSingleNode(member, {
    controllers: Number(isController),
    host: '',
    controllerPort: () => rpcPort,
  });
}

/** A Redpanda cluster assigns ids. Here an id comes from the name, so it survives a restart. */
const idOf = (host: string): number =>
  1 + [...host].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 999_983, 0);
