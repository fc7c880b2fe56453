/** Combines the plans of a compose file with the options of the command. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { randomPassword } from '../../broker/plan/client-access';
import {
  hasOtherNodes,
  isBroker,
  type NodePlan,
  toSettings,
  withoutSettings,
  withSettings,
} from '../../broker/plan/node-plan';
import { nodeFiles } from '../../platform/node';
import type { Logger, Platform } from '../../platform/platform';
import { ConfigProviders } from '../../settings/config-providers';
import { REGISTRY_PORT, withOwnHttpPort } from '../../settings/http-port';
import type { Endpoint } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import { Settings } from '../../settings/settings';
import { META_PROPERTIES_FILE } from '../../storage/log-dir/meta-properties';
import { freePorts } from '../../testing/embed/free-ports';
import type * as Access from '../../tools/endpoints/registry-access';
import { type StartOptions, topicsOf } from '../commands/start-options';
import { type PlacedNode, restrictToLoopback } from '../compose/addresses';
import { formCluster } from '../compose/quorum';
import { type Compose, inFile, readCompose, serviceNotes } from '../compose/read';
import { checkNode, explainStartupError } from '../compose/validation';
import { adaptToHost } from '../container/adapt-to-host';
import { ExitError, printError, USAGE } from '../shared/output';
import { parseInteger, settingsOf } from '../shared/values';
import {
  DEFAULT_DIR,
  flagProperties,
  MEMORY_DIR,
  type NodeSetup,
  nodePlan,
  type Sources,
} from './setup';

/** These flags describe one node, or generate secrets that the file's security settings lack. */
const SINGLE_NODE_FLAGS = [
  'host',
  'advertised-host',
  'node-id',
  'user',
  'users-file',
  'acls',
  'tls',
] as const;

/** Rejects with an ExitError that says what is wrong. */
export const composeOf = (options: StartOptions, shell: NodeJS.ProcessEnv, log: Logger) =>
  readCompose(
    options.file ?? '',
    {
      shell,
      overriding: options.env === true ? shell : {},
      topics: options.plannedTopics ?? topicsOf(options.topics),
    },
    log,
  );

/** The nodes of each cluster. Rejects with an ExitError or OperatorError. */
export async function composeSetups(
  compose: Compose,
  options: StartOptions,
  platform: Platform,
): Promise<NodeSetup[][]> {
  const notes: string[] = [];
  const setupOf = ({ service, plan, variables, mainListener }: PlacedNode, brokers: number) => {
    notes.push(...serviceNotes(service, checkNode(service, plan, brokers)));
    const registry = checkRegistry(plan, options);
    notes.push(...serviceNotes(service, registry.notes));
    const explain = (error: unknown) => explainStartupError(service, error);
    return {
      plan: capReplicas(registry.plan, brokers),
      variables,
      service: service.name,
      mainListener,
      explain,
    };
  };
  const clusters = compose.isSingleNode
    ? [await singleNode(compose.clusters[0].nodes[0], options, platform.log)]
    : await severalNodes(compose, options, platform);
  const setups = await inFile(compose.file, () =>
    clusters.map(({ nodes, brokers }) => nodes.map((node) => setupOf(node, brokers))),
  );
  printNotes(options, [...notes, ...compose.notes]);
  return setups;
}

/** The brokers of a compose file must start even if its schema registry cannot. */
function checkRegistry(given: NodePlan, options: StartOptions) {
  const isAskedFor =
    options['registry-port'] !== undefined || settingsOf(options.set ?? []).has(REGISTRY_PORT);
  if (isAskedFor || !given.settings.has(REGISTRY_PORT)) return { plan: given, notes: [] };
  const { loginsOf }: typeof Access = require('../../tools/endpoints/registry-access');
  const logins = loginsOf({ settings: new Settings(toSettings(given)), listeners: [] });
  if (logins?.length === 0) {
    const note = 'The schema registry is not served: no listener accepts just a password.';
    return { plan: withoutSettings(given, [REGISTRY_PORT]), notes: [note] };
  }
  return {
    plan: options.port === '0' ? withSettings(given, [[REGISTRY_PORT, '0']]) : given,
    notes: logins ? ['The schema registry requires a user of this broker, with HTTP Basic.'] : [],
  };
}

async function singleNode(node: PlacedNode, options: StartOptions, log: Logger) {
  const sources = sourcesOf(node, options);
  const isAlone = !hasOtherNodes(node.plan);
  // The bootstrap server is the container, which would now look like another node.
  const existing = isAlone
    ? { ...node.plan, bootstrapServers: [] }
    : await adaptToHost(node.plan, log);
  const given = nodePlan(options, { ...sources, existing });
  const keepsHosts =
    (options.host ?? options['advertised-host']) !== undefined ||
    sources.set.has('listeners') ||
    sources.set.has('advertised.listeners') ||
    !isAlone;
  const plan = keepsHosts ? given : restrictToLoopback(given);
  // The other nodes run elsewhere, so their number is unknown.
  return { nodes: [{ ...node, plan }], brokers: isAlone ? 1 : Number.POSITIVE_INFINITY };
}

async function severalNodes(
  compose: Compose,
  options: StartOptions,
  { network, random }: Platform,
) {
  const flag = SINGLE_NODE_FLAGS.find((name) => options[name] !== undefined);
  if (flag !== undefined) {
    throw new ExitError(
      USAGE,
      `ottla: --${flag} is only for single nodes, but ${compose.file} has several. ` +
        'Change the file instead.',
    );
  }
  const dir = options.memory ? MEMORY_DIR : resolve(options.data ?? DEFAULT_DIR);
  if (!options.memory && existsSync(join(dir, META_PROPERTIES_FILE))) {
    throw new ExitError(
      USAGE,
      `ottla: ${dir} has the data of a single node, but ${compose.file} has several. ` +
        'Choose another directory with --data.',
    );
  }
  let moved = 0;
  const httpPorts = new Set<number>();
  const withFlags = (node: PlacedNode): PlacedNode => {
    const given = options.port === undefined ? node.plan : withPort(node, options.port, moved++);
    const own = new Map([['log.dirs', join(dir, node.service.name)]]);
    const plan = withSettings(
      given,
      merge(sourcesOf(node, options).set, flagProperties(options), own),
    );
    // A controller has no schema registry, so it must not take the port.
    const { settings } = isBroker(plan) ? plan : withoutSettings(plan, [REGISTRY_PORT]);
    return { ...node, plan: { ...plan, settings: withOwnHttpPort(settings, httpPorts) } };
  };
  const clusters = compose.clusters.map(({ nodes, brokers }) => ({
    nodes: nodes.map(withFlags),
    brokers,
  }));
  const used = clusters.flatMap(({ nodes }) => nodes).flatMap(({ plan }) => plan.listeners);
  // Each node needs at most one more listener, and each free port can be one that the file names.
  const free = (await freePorts(network, random, 3 * used.length)).filter(
    (port) => !used.some((listener) => listener.port === port),
  );
  const resources = {
    freePort: () => free.pop() ?? 0,
    secret: randomPassword(random) + randomPassword(random),
  };
  return inFile(compose.file, () =>
    clusters.map(({ nodes, brokers }) => ({ nodes: formCluster(nodes, resources), brokers })),
  );
}

/** The brokers get `--port` and the ports after it. All other listeners get free ports. */
function withPort({ plan, mainListener }: PlacedNode, text: string, index: number): NodePlan {
  const first = parseInteger('--port', text, 65_535 - index);
  const moved = (at: Endpoint) => ({
    ...at,
    port: at.name === mainListener && first > 0 ? first + index : 0,
  });
  return { ...plan, listeners: plan.listeners.map(moved), advertised: plan.advertised.map(moved) };
}

/** For `--nodes`: all brokers get the settings of the first one in the file. */
export function firstBroker(compose: Compose, options: StartOptions, brokers: number) {
  const [node] = compose.clusters[0].nodes;
  printNotes(options, compose.notes);
  return sourcesOf({ ...node, plan: capReplicas(node.plan, brokers) }, options);
}

/** A compose file means the same as `--env` with the variables of its service. */
function sourcesOf({ plan, variables, mainListener }: PlacedNode, options: StartOptions): Sources {
  const set = settingsOf(options.set ?? []);
  const all = merge(toSettings(plan), set);
  const providers = new ConfigProviders(all, { files: nodeFiles, variables });
  return {
    existing: plan,
    set: providers.resolveAll(set),
    variables,
    mainListener,
    isForKafka: true,
  };
}

/** A topic cannot have more replicas than there are brokers. */
const capReplicas = (plan: NodePlan, brokers: number): NodePlan => ({
  ...plan,
  topics: plan.topics.map((topic) =>
    (topic.replicationFactor ?? 0) > brokers ? { ...topic, replicationFactor: brokers } : topic,
  ),
});

/** These lines are not in the log, because `ottla exec` shows its log only after a failure. */
function printNotes(options: StartOptions, notes: readonly string[]): void {
  if (options['log-level'] === 'error' || options['log-level'] === 'silent') return;
  for (const note of notes) printError(`ottla: ${note}`);
}
