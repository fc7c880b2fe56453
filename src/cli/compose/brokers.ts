/**
 * Finds the services of a compose file that run a node of Kafka or Redpanda, reads the settings
 * that each would have in its container, and groups the nodes into clusters.
 */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { isLoopback } from '../../base/addresses';
import { splitList } from '../../base/split-list';
import {
  type NodePlan,
  toSettings,
  withDefaults,
  withoutSettings,
} from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import { REGISTRY_PORT } from '../../settings/http-port';
import { extractStartFlags, readRedpandaNode, splitRpkArgs } from '../container/redpanda/settings';
import { isRegistry } from '../container/registry/settings';
import { namesKafkaListeners, translate } from '../container/translate';
import { readProperties } from '../shared/properties-file';
import { parseSettingPairs, splitOption } from '../shared/values';
import type { Service } from './file';
import { findHostPath } from './mounts';
import { type Call, findCalls } from './shell';
import { UNKNOWN } from './shell-words';
import { checkIdentity, checkUnsetReferences, withServiceContext } from './validation';
import type { Variables } from './variables';
import { IMAGE_ADVICE, listServerArgs } from './written-settings';

/** A broker or controller, as the compose file describes it. */
export interface ComposeNode {
  readonly service: Service;
  /** The environment of the node, including what its command exports. */
  readonly variables: Variables;
  /** The node's plan inside the container, but without its data directories. */
  readonly plan: NodePlan;
  /**
   * The controllers, ZooKeeper servers or Redpanda seeds in the node's settings. Each is a host, or
   * `localhost:PORT` on the host's network, followed by any ZooKeeper chroot.
   */
  readonly peers: readonly string[];
  /** The ports in the container on which it serves the schema registry. */
  readonly registryPorts: readonly number[];
  /** The properties file that the command names, if no mount has it. */
  readonly missingFile?: string | undefined;
  /** Warnings for the user, in complete sentences. */
  readonly notes: readonly string[];
}

// These patterns accept an image from any registry, with any tag or digest.
const BROKER_IMAGE =
  /(^|\/)(ottla|kafka|kafka-native|cp-(enterprise-)?kafka|cp-server|confluent-local)([:@]|$)/;
const BITNAMI_IMAGE = /(^|\/)bitnami\w*\//;
const WURSTMEISTER_IMAGE = /(^|\/)wurstmeister\/kafka([:@]|$)/;
const REDPANDA_IMAGE = /(^|\/)redpanda([:@]|$)/;
const REGISTRY_IMAGE = /(^|\/)(ottla|cp-schema-registry)([:@]|$)/;
const IMAGE_TAG = /:[^/]*$/;

/** Matches service names such as `zk`, `zk-1` and `zoo2`. */
const SHORT_ZOOKEEPER_NAME = /^(zk|zoo)[-_]?\d*$/;
/** Captures `/a/b` in `host:2181/a/b`, so that `split` keeps it. */
const CHROOT = /(\/.+)/;
/** Matches the variables that configure a broker, but no client. */
const BROKER_VARIABLE =
  /^KAFKA_(CFG_)?(PROCESS_ROLES|(ADVERTISED_)?LISTENERS|ADVERTISED_HOST_NAME)$/;
/** Matches the programs with which the images start a broker. */
export const START_PROGRAM =
  /^(run|launch|kafka-server-start|start-kafka|(.*[-_])?entrypoint|ottla)$/;
/** Matches the programs of a container that only runs tools, or idles. */
const CLIENT_PROGRAM = /^(kafka-(?!storage)|rpk$|sleep$|tail$)/;
/** These are paths in the container. On this machine, they could hold the data of a real Kafka. */
const DIR_SETTINGS = ['log.dirs', 'log.dir', 'metadata.log.dir'];
/** In most images, `/var/run` is a link to `/run`. */
const DOCKER_SOCKETS = ['/var/run/docker.sock', '/run/docker.sock'];

/** Returns the services that run a broker or controller, in the order of the file. */
export function findBrokers(services: readonly Service[]): Service[] {
  const candidates = services.filter((service) => !runsRegistry(service));
  const kafkaServices = findKafkaServices(candidates);
  return candidates.filter(
    (service) => kafkaServices.includes(service) || findRedpandaFlags(service) !== undefined,
  );
}

/**
 * Reads the node that a service of `findBrokers` runs. For Kafka, `variableOverrides` replace the
 * variables of the service. Throws an OperatorError that names the service.
 */
export function readNode(service: Service, variableOverrides: Variables, log: Logger): ComposeNode {
  return withServiceContext(service, () => {
    // Any problem prevents the start, so the error names only the first.
    const [problem] = service.problems;
    if (problem !== undefined) throw new Error(problem);

    const redpandaFlags = findRedpandaFlags(service);
    if (redpandaFlags !== undefined) return readRedpandaService(service, redpandaFlags);
    return readKafkaService(service, variableOverrides, log);
  });
}

/** Whether a variable, flag or mounted file names listeners. Call `readNode` first. */
export function namesListeners(service: Service, variables: Variables): boolean {
  const flags = findRedpandaFlags(service);
  if (flags === undefined) return namesKafkaListeners(readContainer(service, variables).container);
  const locate = (path: string) => findHostPath(service.mounts, path);
  return readRedpandaNode(flags, { variables, locate }).namesListeners;
}

/** Groups the nodes. Two belong together if one names the other, or both name the same peer. */
export function groupIntoClusters<Node extends ComposeNode>(nodes: readonly Node[]): Node[][] {
  const clusters: Node[][] = [];
  for (const firstNode of nodes) {
    if (clusters.some((cluster) => cluster.includes(firstNode))) continue;

    // The iteration also visits the members that it adds.
    const members = new Set([firstNode]);
    for (const member of members) {
      for (const node of nodes) {
        if (refersTo(member, node) || refersTo(node, member)) members.add(node);
      }
    }
    clusters.push(nodes.filter((node) => members.has(node)));
  }
  return clusters;
}

/** Whether the name or the image of the service suggests ZooKeeper. */
export function looksLikeZooKeeper({ name, image }: Service): boolean {
  const repository = image.replace(IMAGE_TAG, '');
  return /zookeeper/i.test(`${name} ${repository}`) || SHORT_ZOOKEEPER_NAME.test(name);
}

/** Whether the service has an image of Kafka or Redpanda, whatever it runs in it. */
export function hasKafkaImage({ image }: Service): boolean {
  return BROKER_IMAGE.test(image) || REDPANDA_IMAGE.test(image);
}

/** Whether the service runs a schema registry, and not just the tools in a registry's image. */
export function runsRegistry({ image, variables, hosts }: Service): boolean {
  return REGISTRY_IMAGE.test(image) && isRegistry(variables, hosts);
}

function refersTo(node: ComposeNode, other: ComposeNode): boolean {
  return node.peers.some(
    (peer) => other.peers.includes(peer) || other.service.hosts.includes(peer),
  );
}

/**
 * Prefers services with both a broker's variables and its image, then those with the variables,
 * then those with the image. An application can share its `env_file` with the broker.
 */
function findKafkaServices(services: readonly Service[]): Service[] {
  const configuredServices = services.filter(isConfiguredAsBroker);
  const bestMatches = configuredServices.filter(({ image }) => BROKER_IMAGE.test(image));
  if (bestMatches.length > 0) return bestMatches;
  if (configuredServices.length > 0) return configuredServices;
  return services.filter(
    (service) =>
      BROKER_IMAGE.test(service.image) && startsServer(service) && !looksLikeZooKeeper(service),
  );
}

function isConfiguredAsBroker(service: Service): boolean {
  if (!Object.keys(service.variables).some((name) => BROKER_VARIABLE.test(name))) return false;
  // A container that creates topics has the same image, and often the same variables.
  return startsServer(service) || !runsProgram(service, CLIENT_PROGRAM);
}

function startsServer(service: Service): boolean {
  return service.command.length === 0 || runsProgram(service, START_PROGRAM);
}

function runsProgram(service: Service, pattern: RegExp): boolean {
  return findCalls(service, service.command).some(({ program }) => pattern.test(program));
}

/** Returns the flags of `redpanda start`, or undefined if the service does not start Redpanda. */
function findRedpandaFlags(service: Service): string[] | undefined {
  const hasRedpandaImage = REDPANDA_IMAGE.test(service.image);
  if (service.command.length === 0) return hasRedpandaImage ? [] : undefined;
  return findCalls(service, service.command)
    .map(({ program, args }) => (program === 'entrypoint' ? args : [program, ...args]))
    .filter((words) => hasRedpandaImage || splitRpkArgs(words).includes('redpanda'))
    .map(extractStartFlags)
    .find((flags) => flags !== undefined);
}

function readRedpandaService(service: Service, flags: string[]): ComposeNode {
  const { variables, mounts } = service;
  const locate = (path: string) => findHostPath(mounts, path);
  const { plan, seeds, registries, notes } = readRedpandaNode(flags, { variables, locate });
  const peers = seeds.map(({ host }) => host);
  const registryPorts = registries.map(({ port }) => port);
  return { service, variables, plan, peers, registryPorts, notes };
}

function readKafkaService(
  service: Service,
  variableOverrides: Variables,
  log: Logger,
): ComposeNode {
  const referenceNotes = checkUnsetReferences(service);
  const { container, missingFile, commandNotes } = readContainer(service, variableOverrides);
  const translation = translate(container, log);
  checkIdentity(toSettings(translation.plan));

  let plan = withoutSettings(translation.plan, DIR_SETTINGS);
  // This image starts from Kafka's sample `server.properties`, which turns the delay off.
  if (WURSTMEISTER_IMAGE.test(service.image)) {
    plan = withDefaults(plan, [['group.initial.rebalance.delay.ms', '0']]);
  }
  const peers = listPeers(service, plan, translation.zookeeper);
  const registryPorts = splitList(plan.settings.get(REGISTRY_PORT)).map(Number);
  const notes = [...referenceNotes, ...commandNotes];
  const { variables } = container;
  return { service, variables, plan, peers, registryPorts, missingFile, notes };
}

/** Collects the sources of a Kafka node's settings. */
function readContainer(service: Service, variableOverrides: Variables) {
  const calls = findCalls(service, service.command);
  // A server runs until the container stops, so earlier matches count as setup scripts.
  const startCall = calls.filter(({ program }) => START_PROGRAM.test(program)).at(-1);
  const exported = separateUnknownValues(findKafkaExports(startCall));
  const variables = replaceCommandPlaceholders({
    // Bitnami's image sets this variable itself.
    ...(BITNAMI_IMAGE.test(service.image) && { BITNAMI_APP_NAME: 'kafka' }),
    ...service.variables,
    ...Object.fromEntries(exported.knownValues),
    ...variableOverrides,
  });
  // `placeNodes` replaces the port 0 with the published one.
  if (asksDockerForPort(service, variables)) variables.KAFKA_ADVERTISED_PORT = '0';

  const locate = (path: string) =>
    findHostPath(service.mounts, posix.resolve(service.workingDir, path));
  const [propertiesPath, ...flags] = listServerArgs(startCall);
  const hostPath = propertiesPath === undefined ? undefined : locate(propertiesPath);
  // A properties file that exists only in the image cannot be read, so it adds no settings.
  const file = hostPath && existsSync(hostPath) ? readProperties(hostPath) : undefined;
  const overrides = separateUnknownValues(findOverrides(flags, calls));
  return {
    container: { variables, locate, file, overrides: overrides.knownValues },
    missingFile: file === undefined ? propertiesPath : undefined,
    commandNotes: [...exported.notes, ...overrides.notes],
  };
}

/** With Docker's socket, wurstmeister/kafka advertises its published port by default. */
function asksDockerForPort({ image, mounts }: Service, variables: Variables): boolean {
  const { KAFKA_ADVERTISED_PORT, KAFKA_LISTENERS, KAFKA_ADVERTISED_LISTENERS } = variables;
  if (KAFKA_ADVERTISED_PORT || KAFKA_LISTENERS || KAFKA_ADVERTISED_LISTENERS) return false;
  const hasSocket = DOCKER_SOCKETS.some((path) => findHostPath(mounts, path) !== undefined);
  return WURSTMEISTER_IMAGE.test(image) && hasSocket;
}

function findKafkaExports(startCall: Call | undefined): Map<string, string> {
  const variables = Object.entries(startCall?.exported ?? {});
  return new Map(variables.filter(([name]) => name.startsWith('KAFKA_') || name === 'CLUSTER_ID'));
}

/** Returns the settings from `--override`, and the users of `kafka-storage format --add-scram`. */
function findOverrides(
  serverFlags: readonly string[],
  calls: readonly Call[],
): Map<string, string> {
  const assignments = serverFlags.flatMap(splitOption).filter((word) => word.includes('='));
  const overrides = new Map(parseSettingPairs(assignments, '--override'));
  const scramUsers = calls.flatMap(findScramUsers);
  if (scramUsers.length > 0) overrides.set('ottla.format.add.scram', scramUsers.join('\n'));
  return overrides;
}

function findScramUsers({ program, args }: Call): string[] {
  if (program !== 'kafka-storage') return [];
  const words = args.flatMap(splitOption);
  return words.filter(
    (_word, index) => words[index - 1] === '--add-scram' || words[index - 1] === '-S',
  );
}

/** Returns the known values, and a note for each value that only a running shell knows. */
function separateUnknownValues(values: ReadonlyMap<string, string>): {
  knownValues: Map<string, string>;
  notes: string[];
} {
  const notes: string[] = [];
  const knownValues = new Map<string, string>();
  for (const [name, value] of values) {
    if (value.includes(UNKNOWN)) {
      notes.push(
        `ottla does not run its command, so it does not know the value assigned to ${name}. ` +
          IMAGE_ADVICE,
      );
    } else {
      knownValues.set(name, value);
    }
  }
  return { knownValues, notes };
}

/**
 * wurstmeister/kafka runs commands that find the host and the published port. Outside a container
 * they must not run, and the results are known. `placeNodes` later corrects the port.
 */
function replaceCommandPlaceholders(variables: Variables): Variables {
  const replace = (value = '') =>
    value.replaceAll('_{HOSTNAME_COMMAND}', 'localhost').replaceAll('_{PORT_COMMAND}', '0');
  return Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [name, replace(value)]),
  );
}

/** Each peer includes ZooKeeper's chroot, because several clusters can share one ZooKeeper. */
function listPeers(service: Service, plan: NodePlan, zookeeperConnect = ''): string[] {
  const [servers, chroot = ''] = zookeeperConnect.split(CHROOT);
  const zookeepers = splitList(servers).map((server) => {
    const [host = '', port] = server.split(':');
    return { host, port };
  });
  const usesKraft = plan.roles.length > 0;
  const addresses = usesKraft ? [...plan.voters, ...plan.bootstrapServers] : zookeepers;

  const peers: string[] = [];
  for (const { host, port } of addresses) {
    // A loopback address leads to another container only on the host's network.
    if (!isLoopback(host)) peers.push(`${host}${chroot}`);
    else if (service.isOnHostNetwork) peers.push(`localhost:${port}${chroot}`);
  }
  return peers;
}
