/**
 * Runs each node of a cluster as a process: prints its log lines, restarts it after a crash, and
 * stops it cleanly when the supervisor stops.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { HttpUrls } from './shared/http-port';
import { ExitError, printError, USAGE } from './shared/output';
import { onStop } from './shared/signals';

/** The pause before a crashed node is restarted. */
const RESTART_MS = 1_000;

interface Running {
  readonly nodeId: number;
  readonly file: string;
  child: ChildProcess;
  hasServed: boolean;
}

/** The fields of a node's ready line. */
export interface ReadyNode extends HttpUrls {
  readonly pid: number;
}

export class Supervisor {
  readonly #logLevel: string;
  readonly #variables: NodeJS.ProcessEnv;
  readonly #nodes = new Map<number, Running>();
  #isStopping = false;

  /** Listens to signals from now on. `variables` are the environment of the nodes. */
  constructor(logLevel: string, variables = process.env) {
    this.#variables = variables;
    this.#logLevel = logLevel;
    onStop(
      () => this.stop(),
      () => this.#kill(),
    );
  }

  /**
   * Starts a node and resolves when it accepts clients. If the node cannot start, stops all nodes
   * and rejects with ExitError.
   */
  start(nodeId: number, file: string): Promise<ReadyNode> {
    return new Promise((resolve, reject) => {
      const running: Running = { nodeId, file, child: this.#spawn(file), hasServed: false };
      this.#nodes.set(nodeId, running);
      this.#watch(running, resolve, reject);
    });
  }

  #spawn(file: string): ChildProcess {
    const [command = ''] = process.argv.slice(1);
    const args = ['start', file, '--json', '--stop-at-eof', '--log-level', this.#logLevel];
    return spawn(process.execPath, [...process.execArgv, command, ...args], {
      // In its own process group, the node does not receive Ctrl-C twice.
      detached: true,
      windowsHide: true,
      env: this.#variables,
      // The node stops when its standard input closes, even if the supervisor crashes.
      stdio: ['pipe', 'pipe', 'pipe'],
    });
  }

  #watch(
    running: Running,
    serves: (node: ReadyNode) => void,
    failed: (error: Error) => void,
  ): void {
    const { nodeId, child } = running;
    let lastOutput = '';
    eachLine(child.stderr, (line) => {
      lastOutput = line;
      printError(`[node ${nodeId}] ${line}`);
    });
    eachLine(child.stdout, (line) => {
      // Node.js prints lines of its own with options such as --trace-gc.
      if (!line.startsWith('{"ready"')) return;
      running.hasServed = true;
      serves(JSON.parse(line));
    });
    child.stdin?.on('error', () => undefined);
    child.on('error', (error) => failed(error));
    child.on('close', (exitCode, signal) => {
      if (this.#isStopping) this.#ended(nodeId);
      else if (running.hasServed) this.#restart(running, signal ?? `exit code ${exitCode}`);
      else {
        this.#nodes.delete(nodeId);
        // When all nodes have exited, this process exits with the error below.
        this.#kill();
        failed(
          new ExitError(exitCode ?? USAGE, `ottla: node ${nodeId} did not start: ${lastOutput}`),
        );
      }
    });
  }

  #restart(running: Running, why: string): void {
    const { nodeId, file } = running;
    printError(`ottla: node ${nodeId} stopped unexpectedly (${why}) and is restarting`);
    setTimeout(() => {
      if (this.#isStopping) {
        this.#ended(nodeId);
        return;
      }
      running.child = this.#spawn(file);
      const served = ({ pid }: ReadyNode) =>
        printError(`ottla: node ${nodeId} is ready, process ${pid}`);
      // The node was able to start before, so the reason may be temporary. Keep trying.
      this.#watch(running, served, (error) => printError(error.message));
    }, RESTART_MS);
  }

  /** Stops the nodes and then exits. It sends no SIGTERM, because on Windows that is a crash. */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const { child } of this.#nodes.values()) child.stdin?.end();
    if (this.#nodes.size === 0) process.exit(0);
  }

  #kill(): void {
    this.#isStopping = true;
    for (const { child } of this.#nodes.values()) child.kill('SIGKILL');
  }

  #ended(nodeId: number): void {
    this.#nodes.delete(nodeId);
    if (this.#nodes.size === 0) process.exit();
  }
}

function eachLine(stream: Readable | null, onLine: (line: string) => void): void {
  if (stream !== null) createInterface({ input: stream }).on('line', onLine);
}
