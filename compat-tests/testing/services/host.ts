/** Starts host processes and controls the services in them. README.md describes the protocol. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { KAFKA_VERSION, missingJars, QUICK_JVM } from '../../support/apache-kafka';
import { cacheDir, installOnce } from '../../support/cache';
import { confluentPython, missingConfluentKafka } from '../../support/confluent-kafka';
import { isInstalled, killOnExit, runOrThrow } from '../../support/process';
import { cache, cacheFor, missingDownloads, NEW_NODE, nestPackages } from '../embed/examples';
import { missingNode, nodeProgram } from '../embed/node-versions';
import { CONFLUENT_DIR, CONFLUENT_NODE, missingConfluentJavaScript } from './confluent-javascript';
import {
  GO_HOST,
  listSources,
  missingGoHost,
  missingPythonFrameworks,
  PYTHON_FRAMEWORKS,
} from './install';

export type Library =
  | ('kafkajs' | '@platformatic/kafka' | 'confluent-kafka' | 'Java')
  | ('NestJS' | 'Python frameworks' | 'Go' | '@confluentinc/kafka-javascript');

export type ServiceName =
  | ('consumer' | 'producer' | 'topic-lister' | 'invoicer' | 'copier' | 'recorder' | 'snippet')
  | 'relay'
  | ('billing' | 'spring-billing' | 'streams-billing')
  | ('wallet' | `${'spring' | 'nestjs' | 'faststream'}-defaults`)
  | `slow-${'nestjs' | 'faststream' | 'quix' | 'librdkafka' | 'streams'}`;

/** The options of the shared client code. A library implements only those that its tests use. */
export interface ConsumerOptions {
  readonly servers: string;
  readonly group: string;
  readonly topics: readonly string[];
  /** A regular expression to subscribe to instead of the topics. */
  readonly pattern?: string;
  /** Calls `assign()` with these partitions of the first topic. */
  readonly partitions?: readonly number[];
  /** `default` leaves it to the library, which starts at the latest offset. `end` seeks there. */
  readonly start?: 'earliest' | 'default' | 'end';
  readonly behavior?: 'never polls' | 'pauses' | 'shares';
  /** In the terms of the library. All other settings keep their defaults. */
  readonly settings?: object;
  /** More options for `consume()` of @platformatic/kafka. */
  readonly stream?: object;
}

const TIMEOUT_MS = 180_000;
const [SPRING, LOG4J] = ['4.2.0', '2.24.3'];
const [SPRING_JDBC, PGJDBC] = ['7.1.0', '42.7.8'];
const JARS_DIR = cacheDir(
  `services-jars-${[KAFKA_VERSION, SPRING, LOG4J, SPRING_JDBC, PGJDBC].join('-')}`,
);
const JARS = join(JARS_DIR, 'libs', '*');
const javaSources = () => listSources('java');

function classesDir(): string {
  const hash = createHash('sha256').update(JARS);
  for (const source of javaSources()) hash.update(readFileSync(source));
  return cacheDir(`services-classes-${hash.digest('hex').slice(0, 8)}`);
}

async function missingJava(): Promise<string | undefined> {
  if (!(await isInstalled('javac'))) return 'no JDK (17 or newer) is installed';
  const missing = await missingJars(JARS_DIR, [
    ['org.apache.kafka', 'kafka-clients', KAFKA_VERSION],
    ['org.apache.kafka', 'kafka-streams', KAFKA_VERSION],
    ['org.springframework.kafka', 'spring-kafka', SPRING],
    ['org.springframework', 'spring-jdbc', SPRING_JDBC],
    ['org.postgresql', 'postgresql', PGJDBC],
    ['org.apache.logging.log4j', 'log4j-core', LOG4J],
    ['org.apache.logging.log4j', 'log4j-slf4j-impl', LOG4J],
  ]);
  if (missing !== undefined) return missing;
  const dir = classesDir();
  // A compile error rejects. As a returned reason, it would only make CI skip the suite.
  const error = await installOnce('the Java services', dir, async () => {
    const options = ['-J-XX:TieredStopAtLevel=1', '-proc:none', '-cp', JARS, '-d', dir];
    await runOrThrow('javac', [...options, ...javaSources()], { timeoutMs: 300_000 });
  });
  if (error !== undefined) throw new Error(error);
  return undefined;
}

/** Installs and compiles what the library's host needs. Returns why it cannot run, or undefined. */
export async function missingLibrary(library: Library): Promise<string | undefined> {
  if (library === 'kafkajs') return undefined;
  if (library === 'confluent-kafka') return missingConfluentKafka();
  if (library === 'Java') return missingJava();
  if (library === 'NestJS') return missingDownloads(nestPackages);
  if (library === 'Python frameworks') return missingPythonFrameworks();
  if (library === 'Go') return missingGoHost();
  if (library === '@confluentinc/kafka-javascript') return missingConfluentJavaScript();
  return (await missingNode(NEW_NODE)) ?? missingDownloads();
}

/** The snippets are outside this directory, so they find their client through NODE_PATH. */
function withPackagesOf(dir: string) {
  return { cwd: dir, env: { ...process.env, NODE_PATH: join(dir, 'node_modules') } };
}

function spawnHost(library: Library) {
  const nodeHost = join(__dirname, 'node', 'host.mjs');
  const pythonArgs = ['-B', join(__dirname, 'python', 'host.py')];
  switch (library) {
    case 'kafkajs':
      return spawn(process.execPath, [nodeHost, library], { cwd: __dirname });
    case '@platformatic/kafka':
      return spawn(nodeProgram(NEW_NODE), [nodeHost, library], withPackagesOf(cache));
    case '@confluentinc/kafka-javascript':
      return spawn(CONFLUENT_NODE, [nodeHost, library], withPackagesOf(CONFLUENT_DIR));
    case 'NestJS':
      return spawn(process.execPath, [nodeHost, 'kafkajs'], { cwd: cacheFor(nestPackages) });
    case 'confluent-kafka':
      return spawn(confluentPython, pythonArgs);
    case 'Python frameworks': {
      const env = { ...process.env, PYTHONPATH: PYTHON_FRAMEWORKS };
      return spawn(confluentPython, pythonArgs, { env });
    }
    case 'Go':
      return spawn(GO_HOST);
    case 'Java': {
      const options = ['-Xmx2g', ...QUICK_JVM];
      return spawn('java', [...options, '-cp', [classesDir(), JARS].join(delimiter), 'Host']);
    }
  }
}

export class Service {
  /** All events so far, each as `EVENT DETAIL`. */
  readonly events: string[] = [];
  readonly #emitter = new EventEmitter();

  constructor(
    readonly host: Host,
    private readonly id: number,
  ) {}

  record(event: string): void {
    this.events.push(event);
    this.#emitter.emit('event');
  }

  /**
   * Resolves with the first event that matches, even if it came before this call. Rejects if the
   * service fails first, or if its host exits.
   */
  waitFor(pattern: RegExp, fromIndex = 0): Promise<string> {
    return new Promise<string>((resolve, reject) => {
      const check = () => {
        const events = this.events.slice(fromIndex);
        const event = events.find((each) => pattern.test(each) || each.startsWith('failed'));
        if (event === undefined) return;
        this.#emitter.off('event', check);
        if (pattern.test(event)) resolve(event);
        else reject(new Error(`The service ${event}`));
      };
      this.#emitter.on('event', check);
      const fail = (reason: string) => reject(new Error(`No event matched ${pattern}: ${reason}`));
      setTimeout(fail, TIMEOUT_MS, 'timed out').unref();
      void this.host.exited.then(() => fail(`the host exited:\n${this.host.tail}`));
      check();
    });
  }

  async update(options: object): Promise<void> {
    this.host.send({ id: this.id, command: 'update', options });
    await this.waitFor(/^updated/, this.events.length);
  }

  /** Rejects if the service has failed. */
  async stop(): Promise<void> {
    this.host.send({ id: this.id, command: 'stop' });
    await this.waitFor(/^exited/);
  }
}

export class Host {
  /** The lines that are not events, and the events `log` and `failed`. */
  readonly output: string[] = [];
  readonly exited: Promise<unknown>;
  readonly #child;
  /** The index is the id. The first entry receives the events of the host itself. */
  readonly #services = [new Service(this, 0)];

  private constructor(library: Library) {
    this.#child = spawnHost(library);
    killOnExit(this.#child);
    this.exited = new Promise((resolve) => this.#child.on('close', resolve));
    this.#child.on('error', (error) => this.output.push(`${error}`));
    // A write fails if the process has exited, and `waitFor` reports that.
    this.#child.stdin.on('error', () => undefined);
    createInterface(this.#child.stderr).on('line', (line) => this.output.push(line));
    createInterface(this.#child.stdout).on('line', (line) => {
      const [, id, event = ''] = /^(\d+) (.*)/.exec(line) ?? [];
      const service = this.#services[Number(id)];
      if (service === undefined || /^(log|failed)/.test(event)) this.output.push(line);
      service?.record(event);
    });
  }

  static async start(library: Library): Promise<Host> {
    const host = new Host(library);
    await host.#services[0]?.waitFor(/^ready/);
    return host;
  }

  /** The end of the output, for error messages. */
  get tail(): string {
    return this.output.slice(-100).join('\n');
  }

  /** Returns an error whose message also has the end of the output. */
  wrapError(error: unknown): Error {
    return new Error(`${error}\nThe host printed:\n${this.tail}`, { cause: error });
  }

  run(name: ServiceName, options: object): Service {
    const id = this.#services.length;
    const service = new Service(this, id);
    this.#services.push(service);
    this.send({ id, command: 'run', name, options: { settings: {}, ...options } });
    return service;
  }

  send(command: object): void {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.exited;
  }
}

/** Hosts that concurrent tests share. Each starts when it is first needed. */
export class HostPool {
  readonly #hosts = new Map<string, Promise<Host>>();

  /** A test that kills its host must pass a key that no other test uses. */
  get(library: Library, key: string = library): Promise<Host> {
    const host = this.#hosts.get(key) ?? Host.start(library);
    this.#hosts.set(key, host);
    return host;
  }

  async kill(): Promise<void> {
    await Promise.all([...this.#hosts.values()].map(async (host) => (await host).kill()));
  }
}
