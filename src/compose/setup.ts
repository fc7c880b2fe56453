/** Combines the settings of a compose file with the options of the command. */

import type { StartOptions } from '../cli/commands/start-options';
import { outsideContainer } from '../cli/start/outside-container';
import {
  type NodeSetup,
  nodeProperties,
  type Sources,
  sharedProperties,
} from '../cli/start/properties';
import { printError } from '../command/output';
import { settingsOf } from '../command/values';
import { hasOtherNodes } from '../plan/lists';
import { nodeFiles } from '../platform/node';
import type { Logger } from '../platform/platform';
import { ConfigProviders } from '../settings/config-providers';
import { merge } from '../settings/merge';
import type { TopicOptions } from '../testing/types';
import { closedToOthers, type PlacedNode } from './addresses';
import { checkNode, explainStart } from './mistakes';
import { about, type Compose, inFile } from './read';

/** For a file with one node. Rejects with an ExitError or OperatorError. */
export async function singleNodeSetup(
  compose: Compose,
  options: StartOptions,
  log: Logger,
): Promise<NodeSetup> {
  const [{ nodes, topics }] = compose.clusters;
  const [{ service, variables, mainListener }] = nodes;
  const sources = sourcesOf(nodes[0], options);
  // The other nodes run elsewhere, so their number is unknown.
  const isAlone = !hasOtherNodes(sources.existing);
  const existing = new Map(
    isAlone ? sources.existing : await outsideContainer(sources.existing, log),
  );
  // It has the address of the container, which would now look like another node.
  if (isAlone) existing.delete('controller.quorum.bootstrap.servers');
  const given = nodeProperties(withoutFile(options), { ...sources, existing });
  const keepsHosts =
    (options.host ?? options['advertised-host']) !== undefined ||
    sources.set.has('listeners') ||
    sources.set.has('advertised.listeners') ||
    !isAlone;
  const properties = keepsHosts ? given : closedToOthers(given);
  const brokers = isAlone ? 1 : Number.POSITIVE_INFINITY;
  const notes = await inFile(compose.file, () => checkNode(service, properties, brokers));
  tell(options, [...about(service, notes), ...compose.notes]);
  return {
    properties,
    topics: fitting(topics, brokers),
    variables,
    mainListener,
    explain: (error) => explainStart(service, error),
  };
}

/** For `--nodes`: all brokers get the settings of the first one in the file. */
export function sharedSetup(compose: Compose, options: StartOptions, brokers: number): NodeSetup {
  const [{ nodes, topics }] = compose.clusters;
  const properties = sharedProperties(withoutFile(options), sourcesOf(nodes[0], options));
  tell(options, compose.notes);
  return { properties, topics: fitting(topics, brokers), variables: nodes[0].variables };
}

/** A compose file means the same as `--env` with the variables of its service. */
const withoutFile = ({ file: _file, ...flags }: StartOptions): StartOptions => ({
  ...flags,
  env: true,
});

export function sourcesOf(
  { properties, variables, mainListener }: PlacedNode,
  options: StartOptions,
): Sources {
  const set = settingsOf(options.set ?? []);
  const providers = new ConfigProviders(merge(properties, set), { files: nodeFiles, variables });
  return { file: new Map(), existing: properties, set: providers.resolveAll(set), mainListener };
}

/** A topic cannot have more replicas than there are brokers. */
export const fitting = (topics: readonly TopicOptions[], brokers: number): TopicOptions[] =>
  topics.map((topic) =>
    (topic.replicationFactor ?? 0) > brokers ? { ...topic, replicationFactor: brokers } : topic,
  );

/** These lines are not in the log, because `ottla exec` shows its log only after a failure. */
export function tell(options: StartOptions, notes: readonly string[]): void {
  if (options['log-level'] === 'error' || options['log-level'] === 'silent') return;
  for (const note of notes) printError(`ottla: ${note}`);
}
