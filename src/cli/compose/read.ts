/** Turns a compose file into clusters of nodes for this machine, and reports what it omits. */
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { isBroker, type PlannedTopic } from '../../broker/plan/node-plan';
import type { Logger } from '../../platform/platform';
import { ExitError, USAGE } from '../shared/output';
import { type PlacedNode, placeNodes } from './addresses';
import { clustersOf, findBrokers, isZookeeper, readNode, runsRegistry } from './brokers';
import { readServices, type Service } from './file';
import { placeRegistries } from './registries';
import { type CreatedTopic, topicsOf } from './topics';
import type { Variables } from './variables';

export interface ComposeCluster {
  /** The brokers come first. The first one creates the topics of the cluster. */
  readonly nodes: readonly [PlacedNode, ...PlacedNode[]];
  readonly brokers: number;
}

export interface Compose {
  readonly file: string;
  readonly isSingleNode: boolean;
  /** Most files have one. */
  readonly clusters: readonly [ComposeCluster, ...ComposeCluster[]];
  /** Lines for the user. */
  readonly notes: readonly string[];
}

export interface ComposeOptions {
  /** The values for `${NAME}`. */
  readonly shell: Variables;
  /** Environment variables that override those of each broker. */
  readonly overriding: Variables;
  /** Topics that override those of the file. */
  readonly topics: readonly PlannedTopic[];
}

/** Rejects with an ExitError that says what is wrong. */
export async function readCompose(
  file: string,
  { shell, overriding, topics: firstTopics }: ComposeOptions,
  log: Logger,
): Promise<Compose> {
  const services = activeServices(file, shell);
  const { nodes, notes: ofRegistries } = await inFile(file, async () => {
    const brokers = findBrokers(services).map((service) => readNode(service, overriding, log));
    return placeRegistries(await placeNodes(brokers, services), services);
  });
  const created = services.map((service) => ({
    service,
    ...topicsOf(service, needsBroker(service, nodes)),
  }));
  const notes = [
    ...nodes.flatMap(({ service, notes }) => serviceNotes(service, notes)),
    ...[...ofRegistries, ...created].flatMap(({ service, notes }) => serviceNotes(service, notes)),
  ];
  const [first, ...others] = clustersOf(nodes).map((members, index): ComposeCluster => {
    const brokers = members.filter(({ plan }) => isBroker(plan));
    const isOurs = ({ host }: CreatedTopic, creator: Service): boolean => {
      const target =
        nodes.find(({ service }) => service.hosts.includes(host)) ??
        nodes.find(({ service }) => service === creator);
      return target === undefined ? index === 0 : members.includes(target);
    };
    const topics = [
      ...members.flatMap((node) => node.plan.topics),
      ...created.flatMap(({ service, topics }) =>
        topics.filter((topic) => isOurs(topic, service)).map(({ host: _host, ...topic }) => topic),
      ),
    ];
    // The first command that creates a topic wins, as in Docker.
    const all = [...firstTopics, ...topics].filter(
      (topic, at, list) => list.findIndex((other) => other.topic === topic.topic) === at,
    );
    const [head, ...rest] = [...new Set([...brokers, ...members])].map((node, at) => ({
      ...node,
      plan: { ...node.plan, topics: at === 0 ? all : [] },
    }));
    return { nodes: [head as PlacedNode, ...rest], brokers: brokers.length };
  });
  if (first === undefined) {
    throw new ExitError(
      USAGE,
      `ottla: cannot use ${file}: it has no Kafka service. Run \`ottla start\` without the file.`,
    );
  }
  const replaced = created.filter(({ topics }) => topics.length > 0).map(({ service }) => service);
  const left = services
    .filter((one) => !replaced.includes(one) && !runsRegistry(one) && needsBroker(one, nodes))
    .map(({ name }) => name);
  if (left.length > 0) {
    notes.push(
      `${left.join(', ')} cannot reach a broker outside Docker. ` +
        "For other containers, use ottla's image in the file: see docs/guides/containers.md.",
    );
  }
  return { file, isSingleNode: nodes.length === 1, clusters: [first, ...others], notes };
}

export const serviceNotes = ({ name }: Service, notes: readonly string[]): string[] =>
  notes.map((note) => `service ${name}: ${note}`);

/** Adds the name of the file to an OperatorError of `work`. */
export async function inFile<T>(file: string, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw error instanceof OperatorError
      ? new ExitError(USAGE, `ottla: cannot use ${file}: ${error.message}`)
      : error;
  }
}

/** If no broker is in an active profile, the first profile that has a broker is activated. */
function activeServices(file: string, shell: Variables): Service[] {
  let all: Service[];
  try {
    all = readServices(file, shell);
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot use ${file}: ${errorMessage(error)}`);
  }
  const active = all.filter(({ isActive }) => isActive);
  if (findBrokers(active).length > 0) return active;
  const [profile = ''] = findBrokers(all)[0]?.profiles ?? [];
  return all.filter(({ isActive, profiles }) => isActive || profiles.includes(profile));
}

/** Whether the service would look for a broker in Docker's network. */
function needsBroker(service: Service, nodes: readonly PlacedNode[]): boolean {
  const brokers = nodes.map((node) => node.service);
  if (brokers.includes(service) || isZookeeper(service) || service.isOnHostNetwork) return false;
  const text = [...Object.values(service.variables), ...service.command].join(' ');
  const addresses: string[] = text.match(/[\w.-]+:\d+/g) ?? [];
  const hosts = addresses.map((address) => address.replace(/:.*/, ''));
  if (brokers.some((broker) => broker.hosts.some((host) => hosts.includes(host)))) return true;
  const stillOpen = nodes
    .flatMap(({ plan }) => plan.advertised)
    .filter(({ host }) => host !== 'localhost');
  if (stillOpen.some(({ host, port }) => addresses.includes(`${host}:${port}`))) return false;
  return brokers.some(({ name }) => service.dependsOn.includes(name));
}
