/** `redpanda start` and `rpk redpanda start` in the image: runs the node of the container. */

import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { ANY_FREE_PORT } from '../../../base/addresses';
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
import { printError } from '../../shared/output';
import { getPrivateFilePath } from '../../shared/ready-file';
import { runContainer } from '../command';
import { ALL_INTERFACES } from '../listeners';
import { formatLogLine, ignoreWriteErrors, printLogLine } from '../log-lines';
import { DEFAULT_CLUSTER_ID } from '../translate';
import { extractStartFlags, hasSasl, type RedpandaNode, readRedpandaNode } from './settings';

/**
 * Redpanda replicates over RPC, so its listeners for Kafka may be useless to the other nodes. They
 * get this listener instead, on a port that the operating system chooses.
 */
const REPLICATION_LISTENER = 'REPLICATION';
const CONTROLLER_LISTENER = 'CONTROLLER';
const CONTROLLER_ID = 0;
/** The parameters of the hash for broker ids. Changing them changes the ids of existing nodes. */
const HASH_MULTIPLIER = 31;
const HASH_MODULUS = 999_983;

/**
 * Starts the node if `command` is `redpanda start`, and resolves with true when it is ready.
 * Resolves with false for any other rpk command. Rejects with an OperatorError or ExitError if the
 * settings are unusable.
 */
export async function startAsRedpanda(command: readonly string[]): Promise<boolean> {
  const flags = extractStartFlags(command);
  if (flags === undefined) return false;
  const node = readRedpandaNode(flags, { variables: process.env, locate: (path) => path });
  for (const note of node.notes) printError(`ottla: ${note}`);

  const plan = planClusterMember(node, hostname());
  writeAddressFile(plan);
  const args = [...toSettings(plan)].flatMap(([name, value]) => ['--override', `${name}=${value}`]);
  await runContainer(args, process.env, node.registries);

  await openAdminPorts(node.adminAddresses);
  printReadyLines(node);
  return true;
}

/**
 * Tells `rpk` in this container how to reach the node. Outside the image there is no such file,
 * because another user could make `rpk` send its password elsewhere.
 */
function writeAddressFile(plan: NodePlan): void {
  const file = getPrivateFilePath(process.env, 'address');
  if (file === undefined) return;
  const [listener] = plan.listeners;
  invariant(listener !== undefined, 'the node has a listener');
  const host = isWildcardAddress(listener.host) ? '127.0.0.1' : listener.host;
  const address = hostAndPort({ host, port: listener.port });
  const protocol = protocolOf(plan, listener.name);
  try {
    writeFileSync(file, `address=${address}\nprotocol=${protocol}\n`);
  } catch (error) {
    printError(`ottla: rpk in this container needs --brokers: ${errorMessage(error)}`);
  }
}

async function openAdminPorts(addresses: readonly Address[]): Promise<void> {
  // Every rpk command loads this file, but only `start` needs an HTTP server.
  const { serveReadiness }: typeof import('./readiness') = require('./readiness');
  const { log } = nodePlatform({ level: 'warn', write: printLogLine });
  for (const { host, port } of addresses) {
    await serveReadiness({ host: host || '0.0.0.0', port }, log);
  }
}

/** Tests wait for one of these lines. Redpanda logs them in this order, on standard error. */
function printReadyLines({ plan, registries }: RedpandaNode): void {
  const print = (line: string): void => printError(formatLogLine('info', line));
  ignoreWriteErrors(process.stderr);
  if (registries.length > 0) {
    print(`Started Schema Registry listening at ${registries.map(hostAndPort).join(', ')}`);
  }
  print(`Started Kafka API server listening at ${plan.listeners.map(hostAndPort).join(', ')}`);
  print('Successfully started Redpanda! It is ottla.');
}

/**
 * Gives the node its place in a KRaft cluster. The first seed, or a node without seeds, is the only
 * controller, and listens for the others on Redpanda's port for RPC. Throws an OperatorError if any
 * other node has SASL or ACLs, or advertises no address.
 */
export function planClusterMember(node: RedpandaNode, containerHost: string): NodePlan {
  const [firstSeed] = node.seeds;
  const rpcHost = node.advertisedRpc?.host ?? containerHost;
  // Ports are not compared, so each node of a cluster needs a host name of its own.
  const ownHosts = [rpcHost, containerHost, 'localhost', '127.0.0.1'];
  const isController = firstSeed === undefined || ownHosts.includes(firstSeed.host);
  return isController ? planController(node) : planBroker(node, rpcHost);
}

function planController(node: RedpandaNode): NodePlan {
  const { advertisedRpc, rpcPort } = node;
  const plan = withDefaults(node.plan, [['node.id', String(CONTROLLER_ID)]]);
  // Other nodes need advertised addresses to join, and their listeners would bypass SASL and ACLs.
  const isStandalone =
    isSecured(plan) || plan.advertised.length === 0 || advertisedRpc === undefined;
  if (isStandalone) return plan;

  const memberPlan = addClusterSettings(plan, advertisedRpc.host);
  const advertised = [...memberPlan.advertised, { ...advertisedRpc, name: CONTROLLER_LISTENER }];
  // No node knows how many others there are, so each one is completed on its own.
  return completeSingleNode(
    { ...memberPlan, advertised },
    { controllers: 1, host: ALL_INTERFACES, controllerPort: () => rpcPort },
  );
}

function planBroker(node: RedpandaNode, rpcHost: string): NodePlan {
  if (isSecured(node.plan)) {
    throw new OperatorError(
      "SASL with --seeds is not supported: use Kafka's settings for such a cluster.",
    );
  }
  const plan = withDefaults(node.plan, [['node.id', String(deriveBrokerId(rpcHost))]]);
  if (plan.advertised.length === 0) {
    throw new OperatorError('A node with --seeds needs --advertise-kafka-addr.');
  }

  const memberPlan = addClusterSettings({ ...plan, bootstrapServers: node.seeds }, rpcHost);
  return completeSingleNode(memberPlan, {
    controllers: 0,
    host: ALL_INTERFACES,
    controllerPort: () => node.rpcPort,
  });
}

function addClusterSettings(plan: NodePlan, rpcHost: string): NodePlan {
  const listener = { name: REPLICATION_LISTENER, port: ANY_FREE_PORT };
  let memberPlan: NodePlan = {
    ...plan,
    listeners: [...plan.listeners, { ...listener, host: ALL_INTERFACES }],
    advertised: [...plan.advertised, { ...listener, host: rpcHost }],
  };
  memberPlan = withProtocol(memberPlan, REPLICATION_LISTENER, 'PLAINTEXT');
  memberPlan = withProtocol(memberPlan, CONTROLLER_LISTENER, 'PLAINTEXT');
  return withSettings(memberPlan, [
    ['inter.broker.listener.name', REPLICATION_LISTENER],
    ['ottla.format.cluster.id', DEFAULT_CLUSTER_ID],
  ]);
}

function isSecured({ protocols, settings }: NodePlan): boolean {
  return hasSasl(protocols) || settings.has('authorizer.class.name');
}

/**
 * Redpanda assigns node ids, but KRaft needs one up front. A hash of the host survives restarts.
 * If the hashes of two hosts collide, the user has to set `--node-id`.
 */
function deriveBrokerId(host: string): number {
  let hash = 0;
  for (const char of host) hash = (hash * HASH_MULTIPLIER + char.charCodeAt(0)) % HASH_MODULUS;
  return CONTROLLER_ID + 1 + hash;
}
