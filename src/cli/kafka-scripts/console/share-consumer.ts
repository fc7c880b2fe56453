/**
 * `kafka-console-share-consumer` prints messages as a member of a share group (KIP-932). It
 * acknowledges a message only after `print-messages.ts` has written it.
 */
import { deferred } from '../../../base/deferred';
import { addTo } from '../../../base/group-by';
import type { Properties } from '../../../settings/settings';
import {
  type ClusterClient,
  checkResult,
  isRequestError,
} from '../../../tools/admin/cluster-client';
import { describeConnectError, isRetriableConnectError } from '../../../tools/admin/connect-errors';
import {
  type Acknowledgement,
  type Delivery,
  ShareConsumer,
} from '../../../tools/admin/share-consumer';
import { type Arguments, defineFlag, defineValue, UsageError } from '../arguments';
import { getBooleanProperty } from '../properties';
import type { Tool, Warn } from '../tool';
import { defineConsumerOptions, findGroupId } from './consumer-options';
import { type ClientSyntax, readConsoleProperties } from './options';
import { type Outcome, printMessages, type Reader } from './print-messages';

const SYNTAX: ClientSyntax = {
  defaultClientId: 'console-share-consumer',
  configOption: { name: 'command-config', deprecatedName: 'consumer-config' },
  propertyOption: { name: 'command-property', deprecatedName: 'consumer-property' },
};

/** Java's share consumer rejects these too. */
const UNSUPPORTED_PROPERTIES = [
  'auto.offset.reset',
  'enable.auto.commit',
  'isolation.level',
  'interceptor.classes',
  'group.instance.id',
  'group.protocol',
  'group.remote.assignor',
  'partition.assignment.strategy',
  'session.timeout.ms',
  'heartbeat.interval.ms',
];

const DEFAULT_GROUP = 'console-share-consumer';
/** The default of `max.poll.records` in Java's consumer. */
const MAX_MESSAGES_PER_FETCH = 500;
const RETRY_BACKOFF_MS = 100;

interface ShareReaderOptions {
  readonly group: string;
  readonly topic: string;
  readonly canCreateTopic: boolean;
  /** The acknowledgement for a printed message. A skipped message is always rejected. */
  readonly acknowledgement: Acknowledgement;
}

export const SHARE_CONSUMER: Tool = {
  summary: 'prints and accepts the messages of a share group',
  options: {
    ...defineConsumerOptions(SYNTAX),
    group: defineValue(`the share group to join (${DEFAULT_GROUP})`),
    reject: defineFlag('reject the messages instead, so that they are not redelivered'),
    release: defineFlag('release the messages instead, so that they are redelivered'),
    'reject-message-on-error': defineFlag(
      'reject a message that cannot be deserialized, and continue',
    ),
  },
  unsupported: ['enable-systest-events'],
  async run(args, context) {
    const acknowledgement = parseAcknowledgement(args);
    const properties = readConsoleProperties(args, SYNTAX);
    checkProperties(properties);

    const options: ShareReaderOptions = {
      group: findGroupId(args, properties) ?? DEFAULT_GROUP,
      topic: args.getRequired('topic'),
      canCreateTopic: getBooleanProperty(properties, 'allow.auto.create.topics') ?? true,
      acknowledgement,
    };
    return printMessages(args, context, {
      syntax: SYNTAX,
      properties,
      skipsInvalidMessages: args.has('reject-message-on-error'),
      createReader: (client, warn) => new ShareReader(client, options, warn),
    });
  },
};

function parseAcknowledgement(args: Arguments): Acknowledgement {
  args.checkExcludes('reject', ['release']);
  if (args.has('reject')) return 'reject';
  if (args.has('release')) return 'release';
  return 'accept';
}

function checkProperties(properties: Properties): void {
  const unsupportedNames = UNSUPPORTED_PROPERTIES.filter((name) => properties.has(name));
  if (unsupportedNames.length === 0) return;
  throw new UsageError(
    `a share consumer cannot set ${unsupportedNames.join(', ')}. ` +
      'The group has settings such as share.auto.offset.reset: use kafka-configs --group',
  );
}

/**
 * Reads from a share group. Acquiring a message uses up one of its delivery attempts, so the reader
 * asks for no more messages than the tool will print.
 */
class ShareReader implements Reader<Delivery> {
  readonly #consumer: ShareConsumer;
  /** These are sent before the next fetch, or when the reader closes. */
  #pendingAcknowledgements = new Map<Acknowledgement, Delivery[]>();
  /** A fetch can outlive a stopped `poll`, so `close` waits for this. It never rejects. */
  #lastFetch: Promise<unknown> = Promise.resolve();
  #interruptPoll: (() => void) | undefined;
  #isStopped = false;
  #hasFoundTopic = false;

  constructor(
    private readonly client: ClusterClient,
    private readonly options: ShareReaderOptions,
    private readonly warn: Warn,
  ) {
    this.#consumer = new ShareConsumer(client, options.group, [options.topic]);
  }

  async poll(maxMessages: number): Promise<Delivery[]> {
    while (!this.#isStopped) {
      const result = deferred<Delivery[]>();
      this.#interruptPoll = () => result.resolve([]);
      this.#lastFetch = this.#acknowledgeAndFetch(maxMessages).then(result.resolve, result.reject);

      const deliveries = await result.promise;
      // The broker acquires whole batches, so it can deliver more than was requested. The tool
      // exits after `maxMessages`, and `close` then releases the surplus.
      if (deliveries.length > 0) return deliveries.slice(0, maxMessages);
    }
    return [];
  }

  settle(delivery: Delivery, outcome: Outcome): void {
    const acknowledgement = outcome === 'skipped' ? 'reject' : this.options.acknowledgement;
    addTo(this.#pendingAcknowledgements, acknowledgement, delivery);
  }

  stop(): void {
    this.#isStopped = true;
    this.#interruptPoll?.();
  }

  /** Leaves the group. The broker then releases the messages that were not settled. */
  async close(): Promise<void> {
    await this.#lastFetch;
    try {
      await this.#sendAcknowledgements();
    } finally {
      await this.#consumer.close();
    }
  }

  /** After a temporary failure, this resolves with no messages, so that `poll` tries again. */
  async #acknowledgeAndFetch(maxMessages: number): Promise<Delivery[]> {
    await this.#sendAcknowledgements();
    try {
      if (!this.#hasFoundTopic) await this.#findOrCreateTopic();
      return await this.#consumer.fetch(Math.min(maxMessages, MAX_MESSAGES_PER_FETCH));
    } catch (error) {
      if (!isRetriableConnectError(error)) throw error;
      this.warn(describeConnectError(error));
      await this.client.platform.clock.sleep(RETRY_BACKOFF_MS);
      return [];
    }
  }

  async #findOrCreateTopic(): Promise<void> {
    const { topic, canCreateTopic } = this.options;
    const metadata = await this.client.fetchMetadata([topic], { mayCreate: canCreateTopic });
    checkResult(metadata.topics[0], `topic ${topic}`);
    this.#hasFoundTopic = true;
  }

  async #sendAcknowledgements(): Promise<void> {
    const deliveriesByType = this.#pendingAcknowledgements;
    this.#pendingAcknowledgements = new Map();

    for (const [type, deliveries] of deliveriesByType) {
      try {
        await this.#consumer.acknowledge(deliveries, type);
      } catch (error) {
        if (!isRequestError(error)) throw error;
        this.warn(`some printed messages may be redelivered: ${error.message}`);
      }
    }
  }
}
