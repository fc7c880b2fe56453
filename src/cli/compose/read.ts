/**
 * Turns a compose file into clusters of nodes for this machine, for `ottla start FILE`. It finds
 * the brokers, their addresses, schema registries and topics, and reports what it omits.
 */
import { invariant } from '../../base/invariant';
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { isBroker, type PlannedTopic } from '../../broker/plan/node-plan';
import { createLogger } from '../../platform/logging/logger';
import type { Logger } from '../../platform/platform';
import { ExitError, USAGE } from '../shared/output';
import { type PlacedNode, placeNodes } from './addresses';
import {
  findBrokers,
  groupIntoClusters,
  hasKafkaImage,
  looksLikeZooKeeper,
  readNode,
  runsRegistry,
} from './brokers';
import { readServices, type Service } from './file';
import { placeRegistries, type ServiceNotes } from './registries';
import { checkScripts } from './script-checks';
import { findCreatedTopics, type ServiceTopics } from './topics';
import type { Variables } from './variables';
import { describeWrittenSettings, findWrittenSettings } from './written-settings';

export interface ComposeCluster {
  /** The brokers come first. The first one creates the topics of the cluster. */
  readonly nodes: readonly [PlacedNode, ...PlacedNode[]];
  /** The number of nodes with the broker role. */
  readonly brokerCount: number;
}

/** What ottla runs in place of a compose file. */
export interface Compose {
  readonly file: string;
  readonly isSingleNode: boolean;
  /** Most files describe only one cluster. */
  readonly clusters: readonly [ComposeCluster, ...ComposeCluster[]];
  /** Warnings for the user about what ottla does differently from Docker, one line each. */
  readonly notes: readonly string[];
}

interface ComposeOptions {
  /** The values for `${NAME}`. */
  readonly shellVariables: Variables;
  /** Environment variables that override those of each broker. */
  readonly variableOverrides: Variables;
  /** Whether `--set` replaces the listeners of the file. */
  readonly hasListenersFlag: boolean;
  readonly prefersPlaintext: boolean;
  /** Applies the option `topics` to the topics that the file creates in one cluster. */
  readonly mergeTopics: (fileTopics: readonly PlannedTopic[]) => PlannedTopic[];
}

/** Finds addresses such as `kafka:9092` in the variables and the command of a service. */
const HOST_AND_PORT = /[\w.-]+:\d+/g;

/** Plans the clusters of a compose file. Rejects with an ExitError if ottla cannot use the file. */
export async function readCompose(
  file: string,
  options: ComposeOptions,
  log: Logger,
): Promise<Compose> {
  const services = readActiveServices(file, options.shellVariables);
  const brokers = findBrokers(services);
  const otherServices = services.filter((service) => !brokers.includes(service));
  const brokerLog = dropRepeatedLines(log);
  const { nodes, registryNotes } = await withFileContext(file, async () => {
    const containerNodes = brokers.map((service) => {
      const node = readNode(service, options.variableOverrides, brokerLog);
      const notes = checkScripts(node, otherServices, options.hasListenersFlag);
      return { ...node, notes: [...node.notes, ...notes] };
    });
    const placedNodes = await placeNodes(containerNodes, services, options.prefersPlaintext);
    return placeRegistries(placedNodes, services);
  });
  const serviceTopics = services.map((service) =>
    findCreatedTopics(service, { usesBroker: needsBroker(service, nodes) }),
  );

  const [firstCluster, ...otherClusters] = groupIntoClusters(nodes).map((members) => {
    const fileTopics = collectTopics(members, nodes, serviceTopics);
    return toCluster(members, options.mergeTopics(dropDuplicateTopics(fileTopics)));
  });
  invariant(firstCluster !== undefined, 'The active services include a broker.');

  // Such a service may prepare a broker's files, or be a broker that ottla does not recognize.
  const scriptNotes = otherServices.filter(hasKafkaImage).flatMap((service) => {
    const note = describeWrittenSettings(findWrittenSettings(service));
    return note === undefined ? [] : [{ service, notes: [note] }];
  });
  const reports = [...nodes, ...registryNotes, ...scriptNotes, ...serviceTopics];
  const notes = formatServiceNotes(reports);
  const clientNames = findContainerClients(serviceTopics, nodes).map(({ name }) => name);
  if (clientNames.length > 0) {
    notes.push(
      `${clientNames.join(', ')} cannot reach a broker outside Docker. ` +
        "For other containers, use ottla's image in the file: see docs/guides/containers.md.",
    );
  }
  return {
    file,
    isSingleNode: nodes.length === 1,
    clusters: [firstCluster, ...otherClusters],
    notes,
  };
}

/** Returns each note once, after the names of all services that have it. */
export function formatServiceNotes(reports: readonly ServiceNotes[]): string[] {
  const distinctNotes = new Set(reports.flatMap(({ notes }) => notes));
  return [...distinctNotes].map((note) => {
    const matches = reports.filter(({ notes }) => notes.includes(note));
    const names = new Set(matches.map(({ service }) => service.name));
    return `${names.size === 1 ? 'service' : 'services'} ${[...names].join(', ')}: ${note}`;
  });
}

/** The brokers of a file usually have the same variables, which cause the same warnings. */
function dropRepeatedLines(log: Logger): Logger {
  const lines = new Set<string>();
  return createLogger((level, event, fields) => {
    const line = JSON.stringify([event, fields]);
    if (!lines.has(line)) log.log(level, event, fields);
    lines.add(line);
  });
}

/** Runs `work`, and turns an OperatorError into an ExitError that names the file. */
export async function withFileContext<T>(file: string, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof OperatorError) throw createFileError(file, error.message);
    throw error;
  }
}

function createFileError(file: string, reason: string): ExitError {
  return new ExitError(USAGE, `ottla: cannot use ${file}: ${reason}`);
}

/** If no active profile has a broker, this activates the first one that has, or else throws. */
function readActiveServices(file: string, shellVariables: Variables): Service[] {
  let services: Service[];
  try {
    services = readServices(file, shellVariables);
  } catch (error) {
    throw createFileError(file, errorMessage(error));
  }

  const activeServices = services.filter(({ isActive }) => isActive);
  if (findBrokers(activeServices).length > 0) return activeServices;

  const brokerProfile = findBrokers(services)[0]?.profiles[0];
  if (brokerProfile === undefined) throw createFileError(file, explainMissingBroker(services));
  return services.filter(({ isActive, profiles }) => isActive || profiles.includes(brokerProfile));
}

function explainMissingBroker(services: readonly Service[]): string {
  const names = services.filter(({ hasBuild }) => hasBuild).map(({ name }) => name);
  if (names.length === 0) return 'it has no Kafka service. Run `ottla start` without the file.';
  return (
    'ottla reads no Dockerfile, so it does not know what these services run: ' +
    `${names.join(', ')}. If one is a broker, put KAFKA_LISTENERS and its other variables into ` +
    'its `environment`. Otherwise run `ottla start` without the file.'
  );
}

/**
 * Returns the topics that the file creates in the cluster of `members`. A command goes to the node
 * that it names, or else to the node in whose container it runs, or else to the first node.
 */
function collectTopics(
  members: readonly PlacedNode[],
  allNodes: readonly PlacedNode[],
  serviceTopics: readonly ServiceTopics[],
): PlannedTopic[] {
  const clusterTopics = members.flatMap(({ plan }) => plan.topics);
  for (const { service, topics } of serviceTopics) {
    const defaultNode = allNodes.find((node) => node.service === service) ?? allNodes[0];
    for (const { host, ...topic } of topics) {
      const target = allNodes.find((node) => node.service.hosts.includes(host)) ?? defaultNode;
      if (members.some((member) => member === target)) clusterTopics.push(topic);
    }
  }
  return clusterTopics;
}

/** The first definition wins, because creating an existing topic does not change it. */
function dropDuplicateTopics(topics: readonly PlannedTopic[]): PlannedTopic[] {
  const topicsByName = new Map<string, PlannedTopic>();
  for (const topic of topics) {
    if (!topicsByName.has(topic.topic)) topicsByName.set(topic.topic, topic);
  }
  return [...topicsByName.values()];
}

function toCluster(
  members: readonly PlacedNode[],
  topics: readonly PlannedTopic[],
): ComposeCluster {
  const brokers = members.filter(({ plan }) => isBroker(plan));
  const controllers = members.filter(({ plan }) => !isBroker(plan));
  const [firstNode, ...otherNodes] = [...brokers, ...controllers];
  invariant(firstNode !== undefined, 'A cluster has at least one node.');
  return {
    nodes: [replaceTopics(firstNode, topics), ...otherNodes.map((node) => replaceTopics(node, []))],
    brokerCount: brokers.length,
  };
}

function replaceTopics(node: PlacedNode, topics: readonly PlannedTopic[]): PlacedNode {
  return { ...node, plan: { ...node.plan, topics } };
}

/** Returns the services that need a broker, except registries and those that create topics. */
function findContainerClients(
  serviceTopics: readonly ServiceTopics[],
  nodes: readonly PlacedNode[],
): Service[] {
  return serviceTopics
    .filter(({ topics }) => topics.length === 0)
    .map(({ service }) => service)
    .filter((service) => !runsRegistry(service) && needsBroker(service, nodes));
}

/** Whether the service would look for a broker in Docker's network. */
function needsBroker(service: Service, nodes: readonly PlacedNode[]): boolean {
  const brokers = nodes.map((node) => node.service);
  if (brokers.includes(service) || looksLikeZooKeeper(service) || service.isOnHostNetwork)
    return false;

  const configuration = [...Object.values(service.variables), ...service.command].join(' ');
  const addresses: string[] = configuration.match(HOST_AND_PORT) ?? [];
  const mentionedHosts = addresses.map((address) => address.slice(0, address.indexOf(':')));
  const brokerHosts = brokers.flatMap(({ hosts }) => hosts);
  if (brokerHosts.some((host) => mentionedHosts.includes(host))) return true;

  // A listener that is not advertised as localhost stays reachable from a container.
  const usesExternalListener = nodes
    .flatMap(({ plan }) => plan.advertised)
    .some(({ host, port }) => host !== 'localhost' && addresses.includes(`${host}:${port}`));
  if (usesExternalListener) return false;

  return brokers.some(({ name }) => service.dependsOn.includes(name));
}
