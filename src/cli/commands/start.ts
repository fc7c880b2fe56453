/** `ottla start`: runs one node, or those of a compose file, until a signal stops them. */

import { existsSync } from 'node:fs';
import { invariant } from '../../base/invariant';
import { setOutputLanguage } from '../../base/language';
import { warnOfUnknownHosts } from '../../broker/advertised-hosts';
import { logDirs } from '../../broker/format/log-dirs';
import { toSettings } from '../../broker/plan/node-plan';
import { workerFile } from '../../broker/worker-file';
import { startAndKeepAlive } from '../../platform/clock/keep-alive';
import { nodePlatform } from '../../platform/node';
import type { Logger, Platform } from '../../platform/platform';
import { disablesHttpPort } from '../../settings/http-port';
import { advertisedAddresses, hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type Properties, Settings } from '../../settings/settings';
import { DEFAULT_DIR } from '../../testing/embed/node-setup';
import { type ClientFiles, shortenPath, writeClientFiles } from '../client-files';
import { writeGitignore } from '../shared/gitignore';
import {
  formatServiceLines,
  type HttpUrls,
  isInteractive,
  warnIfUnavailable,
} from '../shared/http-port';
import { printLine } from '../shared/output';
import { writeReadyFile } from '../shared/ready-file';
import { exitOnFailure, stopAtEof, stopOnSignals } from '../shared/signals';
import { runNodes } from '../start/run';
import type { Deployment, RunningNode, TestBroker } from '../start/run-embedded';
import { planClusters } from '../start/sources';
import { START_LANGUAGE, type StartFlags, toNodeOptions } from './start-options';

/** Outside a terminal, a single node prints no banner, and starts faster without loading it. */
const loadBanner = (): typeof import('../start/banner') => require('../start/banner');

/** Starts the nodes and prints their addresses. They keep running after this has resolved. */
export async function runStart(flags: StartFlags): Promise<void> {
  const options = toNodeOptions(flags);
  const platform = nodePlatform({ level: options.logLevel ?? 'warn', workerFile });
  const setups = await planClusters(options, platform).catch(rethrowWithFlags);

  const signals = stopOnSignals();
  if (flags['stop-at-eof']) stopAtEof(signals);
  const usesDefaultDir = setups.flat().some((setup) => setup.usesDefaultDir);
  const createsDefaultDir = usesDefaultDir && !existsSync(DEFAULT_DIR);
  const deployment = await startAndKeepAlive(() => runNodes(setups, options, platform)).catch(
    (error) => {
      // A failed start can leave files too, but a directory that it has refused may be the user's.
      if (createsDefaultDir) writeGitignore(DEFAULT_DIR, platform.log);
      return rethrowWithFlags(error);
    },
  );
  if (usesDefaultDir) writeGitignore(DEFAULT_DIR, platform.log);
  exitOnFailure(deployment);

  if (setups.flat().length === 1) {
    await finishSingleNodeStart(deployment, flags, platform);
  } else {
    if (isInteractive(flags)) await openDefaultHttpPorts(deployment, platform.log);
    const { formatClustersJson, formatClusters } = loadBanner();
    printLine(flags.json ? formatClustersJson(deployment) : formatClusters(deployment));
  }
  signals.onNodeStarted(deployment);

  // The image's health check reads this file. If the container already has a node, keep its file.
  const readyFile = process.env.OTTLA_READY_FILE;
  if (readyFile && !existsSync(readyFile)) writeReadyFile(readyFile);
}

/** This error is about the user's flags. A running broker's warnings are about calls of helpers. */
function rethrowWithFlags(error: unknown): never {
  setOutputLanguage(START_LANGUAGE);
  throw error;
}

/**
 * Writes the files for the clients of a single node, and prints how to reach it. In a terminal, it
 * also opens the HTTP port.
 */
async function finishSingleNodeStart(
  deployment: Deployment,
  flags: StartFlags,
  { disk, log }: Platform,
): Promise<void> {
  const { access, helpers } = deployment;
  const [node] = deployment.clusters.flat();
  invariant(node !== undefined, 'a node has started');
  const listeners = getClientListeners(node);
  const files = access && writeClientFiles(access, advertisedAddresses(listeners).join(','));
  const format = flags.json ? formatReadyJson : formatReadyText;
  printLine(format(node, files, helpers));

  if (isInteractive(flags)) {
    await openDefaultHttpPorts(deployment, log);
    const settings = new Settings(toSettings(node.setup.plan));
    const dirs = flags.memory ? [] : logDirs(disk, settings).all;
    // npm and npx set this variable. Their users may not have `ottla` on the PATH.
    // In another directory, plain npx would download whatever has that name on npm.
    const command = process.env.npm_command === undefined ? 'ottla' : 'npx --no-install ottla';
    const httpLines = formatHttpLines(node);
    printLine(loadBanner().formatBanner({ listeners, dirs, files, command, httpLines }));
  } else if (!flags.json) {
    for (const line of formatHttpLines(node)) printLine(line);
  }
  // Looking up host names can be slow, and must not delay the start.
  void warnOfUnknownHosts(node.listeners, log);
}

function openDefaultHttpPorts(deployment: Deployment, log: Logger): Promise<void> {
  const canOpen = (properties: Properties) => !disablesHttpPort(properties);
  return warnIfUnavailable(deployment.openHttpPorts(canOpen), log);
}

function formatReadyText(
  node: RunningNode,
  files: ClientFiles | undefined,
  helpers: TestBroker | undefined,
): string {
  const listeners = getClientListeners(node);
  const servers = formatAddresses(listeners);
  // A node that is only a controller has no listener for clients.
  let text = `ottla ready on ${servers || formatAddresses(node.listeners)}`;

  const advertisedServers = advertisedAddresses(listeners).join(',');
  if (advertisedServers !== servers) text += `, advertised as ${advertisedServers}`;

  const paths = Object.values(files?.clientProperties ?? {});
  if (files?.caCertificate !== undefined) paths.push(files.caCertificate);
  if (paths.length > 0) text += `; clients need ${paths.map(shortenPath).join(', ')}`;

  if (!helpers?.controlUrl) return text;
  return `${text}\nOTTLA_URL=${helpers.controlUrl}\nOTTLA_TOKEN=${helpers.controlToken}`;
}

function formatReadyJson(
  node: RunningNode,
  files: ClientFiles | undefined,
  helpers: TestBroker | undefined,
): string {
  const listeners = getClientListeners(node);
  return JSON.stringify({
    ready: true,
    nodeId: node.nodeId,
    clusterId: node.clusterId,
    bootstrapServers: formatAddresses(listeners),
    advertised: advertisedAddresses(listeners),
    listeners: node.listeners.map(({ name, host, port }) => ({ name, host, port })),
    ...files,
    ...getUrls(node),
    controlUrl: helpers?.controlUrl,
    controlToken: helpers?.controlToken,
    pid: process.pid,
  });
}

function formatHttpLines(node: RunningNode): string[] {
  const urls = getUrls(node);
  const lines = formatServiceLines(urls);
  if (urls.httpUrl !== undefined) lines.push(`  Metrics  ${urls.httpUrl}/metrics`);
  return lines;
}

const formatAddresses = (listeners: readonly ListenerConfig[]): string =>
  listeners.map(hostAndPort).join(',');

const getUrls = ({ host }: RunningNode): HttpUrls => ({
  httpUrl: host.httpPort?.url,
  consoleUrl: host.httpPort?.consoleUrl,
  registryUrl: host.registries[0]?.url,
});

const getClientListeners = ({ listeners }: RunningNode): readonly ListenerConfig[] =>
  listeners.filter((listener) => !listener.isForControllers);
