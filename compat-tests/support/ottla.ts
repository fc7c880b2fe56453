/** Runs the command `ottla` as a process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describeExit, runOrThrow, Server } from './process';

export const COMMAND = resolve(__dirname, '../../dist/ottla.js');

/** Options for all nodes that this file starts. `npm run compat -- --set` adds some. */
export const commonOptions: string[] = [];

let stressedNodes = 0;

/**
 * Options for a node in a test with faults. Its batches are small, and ottla has other paths for
 * large ones. So every other process that is started takes those paths for all batches.
 */
export function stressOptions(): readonly string[] {
  if (stressedNodes++ % 2 === 1) return [];
  return ['--set', 'ottla.zero.copy.min.bytes=1', '--set', 'ottla.background.writes=always'];
}

/** The exit code of a node after a bug. */
const BUG = 70;
const FATAL_SIGNALS = ['SIGABRT', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGSEGV', 'SIGTRAP'];
const crashes: string[] = [];

/**
 * Returns the output of each process that has crashed since the last call. A test may not notice a
 * crash: other nodes take over, or it happens while the node stops.
 */
export const takeCrashes = (): string[] => crashes.splice(0);

/** Reports the process to `takeCrashes` if it crashes. */
export function watchForCrash(server: Server): Server {
  void server.ended.then(() => {
    const { exitCode, signalCode, output } = server;
    if (exitCode !== BUG && !FATAL_SIGNALS.includes(signalCode ?? '')) return;
    crashes.push(`ottla crashed with ${describeExit(server)}:\n${output}`);
  });
  return server;
}

export interface OttlaProcess {
  readonly bootstrapServers: string;
  readonly controllerServers: string;
  readonly clusterId: string;
  readonly dir: string;
  readonly server: Server;
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/** Starts a node with free ports and its data in `dir`. */
export async function startOttla(
  dir: string,
  args: readonly string[] = [],
  port = 0,
): Promise<OttlaProcess> {
  const server = watchForCrash(
    new Server(
      process.execPath,
      [
        COMMAND,
        'start',
        // The flag would override the setting.
        ...(args.some((arg) => arg.startsWith('log.dirs=')) ? [] : ['--data', dir]),
        '--port',
        `${port}`,
        '--json',
        '--log-level',
        'warn',
        ...commonOptions,
        ...args,
      ],
      { NODE_EXTRA_CA_CERTS: '' },
    ),
  );
  const [line] = await server.until(/^\{"ready":true.*\}$/m);
  const ready = JSON.parse(line) as Ready;
  const controller = ready.listeners.find(({ name }) => name === 'CONTROLLER');
  return {
    bootstrapServers: ready.bootstrapServers,
    controllerServers: `${controller?.host}:${controller?.port}`,
    clusterId: ready.clusterId,
    dir,
    server,
    stop: (signal) => server.stop(signal),
  };
}

/** Formats the directories of these properties. */
export async function formatOttla(
  propertiesFile: string,
  clusterId: string,
  ...flags: readonly string[]
): Promise<void> {
  const args = [COMMAND, 'storage', 'format', '-t', clusterId, '-c', propertiesFile, ...flags];
  await runOrThrow(process.execPath, args);
}

export interface OttlaCluster {
  /** `host:port` of each node. */
  readonly servers: readonly string[];
  readonly clusterId: string;
  /** Contains `node-1`, `node-1.properties`, … */
  readonly dir: string;
  stop(): Promise<void>;
}

/** Starts three nodes on free ports with `ottla cluster`. Their data is in `dir`. */
export async function startOttlaCluster(dir: string, ...settings: string[]): Promise<OttlaCluster> {
  const args = [COMMAND, 'cluster', '--data', dir, '--port', '0', '--json'];
  args.push(...commonOptions, ...settings.flatMap((setting) => ['--set', setting]));
  const server = watchForCrash(new Server(process.execPath, args, { NODE_EXTRA_CA_CERTS: '' }));
  const [line] = await server.until(/^\{"ready":true.*\}$/m);
  const { clusterId, bootstrapServers } = JSON.parse(line) as Ready;
  return { servers: bootstrapServers.split(','), clusterId, dir, stop: () => server.stop() };
}

/** Starts one node of a cluster with these properties, and waits until it is ready. */
export async function startOttlaNode(
  propertiesFile: string,
  options: readonly string[] = [],
): Promise<Server> {
  const args = [COMMAND, 'start', propertiesFile, '--json', '--log-level', 'warn'];
  const server = watchForCrash(
    new Server(process.execPath, [...args, ...commonOptions, ...options]),
  );
  await server.until(/^\{"ready":true.*\}$/m);
  return server;
}

interface Ready {
  readonly bootstrapServers: string;
  readonly clusterId: string;
  readonly listeners: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
  }[];
}

/** Creates a temporary directory. `end` removes it. */
export function temporaryDir(): { readonly path: string; end(): void } {
  const path = mkdtempSync(join(tmpdir(), 'ottla-compat-'));
  return { path, end: () => rmSync(path, { recursive: true, force: true }) };
}
