/**
 * `ottla container [FILE.properties] [--override key=value …]`: runs the node of a container. The
 * start scripts of all images end in this command. `--write FILE` only writes the settings.
 */

import { rmSync } from 'node:fs';
import { hostname } from 'node:os';
import type { KafkaNode } from '../../broker/node';
import {
  hasOtherNodes,
  hasTlsListener,
  type PlannedTopic,
  planOf,
  toSettings,
  withDefaults,
} from '../../broker/plan/node-plan';
import type { StartNodeOptions } from '../../broker/start-node';
import { workerFile } from '../../broker/worker-file';
import { startAndKeepAlive } from '../../platform/clock/keep-alive';
import { localHost } from '../../platform/network/local-host';
import { nodePlatform } from '../../platform/node';
import type { Logger } from '../../platform/platform';
import type { Address } from '../../settings/listeners';
import { merge } from '../../settings/merge';
import { NodeHost } from '../../tools/endpoints/node-host';
import { ExitError, printLine, USAGE } from '../shared/output';
import { readProperties, writeProperties } from '../shared/properties-file';
import { writeReadyFile } from '../shared/ready-file';
import { exitOnFailure, stopOnSignals } from '../shared/signals';
import { settingsOf } from '../shared/values';
import { warnOfBitnamiPort, warnOfClosedPorts } from './closed-ports';
import { completeNode } from './complete-node';
import type { Container } from './container';
import { httpLogLines, openContainerPort, registryProperties, registrySettings } from './http-port';
import { logLevelIn, logLine, readyLines, warnOfUnsupportedFeatures } from './log-lines';
import { isRegistry } from './registry/settings';
import { runInitScripts, withCommandOutputs } from './scripts';
import { createTopics, createTopicsLater, withoutReplicas } from './topics';
import { startInTopology, type TopologyOptions } from './topology';
import { translate } from './translate';
import { variablesAsSettings } from './variables';
import { explainVolume } from './volumes';
import { substituteCommand } from './zookeeper/command';
import { isZooKeeper } from './zookeeper/role';

const USAGE_LINE = 'ottla container [FILE.properties] [--override key=value …] [--write FILE]';

export async function containerCommand(
  args: readonly string[],
  environment = process.env,
  registryAddresses: readonly Address[] = [],
): Promise<void> {
  if (args[0] === '-h' || args[0] === '--help') return printLine(USAGE_LINE);
  const { file, overrides, target } = parseArguments(args);
  const isPlainStart = file === undefined && target === undefined;
  if (args.length === 0 && isRegistry(environment, [hostname()])) {
    const loaded: typeof import('./registry/command') = require('./registry/command');
    return loaded.registryCommand(environment);
  }
  if (isPlainStart && isZooKeeper(environment)) return substituteCommand(environment);
  const platform = nodePlatform({
    // The startup that follows `--write` logs the same warnings.
    level: target === undefined ? logLevelIn(environment) : 'error',
    write: (level, event, fields) => printLine(logLine(level, event, fields)),
    workerFile,
  });
  const { log } = platform;
  const signals = stopOnSignals();
  // A closed standard output loses log lines, but must not stop the broker.
  process.stdout.on('error', () => undefined);
  const variables = await withCommandOutputs(environment, log);
  const readContainer = (): Container => ({
    variables,
    locate: (path) => path,
    // Kafka reads only a file that its command names, so the variables merely complete it.
    file: file === undefined ? undefined : new Map(),
    overrides: merge(file === undefined ? new Map() : readProperties(file), overrides),
  });
  if (target !== undefined) return writeSettings(target, readContainer(), log);

  const { OTTLA_READY_FILE: readyFile } = environment;
  // A container that is restarted can still have the file of its last run.
  if (readyFile) rmSync(readyFile, { force: true });
  await runInitScripts(variables);
  warnOfUnsupportedFeatures(variables, log);
  const { plan: given, zookeeper, isZooKeeperSecured } = translate(readContainer(), log);
  warnOfBitnamiPort(given, variables, log);
  // Startup does not wait for DNS.
  void warnOfClosedPorts(given, log);

  const isBroker = !isPlainStart || given.topics.length > 0 || !!variables.OTTLA_PUBLISHED_PORT;
  const running = await startAndKeepAlive(() => {
    // Kubernetes sets the variable to a URL if there is a service `ottla-control`.
    if (!/^[^:]+$/.test(environment.OTTLA_CONTROL_PORT ?? '')) {
      return startWithPorts(
        { zookeeper, isZooKeeperSecured, isBroker, given, platform },
        registryAddresses,
      );
    }
    const { startWithControlPort }: typeof import('./control-port') = require('./control-port');
    const plan = withDefaults(given, registryAddresses.slice(0, 1).flatMap(registrySettings));
    return startWithControlPort(
      plan,
      zookeeper !== undefined && given.roles.length === 0,
      platform,
    );
  }).catch((error) => Promise.reject(explainVolume(error)));
  exitOnFailure(running);
  printLine(running.lines.join('\n'));
  if (readyFile) writeReadyFile(readyFile);
  signals.onNodeStarted(running);
}

/** Also opens the HTTP port and the schema registries. `lines` are the log lines for readiness. */
async function startWithPorts(
  options: Omit<TopologyOptions, 'start'>,
  registryAddresses: readonly Address[],
): Promise<Pick<KafkaNode, 'stop' | 'failed'> & { readonly lines: readonly string[] }> {
  const { given, platform } = options;
  const host = new NodeHost();
  await openContainerPort(host, given, platform);
  const running = await startInTopology({
    ...options,
    async start(properties) {
      // Only now are the roles and the listeners known. With ZooKeeper, a node can restart.
      const all = registryProperties(properties, registryAddresses);
      await host.openRegistries(...all.map((own) => ({ platform, properties: own })));
      return start(host, { platform, properties }, given.topics);
    },
  });
  const lines = [...httpLogLines(host), ...readyLines(running.node, planOf(running.properties))];
  return { lines, failed: running.failed, stop: (progress) => running.stop(progress) };
}

/** The topics exist before the ports open, unless they need brokers that have not started yet. */
async function start(
  host: NodeHost,
  options: Pick<StartNodeOptions, 'platform' | 'properties'>,
  topics: readonly PlannedTopic[],
): Promise<KafkaNode> {
  const { platform, properties } = options;
  const { log } = platform;
  const plan = planOf(properties);
  let waiting = hasOtherNodes(plan) ? topics : withoutReplicas(topics);
  const node = await host.startNode({
    ...options,
    // Certificates contain names, not the addresses that Docker chooses.
    localHost: hasTlsListener(plan) ? hostname : localHost,
    beforeClients: async (started) => {
      waiting = await createTopics(started, waiting, log);
    },
  });
  void createTopicsLater(node, waiting, platform);
  const wanted = properties.get('ottla.format.cluster.id') ?? node.clusterId;
  if (wanted !== node.clusterId) {
    log.warn('keeping the cluster id of the data directory', { ignored: wanted });
  }
  return node;
}

/**
 * For the script `configure` of cp-kafka. `kafka-storage format` reads the file, and so do clients
 * in containers that run no broker. So it also has the variables that are settings of clients.
 */
async function writeSettings(target: string, container: Container, log: Logger): Promise<void> {
  // cp-kafka requires this variable, so a container without a broker sets a dummy value.
  const { KAFKA_ADVERTISED_LISTENERS: advertised, ...others } = container.variables;
  const variables = advertised?.includes('://') ? container.variables : others;
  const { plan, zookeeper } = translate({ ...container, variables }, log);
  const isKraft = zookeeper === undefined && plan.roles.length > 0;
  const own = toSettings(isKraft ? await completeNode(plan, log) : plan);
  writeProperties(target, merge(variablesAsSettings(variables), own));
}

/** The arguments are those of `kafka-server-start.sh`, and `--write`. Throws ExitError. */
function parseArguments(args: readonly string[]) {
  const words = args.flatMap((arg) => /^(--\w+)=(.*)$/s.exec(arg)?.slice(1) ?? [arg]);
  const file = words[0]?.startsWith('-') ? undefined : words.shift();
  const pairs: string[] = [];
  let target: string | undefined;
  while (words.length > 0) {
    const [option, value] = words.splice(0, 2);
    if (option === '--override' && value !== undefined) pairs.push(value);
    else if (option === '--write' && value !== undefined) target = value;
    else throw new ExitError(USAGE, `ottla: cannot use '${option}'. Usage: ${USAGE_LINE}`);
  }
  return { file, overrides: settingsOf(pairs, '--override'), target };
}
