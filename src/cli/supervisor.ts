/** Manages the processes of `ottla cluster`, which runs one `ottla start` for each node. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { NodeId } from '../base/ids';
import { invariant } from '../base/invariant';
import type { HttpUrls } from './shared/http-port';
import { ExitError, printError, USAGE } from './shared/output';
import { onStop } from './shared/signals';

const RESTART_DELAY_MS = 1_000;

interface SupervisedNode {
  readonly nodeId: NodeId;
  readonly propertiesFile: string;
  child: ChildProcess;
  /** Only a node that has accepted clients at least once is worth restarting. */
  hasBeenReady: boolean;
}

/** The fields of the JSON line that a node prints when it accepts clients. */
export interface ReadyNode extends HttpUrls {
  readonly pid: number;
}

/** Prints the log lines of the nodes, restarts them after a crash, and stops them on a signal. */
export class Supervisor {
  readonly #logLevel: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #nodes = new Map<NodeId, SupervisedNode>();
  #isStopping = false;

  /** Listens to signals from now on. `env` is the environment of the nodes. */
  constructor(logLevel: string, env: NodeJS.ProcessEnv) {
    this.#logLevel = logLevel;
    this.#env = env;
    onStop(
      () => this.stop(),
      () => this.#killAll(),
    );
  }

  /**
   * Starts a node and resolves when it accepts clients. If the node exits before that, kills all
   * nodes and rejects with ExitError. If it cannot be spawned, rejects with the system's error.
   * A node that exits after `stop` does not reject, because this process is about to exit.
   */
  start(nodeId: NodeId, propertiesFile: string): Promise<ReadyNode> {
    return new Promise((resolve, reject) => {
      const child = this.#spawn(propertiesFile);
      const node: SupervisedNode = { nodeId, propertiesFile, child, hasBeenReady: false };
      this.#nodes.set(nodeId, node);
      this.#watch(node, resolve, reject);
    });
  }

  /** Stops the nodes and then exits. It sends no SIGTERM, because on Windows that is a crash. */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    for (const { child } of this.#nodes.values()) child.stdin?.end();
    if (this.#nodes.size === 0) process.exit(0);
  }

  #spawn(propertiesFile: string): ChildProcess {
    const script = process.argv[1];
    invariant(script !== undefined, 'the command runs as a script of Node.js');
    const flags = ['--json', '--stop-at-eof', '--log-level', this.#logLevel];
    const args = [...process.execArgv, script, 'start', propertiesFile, ...flags];
    return spawn(process.execPath, args, {
      // In its own process group, the node does not receive Ctrl-C twice.
      detached: true,
      windowsHide: true,
      env: this.#env,
      // The node stops when its standard input closes, even if the supervisor crashes.
      stdio: ['pipe', 'pipe', 'pipe'],
    });
  }

  /** Forwards the log of the node's current process, and reacts when it is ready or exits. */
  #watch(
    node: SupervisedNode,
    onReady: (readyNode: ReadyNode) => void,
    onFailure: (error: Error) => void,
  ): void {
    const { nodeId, child } = node;
    let lastLogLine = '';
    forEachLine(child.stderr, (line) => {
      lastLogLine = line;
      printError(`[node ${nodeId}] ${line}`);
    });
    forEachLine(child.stdout, (line) => {
      // Node.js prints lines of its own with options such as --trace-gc.
      if (!line.startsWith('{"ready"')) return;
      node.hasBeenReady = true;
      onReady(JSON.parse(line));
    });

    // The pipe breaks if the node has exited, which the listener for `close` handles.
    child.stdin?.on('error', () => undefined);
    child.on('error', onFailure);
    child.on('close', (exitCode, signal) => {
      if (this.#isStopping) {
        this.#onNodeStopped(nodeId);
      } else if (node.hasBeenReady) {
        const reason = signal ?? `exit code ${exitCode}`;
        printError(`ottla: node ${nodeId} stopped unexpectedly (${reason}) and is restarting`);
        setTimeout(() => this.#restart(node), RESTART_DELAY_MS);
      } else {
        this.#nodes.delete(nodeId);
        // When all nodes have exited, this process exits with the error below.
        this.#killAll();
        const message = `ottla: node ${nodeId} did not start: ${lastLogLine}`;
        onFailure(new ExitError(exitCode ?? USAGE, message));
      }
    });
  }

  #restart(node: SupervisedNode): void {
    if (this.#isStopping) {
      this.#onNodeStopped(node.nodeId);
      return;
    }
    node.child = this.#spawn(node.propertiesFile);
    this.#watch(
      node,
      ({ pid }) => printError(`ottla: node ${node.nodeId} is ready, process ${pid}`),
      // The reason may be temporary. `close` follows this error, and schedules the next attempt.
      (error) => printError(error.message),
    );
  }

  #killAll(): void {
    this.#isStopping = true;
    for (const { child } of this.#nodes.values()) child.kill('SIGKILL');
  }

  #onNodeStopped(nodeId: NodeId): void {
    this.#nodes.delete(nodeId);
    // Without an argument, this keeps the exit code of a failed start.
    if (this.#nodes.size === 0) process.exit();
  }
}

/** A child has no streams if it could not be spawned, which its `error` event reports. */
function forEachLine(stream: Readable | null, onLine: (line: string) => void): void {
  if (stream !== null) createInterface({ input: stream }).on('line', onLine);
}
