/** The nodes: `ottla` processes, each with its own directory. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../support/free-port';
import { COMMAND, formatOttla, stressOptions } from '../support/ottla';
import type { Door, Links } from './network';

/** The maximum time for starting or stopping a node, in milliseconds. */
const STOP_WITHIN_MS = 60_000;
const SERVE_WITHIN_MS = 90_000;

/**
 * A replica truncates committed records. This must not happen, because no unflushed data is lost
 * here.
 */
const CUT_COMMITTED = /^\{"level":"warn".*"event":"truncating the log /;

export type NodeState = 'up' | 'starting' | 'down' | 'stopping' | 'frozen';

interface Ports {
  readonly client: number;
  /** The port of the listener for other brokers, and the port of its proxy. */
  readonly broker: number;
  readonly brokerDoor: number;
  readonly controller: number;
  readonly controllerDoor: number;
}
const PORTS_A_NODE = 5;

/** Creates the directories of a new cluster. */
export async function makeNodes(options: {
  readonly count: number;
  readonly dir: string;
  readonly profile: string;
  readonly links: Links;
  /** Called when a node violates a guarantee. */
  readonly violated: (sentence: string) => void;
}): Promise<StormNode[]> {
  const { count, dir, profile, links, violated } = options;
  mkdirSync(dir, { recursive: true });
  const free = await freePorts(PORTS_A_NODE * count);
  const plans = Array.from({ length: count }, (_, index) => {
    const [client = 0, broker = 0, brokerDoor = 0, controller = 0, controllerDoor = 0] = free.slice(
      PORTS_A_NODE * index,
    );
    const ports: Ports = { client, broker, brokerDoor, controller, controllerDoor };
    return { id: index + 1, ports, directoryId: newId() };
  });
  const clusterId = newId();
  const controllers = plans
    .map(({ id, ports, directoryId }) => `${id}@${place(ports.controllerDoor)}:${directoryId}`)
    .join(',');
  const bootstrap = plans.map(({ ports }) => place(ports.controllerDoor)).join(',');
  const nodes: StormNode[] = [];
  for (const { id, ports } of plans) {
    const file = join(dir, `node-${id}.properties`);
    const data = join(dir, `node-${id}`);
    writeFileSync(file, propertiesOf(id, ports, data, bootstrap, profile));
    await formatOttla(file, clusterId, '--initial-controllers', controllers);
    const doors = [
      links.door(id, ports.brokerDoor, ports.broker),
      links.door(id, ports.controllerDoor, ports.controller),
    ];
    nodes.push(new StormNode({ id, port: ports.client, file, data, doors, violated }));
  }
  return nodes;
}

interface NodeOptions {
  readonly id: number;
  /** The port for clients. */
  readonly port: number;
  readonly file: string;
  readonly data: string;
  readonly doors: readonly Door[];
  readonly violated: (sentence: string) => void;
}

export class StormNode {
  readonly id: number;
  readonly port: number;
  /** The log directory. */
  readonly data: string;
  readonly #options: NodeOptions;
  #child: ChildProcess | undefined;
  #ended: Promise<void> = Promise.resolve();
  #serves: Promise<void> = Promise.resolve();
  #giveUp: () => void = () => undefined;
  #state: NodeState = 'down';
  /** The greatest memory usage so far, in bytes. */
  mostMemory = 0;

  constructor(options: NodeOptions) {
    this.#options = options;
    this.id = options.id;
    this.port = options.port;
    this.data = options.data;
  }

  get state(): NodeState {
    return this.#state;
  }

  get logFile(): string {
    return `${this.data}.log`;
  }

  /**
   * Starts the process. Resolves when other nodes can connect to it, which is before it is ready.
   */
  async start(): Promise<void> {
    this.#state = 'starting';
    for (const door of this.#options.doors) await door.open();
    const log = openSync(this.logFile, 'a');
    const args = [COMMAND, 'start', this.#options.file, '--json', '--log-level', 'info'];
    args.push(...stressOptions());
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', log] });
    closeSync(log);
    this.#child = child;
    RUNNING.add(child);
    this.#serves = new Promise((resolve) => {
      child.stdout?.once('data', () => {
        if (this.#state === 'starting') this.#state = 'up';
        resolve();
      });
      child.once('exit', () => resolve());
      this.#giveUp = resolve;
    });
    this.#ended = new Promise((resolve) => {
      child.once('exit', (exitCode, signal) => {
        RUNNING.delete(child);
        for (const door of this.#options.doors) door.close();
        const isExpected = signal === 'SIGKILL' || (this.#state === 'stopping' && exitCode === 0);
        if (!isExpected) {
          this.#options.violated(`node ${this.id} ended by itself: ${signal ?? exitCode}`);
        }
        this.#state = 'down';
        resolve();
      });
    });
  }

  /** Resolves when the node is ready, has ended, or takes too long. */
  async serves(): Promise<void> {
    const timer = setTimeout(() => {
      this.#options.violated(`node ${this.id} did not serve within ${SERVE_WITHIN_MS} ms`);
      this.#giveUp();
    }, SERVE_WITHIN_MS);
    await this.#serves;
    clearTimeout(timer);
  }

  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL');
    await this.#ended;
  }

  /** Stops the node cleanly. */
  async stop(): Promise<void> {
    if (this.#state === 'down') return;
    this.#state = 'stopping';
    this.#child?.kill('SIGTERM');
    const timer = setTimeout(() => {
      this.#options.violated(`node ${this.id} did not stop within ${STOP_WITHIN_MS} ms`);
      this.#child?.kill('SIGKILL');
    }, STOP_WITHIN_MS);
    await this.#ended;
    clearTimeout(timer);
  }

  /** Freezes the process until the returned function is called. */
  freeze(): () => void {
    const child = this.#child;
    const before = this.#state;
    child?.kill('SIGSTOP');
    this.#state = 'frozen';
    return () => {
      child?.kill('SIGCONT');
      if (this.#state === 'frozen') this.#state = before;
    };
  }

  /** The resident memory in bytes, or undefined if the process does not run. */
  memory(): number | undefined {
    if (this.#child?.pid === undefined || this.#state === 'down') return undefined;
    try {
      const kibibytes = execFileSync('ps', ['-o', 'rss=', '-p', `${this.#child.pid}`]);
      const bytes = Number(kibibytes.toString()) * 1024;
      this.mostMemory = Math.max(this.mostMemory, bytes);
      return bytes;
    } catch {
      // The process ended meanwhile.
      return undefined;
    }
  }

  /** Returns log lines about internal errors and damaged data. */
  complaints(): string[] {
    const lines = readFileSync(this.logFile, 'utf8').split('\n');
    return lines.filter(
      (line) =>
        line !== '' && (!/^\{"level":"(debug|info|warn)"/.test(line) || CUT_COMMITTED.test(line)),
    );
  }
}

/** All child processes are killed when this process exits. */
const RUNNING = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of RUNNING) child.kill('SIGKILL');
});

const place = (port: number): string => `127.0.0.1:${port}`;

/**
 * Creates a UUID that does not begin with `-`, so that command lines do not mistake it for an
 * option.
 */
const newId = (): string => randomBytes(16).toString('base64url').replace(/^-/, 'A');

function propertiesOf(
  id: number,
  ports: Ports,
  data: string,
  bootstrap: string,
  profile: string,
): string {
  const listeners = (broker: number, controller: number): string =>
    [
      `PLAINTEXT://${place(ports.client)}`,
      `NODES://${place(broker)}`,
      `CONTROLLER://${place(controller)}`,
    ].join(',');
  return [
    'process.roles=broker,controller',
    `node.id=${id}`,
    `listeners=${listeners(ports.broker, ports.controller)}`,
    `advertised.listeners=${listeners(ports.brokerDoor, ports.controllerDoor)}`,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NODES:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'inter.broker.listener.name=NODES',
    'controller.listener.names=CONTROLLER',
    `controller.quorum.bootstrap.servers=${bootstrap}`,
    `log.dirs=${data}`,
    'default.replication.factor=3',
    'min.insync.replicas=2',
    'offsets.topic.replication.factor=3',
    'transaction.state.log.replication.factor=3',
    'transaction.state.log.min.isr=2',
    'auto.create.topics.enable=false',
    'group.initial.rebalance.delay.ms=0',
    profile,
    '',
  ].join('\n');
}
