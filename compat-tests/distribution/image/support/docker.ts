/** Docker helpers for a test case. Everything that a case creates is removed afterwards. */
import { randomUUID } from 'node:crypto';
import { chmodSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheDir, installFromCondaForge } from '../../../support/cache';
import { dockerArgsToEmpty } from '../../../support/mounted-dir';
import { temporaryDir } from '../../../support/ottla';
import {
  type Finished,
  type RunOptions,
  requireSuccess,
  run,
  Server,
} from '../../../support/process';
import type { Selectable } from '../../../support/suite';
import { until } from '../../../support/until';
import type { Engine } from './engine';

export interface ImageCase extends Selectable {
  /** Installs what the case needs. Returns why it cannot run here, or undefined. */
  missing?(): Promise<string | undefined>;
  run(docker: Docker): Promise<void>;
}

/** The contents of files, by relative path. */
export type Files = Readonly<Record<string, string | Buffer>>;

export interface Project {
  /** The name of the default network. */
  readonly network: string;
  /** Runs `docker compose ARGS`. Rejects if it fails. */
  run(...args: string[]): Promise<string>;
  container(service: string): Promise<Container>;
}

const COMPOSE = cacheDir('docker-compose');
/** conda-forge has no Compose for Linux on arm64, so the tests use Docker's plugin there. */
const USES_COMPOSE_PLUGIN = process.platform === 'linux' && process.arch === 'arm64';
const WAIT_MS = 120_000;

/** The `missing` of cases that call `compose`. */
export async function missingCompose(): Promise<string | undefined> {
  if (USES_COMPOSE_PLUGIN) {
    const { exitCode } = await run('docker', ['compose', 'version']);
    return exitCode === 0 ? undefined : "Docker's plugin for Compose is not installed";
  }
  return installFromCondaForge('Docker Compose', COMPOSE, ['docker-compose=5']);
}

export class Docker {
  /** Also the name of the compose project. Two labels mark all that the case has created. */
  readonly #id = `ottla-${randomUUID().slice(0, 8)}`;
  readonly #composeLabel = `com.docker.compose.project=${this.#id}`;
  /** For containers that a case starts in another way, so that they are removed too. */
  readonly label = `ottla.case=${this.#id}`;
  readonly #dir = temporaryDir();
  #count = 0;

  constructor(
    private readonly engine: Engine,
    /** The name and tag of ottla's image. */
    readonly image: string,
  ) {}

  /** Whether ports are published in a network namespace that nothing else uses. */
  get hasOwnPorts(): boolean {
    return this.engine.network !== undefined;
  }

  /**
   * Runs a program where the engine is reachable and published ports are on localhost. It may not
   * reach any registry there.
   */
  onHost(program: string, args: readonly string[], options: RunOptions = {}): Promise<Finished> {
    const { env, network } = this.engine;
    const all = { ...options, env: { ...env, ...options.env } };
    if (network === undefined) return run(program, args, all);
    return run('nsenter', [`--net=${network}`, program, ...args], all);
  }

  /** Starts a server on the host of the containers. The caller must stop it. */
  startOnHost(program: string, args: readonly string[]): Server {
    const { network } = this.engine;
    if (network === undefined) return new Server(program, args);
    return new Server('nsenter', [`--net=${network}`, program, ...args]);
  }

  /** Runs `docker ARGS` and returns its output, trimmed. Rejects if it fails. */
  async run(...args: string[]): Promise<string> {
    return requireSuccess(await this.onHost('docker', args), 'docker', args).stdout.trim();
  }

  /** Starts a container of the image. `options` are those of `docker run`. */
  async start(
    options: readonly string[] = [],
    command: readonly string[] = [],
  ): Promise<Container> {
    const args = ['--detach', `--label=${this.label}`, ...options, this.image, ...command];
    return new Container(this, await this.run('run', ...args));
  }

  /** Like `start`, but waits for the end of the container. */
  complete(options: readonly string[], command: readonly string[] = []): Promise<Finished> {
    const args = [`--label=${this.label}`, ...options, this.image, ...command];
    return this.onHost('docker', ['run', ...args]);
  }

  /** Creates a network or a volume, and returns its name. */
  async create(kind: 'network' | 'volume'): Promise<string> {
    const name = `${this.#id}-${this.#count++}`;
    await this.run(kind, 'create', `--label=${this.label}`, name);
    return name;
  }

  /** Creates a directory that a container can mount and read. Files named *.sh can be run. */
  dir(files: Files = {}): string {
    const dir = join(this.#dir.path, `${this.#count++}`);
    mkdirSync(dir);
    chmodSync(dir, 0o755);
    for (const [name, content] of Object.entries(files)) {
      const path = join(dir, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
      chmodSync(path, name.endsWith('.sh') ? 0o755 : 0o644);
    }
    return dir;
  }

  /** Writes a compose file and the files next to it. In it, the image is `$IMAGE`. */
  compose(yaml: string, files: Files = {}): Project {
    const cwd = this.dir({ ...files, 'compose.yml': yaml });
    const env = { IMAGE: this.image, COMPOSE_PROJECT_NAME: this.#id };
    const compose = async (...args: string[]): Promise<string> => {
      const options = { cwd, env, timeoutMs: 2 * WAIT_MS };
      const finished = USES_COMPOSE_PLUGIN
        ? await this.onHost('docker', ['compose', ...args], options)
        : await this.onHost(join(COMPOSE, 'bin/docker-compose'), args, options);
      return requireSuccess(finished, 'docker compose', args).stdout.trim();
    };
    return {
      network: `${this.#id}_default`,
      run: compose,
      container: async (service) => new Container(this, await compose('ps', '-aq', service)),
    };
  }

  /** The end of the log of each container, for the report of a failure. */
  async lastLogs(): Promise<string> {
    const logs = (await this.#created('container', '--all')).map(async (id) => {
      const container = new Container(this, id);
      const title = await container.inspect('{{.Name}} {{.State.Status}} {{.State.ExitCode}}');
      return [`--- ${title}`, ...(await container.logs()).split('\n').slice(-20)].join('\n');
    });
    return (await Promise.all(logs)).join('\n');
  }

  async end(): Promise<void> {
    const containers = await this.#created('container', '--all');
    if (containers.length > 0) await this.run('rm', '--force', '--volumes', ...containers);
    for (const kind of ['network', 'volume']) {
      const names = await this.#created(kind);
      if (names.length > 0) await this.run(kind, 'rm', ...names);
    }
    const { path } = this.#dir;
    if (readdirSync(path).length > 0) await this.run(...dockerArgsToEmpty(path, this.image));
    // This is not recursive, so that a leftover also fails the case if the tests run as root.
    rmdirSync(path);
  }

  async #created(kind: string, ...options: string[]): Promise<string[]> {
    const lists = [this.#composeLabel, this.label].map((label) =>
      this.run(kind, 'ls', '--quiet', `--filter=label=${label}`, ...options),
    );
    return (await Promise.all(lists)).flatMap((list) => list.split('\n')).filter(Boolean);
  }
}

export class Container {
  constructor(
    private readonly docker: Docker,
    readonly id: string,
  ) {}

  /** `format` is a template of `docker inspect`. */
  inspect(format: string): Promise<string> {
    return this.docker.run('inspect', `--format=${format}`, this.id);
  }

  /** Standard output, then standard error. */
  async logs(): Promise<string> {
    const { stdout, stderr } = await this.docker.onHost('docker', ['logs', this.id]);
    return stdout + stderr;
  }

  /** Runs a line of shell in the container and returns its output. Rejects if it fails. */
  sh(line: string): Promise<string> {
    return this.docker.run('exec', this.id, 'sh', '-c', line);
  }

  /** Waits for the end of the container. */
  async exitCode(): Promise<number> {
    return Number(await this.docker.run('wait', this.id));
  }

  untilHealth(status: 'healthy' | 'unhealthy' = 'healthy'): Promise<void> {
    const isReached = async () => (await this.inspect('{{.State.Health.Status}}')) === status;
    return this.until(`the status ${status}`, isReached);
  }

  untilLog(pattern: RegExp): Promise<void> {
    return this.until(`a line with ${pattern}`, async () => pattern.test(await this.logs()));
  }

  /** Rejects if the container ends first, or after two minutes. */
  async until(what: string, isReached: () => Promise<boolean>): Promise<void> {
    const attempt = async (): Promise<boolean> => {
      const isRunning = (await this.inspect('{{.State.Running}}')) === 'true';
      if (await isReached()) return true;
      if (!isRunning) throw new Error(`the container has ended before ${what}`);
      return false;
    };
    const describeTimeout = () => `timed out waiting for ${what}`;
    await until(attempt, { timeoutMs: WAIT_MS, describeTimeout });
  }
}
