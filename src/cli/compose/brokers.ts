/** Finds the services that run a node of Kafka or Redpanda, their settings, and their clusters. */

import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { isLoopback } from '../../base/addresses';
import { splitList } from '../../base/split-list';
import { type NodePlan, toSettings, withoutSettings } from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import { REGISTRY_PORT } from '../../settings/http-port';
import { redpandaNode, splitRpkArgs, startFlags } from '../container/redpanda/settings';
import { isRegistry } from '../container/registry/settings';
import { translate } from '../container/translate';
import { readProperties } from '../shared/properties-file';
import { settingsOf } from '../shared/values';
import type { Service } from './file';
import { mountedPath } from './mounts';
import { type Call, callsOf } from './shell';
import { UNKNOWN } from './shell-words';
import { checkIdentity, checkUnset, withServiceContext } from './validation';
import type { Variables } from './variables';

export interface ComposeNode {
  readonly service: Service;
  readonly variables: Variables;
  /** The node's plan inside the container, but without its data directories. */
  readonly plan: NodePlan;
  /** The controllers, ZooKeeper servers or seeds that it names. */
  readonly peers: readonly string[];
  /** The ports in the container on which it serves the schema registry. */
  readonly registryPorts: readonly number[];
  readonly notes: readonly string[];
}

const BROKER_IMAGE =
  /(^|\/)(ottla|kafka|kafka-native|cp-(enterprise-)?kafka|cp-server|confluent-local)([:@]|$)/;
const BITNAMI_IMAGE = /(^|\/)bitnami\w*\//;
const REDPANDA_IMAGE = /(^|\/)redpanda([:@]|$)/;
const REGISTRY_IMAGE = /(^|\/)(ottla|cp-schema-registry)([:@]|$)/;
const BROKER_VARIABLE =
  /^KAFKA_(CFG_)?(PROCESS_ROLES|(ADVERTISED_)?LISTENERS|ADVERTISED_HOST_NAME)$/;
export const START_PROGRAM =
  /^(run|launch|kafka-server-start|start-kafka|(.*[-_])?entrypoint|ottla)$/;
const CLIENT_PROGRAM = /^(kafka-(?!storage)|rpk$|sleep$|tail$)/;
/** These are paths in the container. On this machine, they could hold the data of a real Kafka. */
const DIR_SETTINGS = ['log.dirs', 'log.dir', 'metadata.log.dir'];

export const isZookeeper = ({ name, image }: Service): boolean =>
  /zookeeper/i.test(`${name} ${image.replace(/:[^/]*$/, '')}`) || /^(zk|zoo)[-_]?\d*$/.test(name);

export const hasKafkaImage = ({ image }: Service): boolean =>
  BROKER_IMAGE.test(image) || REDPANDA_IMAGE.test(image);

/** A service that only runs tools has the same image, but none of the variables. */
export const runsRegistry = ({ image, variables, hosts }: Service): boolean =>
  REGISTRY_IMAGE.test(image) && isRegistry(variables, hosts);

/** Empty if there is none. */
export function findBrokers(services: readonly Service[]): Service[] {
  const candidates = services.filter((service) => !runsRegistry(service));
  const all = candidates.map((service) => {
    const calls = callsOf(service, service.command);
    const runs = (pattern: RegExp) => calls.some(({ program }) => pattern.test(program));
    // A container that creates topics has the same image, and often the same variables.
    const starts = service.command.length === 0 || runs(START_PROGRAM);
    const hasVariables = Object.keys(service.variables).some((name) => BROKER_VARIABLE.test(name));
    return {
      service,
      isRedpanda: redpandaFlags(service) !== undefined,
      hasImage: BROKER_IMAGE.test(service.image),
      isConfigured: hasVariables && (starts || !runs(CLIENT_PROGRAM)),
      starts: starts && !isZookeeper(service),
    };
  });
  // An application can share its `env_file` with the broker. So only the best matches count.
  const kinds = [
    all.filter(({ hasImage, isConfigured }) => hasImage && isConfigured),
    all.filter(({ isConfigured }) => isConfigured),
    all.filter(({ hasImage, starts }) => hasImage && starts),
  ];
  const surest = kinds.find((kind) => kind.length > 0) ?? [];
  return all.filter((one) => one.isRedpanda || surest.includes(one)).map(({ service }) => service);
}

/** Undefined unless the service starts Redpanda. */
function redpandaFlags(service: Service): string[] | undefined {
  const { image, command } = service;
  const isRedpanda = REDPANDA_IMAGE.test(image);
  if (command.length === 0) return isRedpanda ? [] : undefined;
  return callsOf(service, command)
    .map(({ program, args }) => (program === 'entrypoint' ? args : [program, ...args]))
    .filter((words) => isRedpanda || splitRpkArgs(words).includes('redpanda'))
    .map(startFlags)
    .find((flags) => flags !== undefined);
}

/** `overriding` are variables of the shell. Throws an Error that names the service. */
export function readNode(service: Service, overriding: Variables, log: Logger): ComposeNode {
  return withServiceContext(service, () => {
    const [problem] = service.problems;
    if (problem !== undefined) throw new Error(problem);
    const locate = (path: string) => mountedPath(service.mounts, path);
    const flags = redpandaFlags(service);
    if (flags === undefined) return kafkaNode(service, overriding, log);
    const { variables } = service;
    const { plan, seeds, registries, notes } = redpandaNode(flags, { variables, locate });
    return {
      service,
      variables,
      plan,
      peers: seeds.map(({ host }) => host),
      registryPorts: registries.map(({ port }) => port),
      notes,
    };
  });
}

function kafkaNode(service: Service, overriding: Variables, log: Logger): ComposeNode {
  const notes = checkUnset(service);
  const locate = (path: string) =>
    mountedPath(service.mounts, posix.resolve(service.workingDir, path));
  const calls = callsOf(service, service.command);
  const start = calls.filter(({ program }) => START_PROGRAM.test(program)).at(-1);
  const isKnown = ([name, value = '']: readonly [string, string | undefined]): boolean => {
    if (!value.includes(UNKNOWN)) return true;
    notes.push(
      `ottla does not run its command, so it does not know the value assigned to ${name}.`,
    );
    return false;
  };
  const exported = Object.entries(start?.exported ?? {}).filter(([name]) =>
    /^KAFKA_|^CLUSTER_ID$/.test(name),
  );
  const variables = withoutCommands({
    // The image itself sets this variable.
    ...(BITNAMI_IMAGE.test(service.image) && { BITNAMI_APP_NAME: 'kafka' }),
    ...service.variables,
    ...Object.fromEntries(exported.filter(isKnown)),
    ...overriding,
  });
  const [path, ...rest] = start?.program === 'kafka-server-start' ? start.args : [];
  const file = path === undefined ? undefined : locate(path);
  const overrides = [
    ...settingsOf(
      rest.filter((word) => word.includes('=')),
      '--override',
    ),
  ];
  const { plan: all, zookeeper = '' } = translate(
    {
      variables,
      locate,
      file: file !== undefined && existsSync(file) ? readProperties(file) : undefined,
      overrides: new Map([...overrides, ...scramUsers(calls)].filter(isKnown)),
    },
    log,
  );
  checkIdentity(toSettings(all));
  const plan = withoutSettings(all, DIR_SETTINGS);
  const [servers, root = ''] = zookeeper.split(/(?=\/.)/);
  const addresses =
    plan.roles.length > 0
      ? [...plan.voters, ...plan.bootstrapServers].map(({ host, port }) => [host, port] as const)
      : splitList(servers).map((server) => server.split(':'));
  const peers = addresses.flatMap(([host = '', port]) => {
    if (!isLoopback(host)) return host + root;
    return service.isOnHostNetwork ? `localhost:${port}${root}` : [];
  });
  const registryPorts = splitList(plan.settings.get(REGISTRY_PORT)).map(Number);
  return { service, variables, plan, peers, registryPorts, notes };
}

/**
 * wurstmeister/kafka runs commands that find the host and the published port. Outside a container
 * they must not run, and the results are known. `addresses.ts` corrects the port.
 */
function withoutCommands(variables: Variables): Variables {
  const answered = (value = '') =>
    value.replaceAll('_{HOSTNAME_COMMAND}', 'localhost').replaceAll('_{PORT_COMMAND}', '0');
  return Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [name, answered(value)]),
  );
}

/** The users of `kafka-storage format --add-scram`. */
function scramUsers(calls: readonly Call[]): [string, string][] {
  const users = calls
    .filter(({ program }) => program === 'kafka-storage')
    .flatMap(({ args }) =>
      args.filter((_word, at) => ['--add-scram', '-S'].includes(args[at - 1] ?? '')),
    );
  return users.length === 0 ? [] : [['ottla.format.add.scram', users.join('\n')]];
}

/** Nodes belong to one cluster if one names the other, or if both name the same peer. */
export function clustersOf<Node extends ComposeNode>(nodes: readonly Node[]): Node[][] {
  const names = (one: ComposeNode, other: ComposeNode): boolean =>
    one.peers.some((peer) => other.peers.includes(peer) || other.service.hosts.includes(peer));
  const clusters: Node[][] = [];
  for (const first of nodes) {
    if (clusters.flat().includes(first)) continue;
    const members = new Set([first]);
    for (const member of members) {
      for (const other of nodes)
        if (names(member, other) || names(other, member)) members.add(other);
    }
    clusters.push(nodes.filter((node) => members.has(node)));
  }
  return clusters;
}
