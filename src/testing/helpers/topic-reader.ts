/** Lets a wait for messages poll a topic without reading all of it each time. */
import { isDeepStrictEqual } from 'node:util';
import type { ReadMessage } from './decoded';
import type { MessageSource, ReadOptions } from './messages';
import type { MessagePosition } from './types';
import { NotReadyError } from './wait';

/** The result of one poll. */
export interface TopicUpdate {
  readonly messages: readonly ReadMessage[];
  /** The topic has been rewritten, as by a reset, so `messages` replaces all earlier results. */
  readonly wasRewritten: boolean;
}

/** Identifies a message within its topic. */
export function toPositionKey({ partition, offset }: MessagePosition): string {
  return `${partition}:${offset}`;
}

/** Remembers how far it has read a topic. Its methods throw NotReadyError like the source. */
export class TopicReader {
  readonly #lastMessageByPartition = new Map<number, ReadMessage>();

  constructor(
    private readonly source: MessageSource,
    private readonly topic: string,
    private readonly options: ReadOptions,
  ) {}

  /**
   * Reads what was added since the last call. It also reads the last message of each partition
   * again, and starts over if one of those has changed or is gone.
   */
  async readNew(): Promise<TopicUpdate> {
    const overlappingMessages = await this.#readFromLastMessages();
    let messages = overlappingMessages.filter((message) => !this.#isLastMessage(message));

    const unchangedCount = overlappingMessages.length - messages.length;
    const wasRewritten = unchangedCount < this.#lastMessageByPartition.size;
    if (wasRewritten) {
      messages = await this.source.read(this.topic, this.options);
      this.#lastMessageByPartition.clear();
    }

    for (const message of messages) this.#lastMessageByPartition.set(message.partition, message);
    return { messages, wasRewritten };
  }

  /** Lists the further messages that are in or behind an open or aborted transaction. */
  async listUncommitted(): Promise<ReadMessage[]> {
    const from = { ...this.options.from };
    for (const [partition, { offset }] of this.#lastMessageByPartition) {
      from[partition] = offset + 1;
    }
    const messages = await this.source.read(this.topic, { from, isolation: 'read_uncommitted' });
    if (messages.length === 0) return [];

    // This read comes second, so that it has every message that has merely arrived late.
    const visibleMessages = await this.source.read(this.topic, { ...this.options, from });
    const visibleKeys = new Set(visibleMessages.map(toPositionKey));
    return messages.filter((message) => !visibleKeys.has(toPositionKey(message)));
  }

  async #readFromLastMessages(): Promise<ReadMessage[]> {
    const from = { ...this.options.from };
    for (const [partition, { offset }] of this.#lastMessageByPartition) from[partition] = offset;
    try {
      return await this.source.read(this.topic, { ...this.options, from });
    } catch (error) {
      // After a reset, the offsets can be beyond the end. An empty result makes the caller start
      // over, and that read reports any other problem.
      if (error instanceof NotReadyError && this.#lastMessageByPartition.size > 0) return [];
      throw error;
    }
  }

  #isLastMessage(message: ReadMessage): boolean {
    const lastMessage = this.#lastMessageByPartition.get(message.partition);
    return message.offset === lastMessage?.offset && isDeepStrictEqual(message, lastMessage);
  }
}
