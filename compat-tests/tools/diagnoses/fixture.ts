/** The broker of one scenario, and the services `consumer` and `producer` that use it. */
import { setTimeout } from 'node:timers/promises';
import { type Admin, Kafka, logLevel } from 'kafkajs';
import type { RunningBroker, RunningCluster } from '../../../src';
import { until } from '../../support/until';
import type { ConsumerOptions, HostPool, Library, ServiceName } from '../../testing/services/host';

export const LONG_TIMEOUT = { timeout: 60_000 };

/** kafkajs's default of one second to connect is too short for a busy machine. */
const KAFKAJS_SETTINGS = { logLevel: logLevel.NOTHING, connectionTimeout: 30_000 };
const BASE_SETTINGS: Partial<Record<Library, object>> = {
  kafkajs: KAFKAJS_SETTINGS,
  'confluent-kafka': { log_level: 0 },
};

interface ClientOptions {
  /** By default, the library of the scenario. */
  readonly library?: Library;
  /** A scenario that kills its client must run it in a host process of its own. */
  readonly hostKey?: string;
  readonly settings?: object;
}

/** A library implements only the options that its scenarios use. */
export interface ConsumerSpec extends ClientOptions, Partial<ConsumerOptions> {
  /** How long the handler takes for each record. */
  readonly handlerMs?: number;
  /** What the handler does with the value `poison`. */
  readonly onPoison?: 'hang' | 'retry';
  /** Commits manually after this many records. */
  readonly commitEvery?: number;
  /** Commits the offset of each record instead of the next offset. */
  readonly commitsOneLess?: true;
}

interface ProducerSpec extends ClientOptions {
  readonly topic?: string;
  /** The size of the value in bytes. The record has no key. */
  readonly size?: number;
  readonly timestamp?: number;
  readonly transaction?: 'open' | 'commit' | 'abort';
}

/** The event of a service to wait for. */
type Event = 'nothing' | 'started' | 'received' | 'done' | 'failed';

export class Fixture {
  #isFinished = false;
  readonly #loops: Promise<void>[] = [];

  constructor(
    readonly broker: RunningBroker | RunningCluster,
    private readonly hosts: HostPool,
    private readonly library: Library,
  ) {}

  /** Starts a consumer of `orders` in the group `billing`. */
  consume(options: ConsumerSpec = {}, until: Event = 'nothing') {
    const defaults = { group: 'billing', topics: ['orders'], start: 'earliest' };
    return this.run('consumer', { ...defaults, ...options }, until);
  }

  /** Like `consume`, but resolves when the group is stable with this many members. */
  async join(options: ConsumerSpec = {}, members = 1) {
    const service = await this.consume(options);
    // `waitForGroup` would also wait for fetches, which a broken consumer does not send.
    await this.until(async () => {
      const [group] = await this.broker.groups(LONG_TIMEOUT);
      return group?.state === 'Stable' && group.members.length === members;
    });
    return service;
  }

  /** Sends one record to `orders` with a real producer. */
  send(options: ProducerSpec = {}, until: Event = 'done') {
    return this.run('producer', { topic: 'orders', size: 5, ...options }, until);
  }

  async run(name: ServiceName, options: ClientOptions, until: Event) {
    const { library = this.library, hostKey, ...rest } = options;
    const host = await this.hosts.get(library, hostKey);
    const settings = { ...BASE_SETTINGS[library], ...options.settings };
    const service = host.run(name, { ...rest, servers: this.broker.bootstrapServers, settings });
    if (until !== 'nothing') await service.waitFor(new RegExp(`^${until}`));
    return service;
  }

  /** Writes these values, or this many records, with the test helper. */
  async write(values: number | readonly string[] = 3, topic = 'orders', partition = 0) {
    const all = typeof values === 'number' ? Array<string>(values).fill('order') : values;
    const messages = all.map((value) => ({ value, partition }));
    await this.broker.produce(topic, messages, LONG_TIMEOUT);
  }

  async until(condition: () => Promise<boolean>): Promise<void> {
    await until(() => this.#isFinished || condition(), { intervalMs: 200 });
  }

  /** Repeats the step until the scenario ends. */
  repeat(pauseMs: number, step: () => Promise<unknown>): void {
    const loop = (async () => {
      while (!this.#isFinished) {
        await step();
        await setTimeout(pauseMs);
      }
    })();
    // `finish` reports the error.
    loop.catch(() => undefined);
    this.#loops.push(loop);
  }

  /** Connects as the first user of the broker, if it has users. */
  async admin(use: (admin: Admin) => Promise<unknown>): Promise<void> {
    const { brokers, security } = this.broker;
    const settings = { ...security.kafkajs, ...KAFKAJS_SETTINGS };
    const admin = new Kafka({ brokers, clientId: 'admin', ...settings }).admin();
    try {
      await use(admin);
    } finally {
      await admin.disconnect();
    }
  }

  async finish(): Promise<void> {
    this.#isFinished = true;
    await Promise.all(this.#loops);
  }
}
