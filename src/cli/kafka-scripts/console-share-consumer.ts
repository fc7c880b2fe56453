/** `kafka-console-share-consumer`: prints messages as a member of a share group. */
import { deferred } from '../../base/deferred';
import { groupBy } from '../../base/group-by';
import {
  type ClusterClient,
  checked,
  isRequestError,
  orError,
} from '../../tools/admin/cluster-client';
import { describeConnectError, isRetriableConnectError } from '../../tools/admin/connect-errors';
import {
  type Acknowledgement,
  type Delivery,
  ShareConsumer,
} from '../../tools/admin/share-consumer';
import { flag, string, UsageError } from './arguments';
import { isTrue } from './console-options';
import {
  consumerOptions,
  consumerProperties,
  groupOf,
  printMessages,
  type Reader,
} from './console-reader';
import type { Tool } from './tool';

const NAME = 'console-share-consumer';
const OLD_CONFIG = 'consumer-config';
/** Java's share consumer rejects these too. */
const UNSUPPORTED_PROPERTIES = [
  ...['auto.offset.reset', 'enable.auto.commit', 'isolation.level', 'interceptor.classes'],
  ...['group.instance.id', 'group.protocol', 'group.remote.assignor'],
  ...['partition.assignment.strategy', 'session.timeout.ms', 'heartbeat.interval.ms'],
];
/** As `max.poll.records`. */
const MAX_MESSAGES_PER_FETCH = 500;
const PAUSE_MS = 100;

export const SHARE_CONSUMER: Tool = {
  summary: 'prints and accepts the messages of a share group',
  options: {
    ...consumerOptions(OLD_CONFIG),
    group: string(`the share group to join (${NAME})`),
    reject: flag('reject the messages instead, so that they are not redelivered'),
    release: flag('release the messages instead, so that they are redelivered'),
    'reject-message-on-error': flag('reject a message that cannot be deserialized, and continue'),
  },
  unsupported: ['enable-systest-events'],
  async run(args, context) {
    args.forbid('reject', 'release');
    const properties = consumerProperties(args, NAME, OLD_CONFIG);
    const unsupported = UNSUPPORTED_PROPERTIES.filter((name) => properties.has(name));
    if (unsupported.length > 0) {
      throw new UsageError(
        `a share consumer cannot set ${unsupported.join(', ')}. ` +
          'The group has settings such as share.auto.offset.reset: use kafka-configs --group',
      );
    }
    const options: Options = {
      group: groupOf(args, properties) ?? NAME,
      topic: args.required('topic'),
      mayCreate: isTrue(properties, 'allow.auto.create.topics', true),
      type: (['reject', 'release'] as const).find((name) => args.has(name)) ?? 'accept',
    };
    return printMessages(args, context, {
      properties,
      oldConfig: OLD_CONFIG,
      skipsErrors: args.has('reject-message-on-error'),
      open: (client, warn) => new ShareReader(client, options, warn),
    });
  },
};

interface Options {
  readonly group: string;
  readonly topic: string;
  readonly mayCreate: boolean;
  readonly type: Acknowledgement;
}

/** Acquiring a message uses up a delivery attempt, so it fetches no more than it will print. */
class ShareReader implements Reader<Delivery> {
  readonly #consumer: ShareConsumer;
  readonly #settled: { readonly delivery: Delivery; readonly type: Acknowledgement }[] = [];
  /** `stop` does not wait for it, but `close` must. */
  #fetching: Promise<unknown> = Promise.resolve();
  #interrupt = (): void => undefined;
  #isStopped = false;
  #hasTopic = false;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: Options,
    private readonly warn: (message: string) => void,
  ) {
    this.#consumer = new ShareConsumer(client, options.group, [options.topic]);
  }

  async poll(max: number): Promise<Delivery[]> {
    while (!this.#isStopped) {
      const turn = deferred<Delivery[]>();
      this.#interrupt = () => turn.resolve([]);
      this.#fetching = this.#fetch(max).then(turn.resolve, turn.reject);
      const deliveries = await turn.promise;
      if (deliveries.length > 0) return deliveries.slice(0, max);
    }
    return [];
  }

  settle(delivery: Delivery, isSkipped: boolean): void {
    this.#settled.push({ delivery, type: isSkipped ? 'reject' : this.options.type });
  }

  stop(): void {
    this.#isStopped = true;
    this.#interrupt();
  }

  /** The broker releases the messages that were not settled. */
  async close(): Promise<void> {
    await this.#fetching;
    await this.#acknowledge();
    await this.#consumer.close();
  }

  async #fetch(max: number): Promise<Delivery[]> {
    const { topic, mayCreate } = this.options;
    await this.#acknowledge();
    try {
      if (!this.#hasTopic) {
        checked((await this.client.metadata([topic], mayCreate)).topics[0], `topic ${topic}`);
        this.#hasTopic = true;
      }
      return await this.#consumer.fetch(Math.min(max, MAX_MESSAGES_PER_FETCH));
    } catch (error) {
      if (!isRetriableConnectError(error)) throw error;
      this.warn(describeConnectError(error));
      await this.client.platform.clock.sleep(PAUSE_MS);
      return [];
    }
  }

  async #acknowledge(): Promise<void> {
    for (const [type, some] of groupBy(this.#settled.splice(0), ({ type }) => type)) {
      const deliveries = some.map(({ delivery }) => delivery);
      const failure = await orError(() => this.#consumer.acknowledge(deliveries, type));
      if (isRequestError(failure)) {
        this.warn(`some printed messages may be redelivered: ${failure.message}`);
      }
    }
  }
}
