/** The cluster under test, and the checks of its nodes that apply to every workload. */
import { execFile } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { freePorts } from '../../support/free-port';
import { LocalCluster, type LocalNode } from '../../support/local-cluster';
import { COMMAND, commonOptions, stressOptions } from '../../support/ottla';
import { describeExit, Server } from '../../support/process';
import { type ListenerProxy, Network } from './network';
import type { Report } from './report';

const START_TIMEOUT_MS = 90_000;
export const RECOVERY_TIMEOUT_MS = 60_000;
/** For queries about the state of the cluster, which may reach a frozen or isolated node. */
export const QUERY_TIMEOUT_MS = 3_000;
/** Under these workloads, nodes need much less. */
const MAX_MEMORY_MIB = 600;
const MEMORY_CHECK_MS = 2_000;

const HARMLESS_LOG_LINE = /^\{"level":"(debug|info|warn)"/;
/** No fault here loses unflushed data, so a replica must never truncate committed records. */
const TRUNCATED_COMMITTED = /^\{"level":"warn".*"event":"truncating the log /;

export class ChaosCluster {
  readonly network = new Network();
  readonly #report: Report;
  readonly #proxies = new Map<number, readonly ListenerProxy[]>();
  readonly #peakMemoryMiB = new Map<number, number>();
  /** The processes that are not ready yet, which `local` does not know. */
  readonly #starting = new Set<Server>();
  #memoryTimer: NodeJS.Timeout | undefined;
  #local: LocalCluster | undefined;

  constructor(report: Report) {
    this.#report = report;
  }

  get local(): LocalCluster {
    if (this.#local === undefined) throw new Error('the cluster has not been started');
    return this.#local;
  }

  /** Starts combined nodes that reach each other only through the proxies of `network`. */
  async start(dir: string, nodes: number, settings: Record<string, string>): Promise<void> {
    const ports = await freePorts(3 * nodes);
    this.#local = await LocalCluster.format(dir, {
      nodes,
      controllers: nodes,
      settings: (node) => ({
        ...this.#addProxies(node, ports.splice(0, 3)),
        'auto.create.topics.enable': 'false',
        ...settings,
      }),
      launch: (node) => this.#launch(node),
      onUnexpectedExit: (nodeId, server) => {
        const problem = `node ${nodeId} exited unexpectedly, with ${describeExit(server)}`;
        this.#report.addViolation(`${problem}: ${server.output.slice(-2_000)}`);
      },
    });
    this.#memoryTimer = setInterval(() => this.#checkMemory(), MEMORY_CHECK_MS);
    await this.local.startAll();
    await this.waitUntilHealthy();
  }

  /** Waits until every node sees all brokers unfenced and all replicas in sync. */
  async waitUntilHealthy(): Promise<void> {
    await this.#report.expectWithin(RECOVERY_TIMEOUT_MS, async () => {
      for (const { nodeId, server } of this.local.nodes) {
        if (server === undefined) return `node ${nodeId} is down`;
        const problems = await this.local.healthProblems(nodeId, QUERY_TIMEOUT_MS);
        if (problems.length > 0) return `node ${nodeId} sees ${problems.slice(0, 5).join('; ')}`;
      }
      return undefined;
    });
  }

  /** Shuts a node down cleanly. A node that takes more than a minute is killed and reported. */
  async stopNode(nodeId: number): Promise<void> {
    const server = this.local.server(nodeId);
    await this.local.stopNode(nodeId);
    if (server.exitCode === 0) return;
    this.#report.addViolation(`node ${nodeId} did not shut down cleanly: ${describeExit(server)}`);
  }

  async stop(): Promise<void> {
    await Promise.all(this.local.nodes.map(({ nodeId }) => this.stopNode(nodeId)));
    const peaks = [...this.#peakMemoryMiB.values()].join(', ');
    this.#report.figures.push(`peak memory of the nodes: ${peaks} MiB`);
  }

  /** Kills the nodes that still run. */
  async close(): Promise<void> {
    clearInterval(this.#memoryTimer);
    await this.#local?.stop('SIGKILL');
    for (const server of this.#starting) await server.stop('SIGKILL');
  }

  /** Creates the proxies of a node, and returns the settings that advertise them. */
  #addProxies(node: LocalNode, ports: readonly number[]): Record<string, string> {
    const [brokerProxy = 0, broker = 0, controller = 0] = ports;
    // The voters are formatted with `controllerPort`, so the proxy must listen there.
    const { nodeId, port, controllerPort: controllerProxy } = node;
    this.#proxies.set(nodeId, [
      this.network.createProxy(nodeId, brokerProxy, broker),
      this.network.createProxy(nodeId, controllerProxy, controller),
    ]);
    const listeners = (brokerPort: number, controllerPort: number): string =>
      `PLAINTEXT://localhost:${port},BROKER://localhost:${brokerPort},` +
      `CONTROLLER://localhost:${controllerPort}`;
    return {
      listeners: listeners(broker, controller),
      'advertised.listeners': listeners(brokerProxy, controllerProxy),
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name': 'BROKER',
    };
  }

  async #launch({ nodeId, propertiesFile, logDir }: LocalNode): Promise<Server> {
    const proxies = this.#proxies.get(nodeId) ?? [];
    for (const proxy of proxies) await proxy.open();
    const args = [COMMAND, 'start', propertiesFile, '--json', '--log-level', 'info'];
    const server = new Server(process.execPath, [...args, ...commonOptions, ...stressOptions()]);
    void server.ended.then(() => {
      for (const proxy of proxies) proxy.close();
      appendFileSync(`${logDir}.log`, server.stderr);
      this.#checkLogLines(nodeId, server.stderr);
    });
    this.#starting.add(server);
    await server.until(/^\{"ready":true/m, START_TIMEOUT_MS);
    this.#starting.delete(server);
    return server;
  }

  #checkLogLines(nodeId: number, log: string): void {
    for (const line of log.split('\n')) {
      if (line === '' || (HARMLESS_LOG_LINE.test(line) && !TRUNCATED_COMMITTED.test(line)))
        continue;
      this.#report.addViolation(`node ${nodeId} logged ${line}`);
    }
  }

  #checkMemory(): void {
    for (const { nodeId, server } of this.local.nodes) {
      if (server === undefined) continue;
      // If the process has exited meanwhile, `ps` prints nothing, which counts as 0.
      execFile('ps', ['-o', 'rss=', '-p', `${server.pid}`], (_error, kibibytes) => {
        const mebibytes = Math.round(Number(kibibytes) / 1024);
        const peak = this.#peakMemoryMiB.get(nodeId) ?? 0;
        this.#peakMemoryMiB.set(nodeId, Math.max(peak, mebibytes));
        if (mebibytes > MAX_MEMORY_MIB && peak <= MAX_MEMORY_MIB) {
          this.#report.addViolation(`node ${nodeId} uses ${mebibytes} MiB of memory`);
        }
      });
    }
  }
}
