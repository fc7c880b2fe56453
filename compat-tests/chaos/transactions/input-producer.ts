/**
 * Writes the input of a client: single records at a steady rate. Remembers the acknowledged ones.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Kafka, Producer } from 'kafkajs';

const KEYS = 64;
/** If the client falls further behind, it gets no more input. */
const MOST_AHEAD = 3_000;

export interface FeedOptions {
  readonly kafka: Kafka;
  readonly topic: string;
  readonly partitions: number;
  /** Records per second. */
  readonly rate: number;
  readonly pick: (bound: number) => number;
  /** The number of inputs that have an output. */
  readonly done: () => number;
}

export class Feed {
  /** The value at each acknowledged `partition:offset`. */
  readonly acknowledged = new Map<string, string>();
  readonly #options: FeedOptions;
  #producer: Producer | undefined;
  #sent = 0;

  constructor(options: FeedOptions) {
    this.#options = options;
  }

  /** Resolves some time after `over` is aborted. */
  async run(over: AbortSignal): Promise<void> {
    const { rate, pick, done } = this.#options;
    let atMs = Date.now();
    while (!over.aborted) {
      const count = Math.min(Math.floor(((Date.now() - atMs) * rate) / 1_000), 20 + pick(30));
      if (count === 0 || this.#sent - done() > MOST_AHEAD) await sleep(50);
      else {
        atMs = Date.now();
        await this.#send(count);
      }
    }
    await this.#producer?.disconnect();
  }

  /** Sends to one partition, so that only one broker is involved. */
  async #send(count: number): Promise<void> {
    const { kafka, topic, partitions, pick } = this.#options;
    const partition = pick(partitions);
    const messages = Array.from({ length: count }, (_, at) => {
      return { partition, key: `${pick(KEYS)}`, value: `${this.#sent + at}` };
    });
    this.#sent += count;
    try {
      this.#producer ??= await connected(kafka);
      const [answer] = await this.#producer.send({ topic, acks: -1, messages });
      const base = Number(answer?.baseOffset);
      messages.forEach(({ value }, at) => {
        this.acknowledged.set(`${partition}:${base + at}`, value);
      });
    } catch {
      // It is unknown whether the records were written. The topic itself defines the input.
      const producer = this.#producer;
      this.#producer = undefined;
      await producer?.disconnect();
    }
  }
}

async function connected(kafka: Kafka): Promise<Producer> {
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  return producer;
}
