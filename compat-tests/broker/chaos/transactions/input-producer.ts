/** Produces the input of a pipeline at a steady rate, and tracks the acknowledged records. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel, type Producer } from 'kafkajs';

const KEYS = 64;
/** If the workers fall further behind, they get no more input. */
const MAX_LAG = 3_000;

export interface InputOptions {
  readonly brokers: string[];
  readonly topic: string;
  readonly partitions: number;
  /** Records per second. */
  readonly rate: number;
  readonly random: (bound: number) => number;
  /** Returns the number of inputs that have an output. */
  readonly countProcessed: () => number;
}

export class InputProducer {
  /** The value at each acknowledged `partition:offset`. */
  readonly acknowledged = new Map<string, string>();
  #producer: Producer | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;
  #sent = 0;

  constructor(private readonly options: InputOptions) {}

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const { rate, random, countProcessed } = this.options;
    let sentAtMs = Date.now();
    while (!this.#isStopped) {
      const count = Math.min(Math.floor(((Date.now() - sentAtMs) * rate) / 1_000), 20 + random(30));
      if (count === 0 || this.#sent - countProcessed() > MAX_LAG) await sleep(50);
      else {
        sentAtMs = Date.now();
        await this.#send(count);
      }
    }
    await this.#producer?.disconnect();
  }

  /** Sends to one partition, so that only one broker is involved. */
  async #send(count: number): Promise<void> {
    const { topic, partitions, random } = this.options;
    const partition = random(partitions);
    const messages = Array.from({ length: count }, (_, at) => {
      return { partition, key: `${random(KEYS)}`, value: `${this.#sent + at}` };
    });
    this.#sent += count;
    try {
      this.#producer ??= await this.#connect();
      const [response] = await this.#producer.send({ topic, acks: -1, messages });
      // kafkajs can confuse brokers, and resolve without having sent anything.
      if (!response) throw new Error('nothing was sent');
      messages.forEach(({ value }, at) => {
        this.acknowledged.set(`${partition}:${Number(response.baseOffset) + at}`, value);
      });
    } catch {
      // It is unknown whether the records were written. The topic itself defines the input.
      const producer = this.#producer;
      this.#producer = undefined;
      await producer?.disconnect();
    }
  }

  async #connect(): Promise<Producer> {
    const producer = new Kafka({
      brokers: this.options.brokers,
      clientId: 'chaos',
      logLevel: logLevel.NOTHING,
      connectionTimeout: 3_000,
      retry: { initialRetryTime: 50, maxRetryTime: 1_000, retries: 60 },
    }).producer({ idempotent: true, maxInFlightRequests: 1 });
    await producer.connect();
    return producer;
  }
}
