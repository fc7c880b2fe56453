/**
 * The broker of one scenario, and its clients. These run in one process for each library, which
 * reads a command from each line of its input: JSON with `id`, `verb`, `servers` and the options
 * below. It prints the id with `received`, `ended` or `failed`.
 */
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import type { RunningBroker, RunningCluster } from '../../src';
import { cache, NEW_NODE } from '../embed/examples';
import { nodeProgram } from '../embed/node-versions';
import { compileWithKafka } from '../support/apache-kafka';
import { confluentPython } from '../support/confluent-kafka';
import { temporaryDir } from '../support/ottla';
import { Server } from '../support/process';

export const LONG_WAIT = { timeout: 60_000 };

const inDir = (file: string): string => join(__dirname, file);
const host = (program: string, args: readonly string[], dir = __dirname) =>
  new Server(program, args, {}, dir, 'pipe');

const HOSTS = {
  kafkajs: async () => host(process.execPath, [inDir('clients.mjs'), 'kafkajs']),
  'confluent-kafka': async () => host(confluentPython, [inDir('clients.py')]),
  '@platformatic/kafka': async () =>
    host(nodeProgram(NEW_NODE), [inDir('clients.mjs'), '@platformatic/kafka'], cache),
  Java: async () => {
    const classes = temporaryDir();
    process.once('exit', classes.end);
    const compiled = await compileWithKafka(inDir('Clients.java'), classes.path);
    return host('java', compiled('Clients', []));
  },
};
export type Library = keyof typeof HOSTS;

/** The processes of the clients. Each starts when it is first needed. */
export class Hosts {
  readonly #started = new Map<string, Promise<Server>>();

  /** A scenario that kills its client names a process of its own. */
  async get(library: Library, name: string = library): Promise<Server> {
    const started = this.#started.get(name) ?? HOSTS[library]();
    this.#started.set(name, started);
    const server = await started;
    await server.until(/^ready$/m);
    return server;
  }

  async stop(): Promise<void> {
    for (const started of this.#started.values()) await (await started).stop('SIGKILL');
  }
}

interface ClientOptions {
  /** By default, the one of the scenario. */
  readonly library?: Library;
  readonly process?: string;
  /** In the terms of the library. All others keep their defaults. */
  readonly settings?: object;
}

/** A library has only the options that its scenarios use. */
export interface ConsumerOptions extends ClientOptions {
  readonly group?: string;
  readonly topics?: readonly string[];
  readonly pattern?: string;
  /** It calls `assign()` with these partitions of the first topic. */
  readonly partitions?: readonly number[];
  /** `default` is the library's, which is the latest offset. With `end` it seeks there. */
  readonly start?: 'earliest' | 'default' | 'end';
  /** How long it takes for each record. */
  readonly handlerMs?: number;
  /** What it does with the value `poison`. */
  readonly onPoison?: 'hang' | 'retry';
  /** It commits by hand after so many records. */
  readonly commitEvery?: number;
  /** It closes so long after it has joined. */
  readonly lifetimeMs?: number;
  readonly behavior?: 'never polls' | 'pauses' | 'shares' | 'commits one less';
}

interface ProducerOptions extends ClientOptions {
  readonly topic?: string;
  /** The bytes of the value. The record has no key. */
  readonly size?: number;
  readonly timestamp?: number;
  readonly transaction?: 'open' | 'commit' | 'abort';
}

type Event = 'started' | 'received' | 'ended' | 'failed';
let lastId = 0;

export class Fixture {
  #isOver = false;
  readonly #loops: Promise<void>[] = [];

  constructor(
    readonly broker: RunningBroker | RunningCluster,
    private readonly hosts: Hosts,
    private readonly library: Library,
  ) {}

  /** Starts a consumer of `orders` in the group `billing`. Resolves when it has done `until`. */
  consume(options: ConsumerOptions = {}, until: Event = 'started') {
    const defaults = { group: 'billing', topics: ['orders'], start: 'earliest' };
    return this.command('consume', { ...defaults, ...options }, until);
  }

  /** Like `consume`, but resolves when the group is stable with so many members. */
  async join(options: ConsumerOptions = {}, members = 1): Promise<void> {
    await this.consume(options);
    // `waitForGroup` would also wait for fetches, which a broken consumer does not send.
    await this.until(async () => {
      const [group] = await this.broker.groups(LONG_WAIT);
      return group?.state === 'Stable' && group.members.length === members;
    });
  }

  /** A real producer sends one record to `orders`. */
  send(options: ProducerOptions = {}, until: Event = 'ended') {
    return this.command('produce', { topic: 'orders', size: 5, ...options }, until);
  }

  async command(verb: string, options: ClientOptions, until: Event = 'started'): Promise<Server> {
    const { library = this.library, process, ...rest } = options;
    const server = await this.hosts.get(library, process);
    const id = ++lastId;
    const servers = this.broker.bootstrapServers;
    server.write(`${JSON.stringify({ id, verb, servers, settings: {}, ...rest })}\n`);
    if (until === 'started') return server;
    const [line] = await server.until(new RegExp(`^${id} (${until}|failed).*`, 'm'));
    if (!line.startsWith(`${id} ${until}`)) throw new Error(`the client ${line}`);
    return server;
  }

  /** Writes these values, or so many, with the test helper. */
  async write(values: number | readonly string[] = 3, topic = 'orders', partition = 0) {
    const all = typeof values === 'number' ? Array<string>(values).fill('order') : values;
    const messages = all.map((value) => ({ value, partition }));
    await this.broker.produce(topic, messages, LONG_WAIT);
  }

  async until(isReached: () => Promise<boolean>): Promise<void> {
    while (!this.#isOver && !(await isReached())) await setTimeout(200);
  }

  /** Repeats the step until the scenario ends. */
  repeat(pauseMs: number, step: () => Promise<unknown>): void {
    const loop = (async () => {
      while (!this.#isOver) {
        await step();
        await setTimeout(pauseMs);
      }
    })();
    // `end` reports the error.
    loop.catch(() => undefined);
    this.#loops.push(loop);
  }

  /** Connects as the first user of the broker, if it has users. */
  async admin(use: (admin: Admin) => Promise<unknown>): Promise<void> {
    const { brokers, security } = this.broker;
    const quiet = { logLevel: logLevel.NOTHING, connectionTimeout: LONG_WAIT.timeout };
    const admin = new Kafka({ brokers, clientId: 'admin', ...security.kafkajs, ...quiet }).admin();
    try {
      await use(admin);
    } finally {
      await admin.disconnect();
    }
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
  }
}
