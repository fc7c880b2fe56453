/** Runs one compose file with ottla's image, and checks that its services work. */
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { dockerArgsToEmpty } from '../../support/mounted-dir';
import { describeExit, run, runOrThrow } from '../../support/process';
import { until, untilNoError } from '../../support/until';
import { type Outcome, type Task, useClusters } from './client';
import {
  attemptsOf,
  type ClientLocation,
  clusterOf,
  commandOf,
  roleOf,
  type Service,
  textOf,
  topicsOf,
} from './services';

const TIMEOUT_MS = 180_000;
const RUNS_AS_ROOT = /wurstmeister|^zookeeper|\/cp-[\w-]+:[345]\./;
const NEVER_ENDS =
  /sleep (infinity|\d{3,})|tail -f|while true|^(\/bin\/)?(ba)?sh$|console-consumer/m;
const TOOL_FAILED = /^.*(command not found|No such file|not support|Error while executing).*$/m;

interface Container {
  Id: string;
  RestartCount: number;
  Config: { Labels: Record<string, string> };
  State: {
    Status: string;
    ExitCode: number;
    Health?: { Status: string; Log: { Output: string }[] };
  };
  NetworkSettings: { Networks: Record<string, unknown> };
}

export interface Setup {
  readonly image: string;
  /** The program and the first arguments that run Docker Compose. */
  readonly compose: readonly [string, ...string[]];
  /** The bundle of client.ts. */
  readonly client: string;
}

const serviceOf = ({ Config }: Container): string =>
  Config.Labels['com.docker.compose.service'] ?? '';

export class Project {
  readonly #setup: Setup;
  readonly #dir: string;
  readonly #file: string;
  /** The services that get ottla's image, as the file has them. */
  #services = new Map<string, Service>();

  /** `file` is in `dir`, a copy that the containers may change. */
  constructor(setup: Setup, dir: string, file: string) {
    this.#setup = setup;
    this.#dir = dir;
    this.#file = file;
  }

  /** Replaces the images and drops the other services. Rejects if Compose refuses the file. */
  async prepare(): Promise<void> {
    const read = async (...options: string[]) =>
      JSON.parse((await this.#compose([...options, 'config', '--format', 'json'])).stdout);
    let model = await read();
    if (!Object.values<Service>(model.services ?? {}).some(roleOf))
      model = await read('--profile=*');
    const all = Object.entries<Service>(model.services);
    const dropped = all.filter(([, service]) => !roleOf(service)).map(([name]) => name);
    const callsDropped = (service: Service): boolean =>
      roleOf(service) === 'tool' &&
      dropped.some((name) => new RegExp(`[ /]${name}[: ]\\d{4}`).test(commandOf(service)));
    this.#services = new Map(all.filter(([, each]) => roleOf(each) && !callsDropped(each)));
    model.services = {};
    for (const [name, service] of this.#services) {
      for (const volume of service.volumes ?? []) {
        if (volume.type === 'bind') volume.source = this.#confine(volume.source ?? '', service);
      }
      const needed = Object.entries(service.depends_on ?? {});
      // An engine without all privileges cannot raise limits.
      const { build, links, platform, privileged, profiles, pull_policy, ulimits, ...kept } =
        service;
      model.services[name] = {
        ...kept,
        image: this.#setup.image,
        depends_on: Object.fromEntries(needed.filter(([other]) => this.#services.has(other))),
        links: (links as string[] | undefined)?.filter((link) =>
          this.#services.has(link.replace(/:.*/, '')),
        ),
      };
    }
    // The user would create these before.
    for (const each of Object.values<{ external?: boolean }>(model.networks ?? {}))
      delete each.external;
    for (const each of Object.values<{ external?: boolean }>(model.volumes ?? {}))
      delete each.external;
    writeFileSync(this.#file, JSON.stringify(model, undefined, 2));
  }

  /** An untrusted file must not mount this machine's directories, or its Docker socket. */
  #confine(source: string, { image = '' }: Service): string {
    const path = source.startsWith(`${this.#dir}/`) ? source : join(this.#dir, 'root', source);
    if (existsSync(path)) return path;
    // Docker gives a new directory to root. If the original image needs more, its users have done
    // that.
    mkdirSync(path, { recursive: true });
    if (!RUNS_AS_ROOT.test(image)) chmodSync(path, 0o777);
    return path;
  }

  /** Resolves with what was checked. Rejects with the reason if the file does not work. */
  async check(): Promise<string> {
    try {
      await this.#compose(['up', '--detach']);
    } catch (error) {
      await this.#waitingFor(await this.#containers());
      throw error;
    }
    const containers = await this.#settle();
    const brokers = [...this.#services].filter(([, service]) => roleOf(service) === 'broker');
    if (brokers.length === 0) throw new Error('no broker is left to check');
    const topics = [...this.#services.values()].flatMap(topicsOf);
    const checked: string[] = [];
    const found: string[] = [];
    const clusters = new Map(brokers.map((broker) => [clusterOf(...broker), broker]));
    for (const [cluster, [name, service]] of clusters) {
      const members = brokers
        .filter((broker) => clusterOf(...broker) === cluster)
        .map(([each]) => each);
      const size = containers.filter((each) => members.includes(serviceOf(each))).length;
      const container = containers.find((each) => serviceOf(each) === name) as Container;
      const attempts = attemptsOf(name, service, [...this.#services.values()]);
      checked.push(`${size} ${size === 1 ? 'broker' : 'brokers'}`);
      for (const place of new Set(attempts.map((attempt) => attempt.place))) {
        const tasks = attempts
          .filter((attempt) => attempt.place === place)
          .map((attempt) => ({ ...attempt, isLocal: place !== 'network', brokers: size }));
        const pace = { timeoutMs: 30_000, intervalMs: 1000 };
        // Without a health check, nothing says when the broker listens.
        const outcomes = await untilNoError(() => this.#use(place, container, tasks), pace).catch(
          async ({ message }: Error) => {
            await this.#waitingFor(await this.#containers());
            throw new Error(`client (${place}): ${message}`);
          },
        );
        found.push(...outcomes.flatMap((outcome) => outcome.topics));
        checked.push(
          ...outcomes.map(
            ({ limit }, at) =>
              `${place}:${tasks[at]?.port}${limit ? ` (unchecked: ${limit})` : ''}`,
          ),
        );
      }
    }
    if (found.length === 0) throw new Error(`no client could use it: ${checked.join(', ')}`);
    const missing = topics.filter((topic) => !found.includes(topic));
    if (missing.length > 0) throw new Error(`topics are missing: ${missing.join(', ')}`);
    for (const container of containers) checked.push(...(await this.#useRegistry(container)));
    await this.#settle();
    return [...checked, ...(topics.length > 0 ? [`${topics.length} topics`] : [])].join(', ');
  }

  /** Registers a schema if the service is a registry. */
  async #useRegistry(container: Container): Promise<string[]> {
    const name = serviceOf(container);
    const service = this.#services.get(name) as Service;
    if (roleOf(service) !== 'registry') return [];
    const listeners = service.environment?.SCHEMA_REGISTRY_LISTENERS ?? '';
    const port = /http:\/\/[^:]*:(\d+)/.exec(listeners)?.[1] ?? 8081;
    const body = ['--header', 'content-type: application/json', '--data', '{"schema":"\\"int\\""}'];
    const url = `http://${name}:${port}/subjects/check/versions`;
    await runOrThrow('docker', ['exec', container.Id, 'curl', '-fsS', ...body, url]);
    return [`registry:${port}`];
  }

  async #use(place: ClientLocation, broker: Container, tasks: readonly Task[]): Promise<Outcome[]> {
    if (place === 'host') return useClusters(tasks);
    const { image, client } = this.#setup;
    const network =
      place === 'broker'
        ? `container:${broker.Id}`
        : Object.keys(broker.NetworkSettings.Networks)[0];
    const script = `require('/client.js').useClusters(${JSON.stringify(tasks)}).then(
      (all) => console.log(JSON.stringify(all)), (error) => console.error(error.message)).then(() => process.exit())`;
    const options = [
      '--rm',
      '--no-healthcheck',
      `--network=${network}`,
      `--volume=${client}:/client.js`,
    ];
    const { stdout, stderr } = await run('docker', [
      'run',
      ...options,
      image,
      'node',
      '--no-warnings',
      '-e',
      script,
    ]);
    if (stdout === '') throw new Error(stderr);
    return JSON.parse(stdout);
  }

  /** Waits until all nodes are healthy and all tools have exited with 0. */
  async #settle(): Promise<Container[]> {
    let waiting: string | undefined;
    const attempt = async () => {
      const containers = await this.#containers();
      waiting = await this.#waitingFor(containers);
      return waiting === undefined && containers;
    };
    const describeTimeout = () => `${waiting}`;
    return await until(attempt, { timeoutMs: TIMEOUT_MS, intervalMs: 2000, describeTimeout });
  }

  /** Returns what is not ready yet. Rejects if a container has failed. */
  async #waitingFor(containers: readonly Container[]): Promise<string | undefined> {
    let waiting: string | undefined;
    for (const container of containers) {
      const name = serviceOf(container);
      const service = this.#services.get(name) as Service;
      const { Status, ExitCode, Health } = container.State;
      const isTool = roleOf(service) === 'tool';
      const lastCheck = Health?.Log.at(-1)?.Output ?? '';
      if (Status === 'exited' || (container.RestartCount > 0 && !isTool)) {
        const { stdout, stderr } = await run('docker', ['logs', container.Id]);
        const output = `${stdout}${stderr}`.trim();
        // A script continues after a command that has failed.
        const complaint = TOOL_FAILED.exec(output)?.[0];
        if (isTool && ExitCode === 0 && complaint === undefined) continue;
        throw new Error(`${name} ended with ${ExitCode}: ${(isTool && complaint) || output}`);
      }
      if (isTool) {
        const goesOn = NEVER_ENDS.test(textOf(service)) || container.RestartCount > 0;
        if (!goesOn || ExitCode !== 0) waiting = `${name} does not end`;
      } else if (Health?.Status === 'unhealthy') {
        throw new Error(`${name} is unhealthy: ${lastCheck}`);
      } else if (Health?.Status === 'starting') {
        waiting = `${name} does not become healthy: ${lastCheck}`;
      }
    }
    return waiting;
  }

  async #containers(): Promise<Container[]> {
    const label = `label=com.docker.compose.project=${this.#name}`;
    const ids = (
      await runOrThrow('docker', ['ps', '--all', '--quiet', '--filter', label])
    ).stdout.match(/\w+/g);
    return ids === null ? [] : JSON.parse((await runOrThrow('docker', ['inspect', ...ids])).stdout);
  }

  async logs(): Promise<string> {
    return (await this.#compose(['logs', '--no-color'])).stdout;
  }

  async remove(): Promise<void> {
    await this.#compose(['down', '--volumes', '--timeout', '0']);
    await runOrThrow('docker', dockerArgsToEmpty(this.#dir, this.#setup.image));
  }

  get #name(): string {
    return `ottla-compose-files-${process.pid}`;
  }

  async #compose(args: readonly string[]): Promise<{ stdout: string }> {
    const [program, ...first] = this.#setup.compose;
    const cwd = dirname(this.#file);
    const all = [...first, '--project-name', this.#name, '--file', this.#file, ...args];
    const finished = await run(program, all, { cwd, env: { PWD: cwd }, timeoutMs: TIMEOUT_MS });
    if (finished.exitCode !== 0) {
      throw new Error(`${program} ended with ${describeExit(finished)}: ${finished.stderr.trim()}`);
    }
    return finished;
  }
}
