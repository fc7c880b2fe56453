/** Runs the built command `ottla` in a temporary directory. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Finished, run, Server } from '../../compat-tests/support/process';

export const COMMAND = resolve(__dirname, '../../dist/ottla.js');
/** Additional certificates would slow down each start, and containers would all open port 8080. */
export const ENV = { NODE_EXTRA_CA_CERTS: '', OTTLA_HTTP_PORT: '-1' };

/** A temporary directory for one test. At the end, servers that still run are killed. */
export class Sandbox {
  readonly dir = mkdtempSync(join(tmpdir(), 'ottla-cli-'));
  readonly #servers: Server[] = [];
  readonly #clusters: Server[] = [];

  /** Runs `ottla …` to its end. */
  run(...args: readonly string[]): Promise<Finished> {
    return run(process.execPath, [COMMAND, ...args], { env: ENV, cwd: this.dir });
  }

  /** Runs `ottla start …` and waits until it is ready. */
  async start(...args: readonly string[]): Promise<Server> {
    const server = this.launch(args);
    await server.until(/^(ottla ready on .*|\{"ready":true.*\})$/m);
    return server;
  }

  /** Runs `ottla cluster …` and waits until it is ready. */
  async cluster(...args: readonly string[]): Promise<Server> {
    const command = [COMMAND, 'cluster', ...args];
    const server = new Server(process.execPath, command, ENV, this.dir);
    this.#clusters.push(server);
    await server.until(/^(ottla cluster ready on .*|\{"ready":true.*\})$/m);
    return server;
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text);
  }

  /** Runs `ottla start …` without waiting. `stdin` is a file descriptor. */
  launch(args: readonly string[], stdin?: number | 'pipe'): Server {
    const command = [COMMAND, 'start', ...args];
    const server = new Server(process.execPath, command, ENV, this.dir, stdin);
    this.#servers.push(server);
    return server;
  }

  path(name: string): string {
    return join(this.dir, name);
  }

  async end(): Promise<void> {
    // The nodes of a cluster would keep running if their supervisor were killed.
    for (const cluster of this.#clusters) await cluster.stop();
    for (const server of this.#servers) await server.stop('SIGKILL');
    rmSync(this.dir, { recursive: true, force: true });
  }
}

/** The JSON object that `--json` prints. */
export interface Ready {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly bootstrapServers: string;
  readonly advertised: readonly string[];
  readonly listeners: readonly {
    readonly name: string;
    readonly host: string;
    readonly port: number;
  }[];
  readonly pid: number;
}

export const readyOf = (server: Server): Ready => JSON.parse(server.stdout) as Ready;

export function portOf(server: Server): number {
  return Number(/:(\d+)\n$/.exec(server.stdout)?.[1]);
}

/** A parsed log line. */
export interface LogLine {
  readonly level: string;
  readonly event: string;
  readonly [field: string]: unknown;
}

export const logLines = (server: Server): LogLine[] =>
  server.stderr
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as LogLine);

/** Returns whether connections to the address are accepted. */
export function isOpen(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    socket.once('connect', () => {
      socket.destroy();
      resolve(true);
    });
    socket.once('error', () => resolve(false));
  });
}
