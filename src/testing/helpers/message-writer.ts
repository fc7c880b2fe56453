/** Writes the messages of the helper `produce` to the nodes in this process. */
import { OperatorError } from '../../base/operator-error';
import { errorMessage } from '../../base/system-error';
import { isRetriableError } from '../../tools/admin/cluster-client';
import { fetchPartitionStates } from '../../tools/admin/partitions';
import { Producer } from '../../tools/admin/producer';
import { createTopics } from '../../tools/admin/topics';
import { type EncodedMessage, toHeaderList } from './contents';
import { isClusterFailure } from './failures';
import { hasInternalPrefix, type Nodes } from './nodes';
import type { MessagePosition } from './types';
import { createTimeoutError, type Wait, waitFor } from './wait';

/** Produces without a producer id, so that a test finds only the producers of its own clients. */
export class MessageWriter {
  /** The number of keyless messages by topic, with which round-robin continues across calls. */
  readonly #keylessCounts = new Map<string, number>();

  constructor(private readonly nodes: Nodes) {}

  /**
   * Creates the topic if necessary, writes the messages, and returns their positions. Rejects with
   * TimeoutError if a leader stays unavailable, and with OperatorError if it refuses a message or
   * the topic may not be created automatically.
   */
  async write(
    topic: string,
    messages: readonly EncodedMessage[],
    wait: Wait,
  ): Promise<MessagePosition[]> {
    const { nodes } = this;
    const client = nodes.createClient(wait.timeout);
    const { partitions, brokerTimeMs } = await waitFor(wait, async () => {
      if (nodes.image.topicByName(topic) === undefined) await this.#createTopic(topic);
      // This throws until each partition has a running leader.
      nodes.getLeaders(topic);
      return {
        brokerTimeMs: nodes.freshestBroker.clock.wallMs(),
        partitions: await nodes.attempt(() => fetchPartitionStates(client, topic)),
      };
    });

    const records = messages.map((message) => ({
      ...message,
      timestamp: message.timestamp ?? brokerTimeMs,
      headers: toHeaderList(message.headers),
    }));
    const producer = new Producer(client, topic, partitions, {
      chooseKeylessIndex: () => this.#advanceRoundRobin(topic),
    });
    try {
      return await producer.send(records);
    } catch (error) {
      if (isRetriableError(error)) throw createTimeoutError(wait, errorMessage(error));
      if (!isClusterFailure(error)) throw error;
      throw new OperatorError(`produce: ${error.message}.`, { cause: error });
    }
  }

  /** Restarts round-robin, so that a test's partitions do not depend on earlier tests. */
  reset(): void {
    this.#keylessCounts.clear();
  }

  #advanceRoundRobin(topic: string): number {
    const count = this.#keylessCounts.get(topic) ?? 0;
    this.#keylessCounts.set(topic, count + 1);
    return count;
  }

  async #createTopic(topic: string): Promise<void> {
    const { settings } = this.nodes.freshestBroker;
    if (!settings.get('auto.create.topics.enable') || hasInternalPrefix(topic)) {
      throw new OperatorError(
        (language) =>
          `produce: topic ${topic} does not exist. ` +
          `Create it with ${language.formatName('createTopics')}().`,
      );
    }
    await this.nodes.attempt((client) => createTopics(client, [{ topic, ifNotExists: true }]));
  }
}
