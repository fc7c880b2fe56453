/** Uses all partitions of a topic on a single node with one request. It never retries. */
import { Channel, channelBuffers } from '../../src/client/channel';
import { nodePlatform } from '../../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../../src/protocol/api';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { Fetch } from '../../src/protocol/apis/fetch';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors, errorName } from '../../src/protocol/errors';
import { type BatchOptions, buildBatch } from '../../src/protocol/records/builder';

const TIMEOUT_MS = 300_000;

/** The methods reject with the name of the first error code. */
export class TopicClient {
  readonly port: number;
  readonly #name: string;
  readonly #partitions: readonly number[];
  #channel: Promise<Channel> | undefined;

  constructor(server: string, name: string, partitions: number) {
    this.port = Number(server.split(':')[1]);
    this.#name = name;
    this.#partitions = Array.from({ length: partitions }, (_, index) => index);
  }

  async create(settings: Readonly<Record<string, string>> = {}): Promise<void> {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
    const topic = { name: this.#name, numPartitions: this.#partitions.length, configs };
    const topics = [{ ...topic, replicationFactor: 1, assignments: [] }];
    check((await this.ask(CreateTopics, 7, { topics, timeoutMs: TIMEOUT_MS })).topics);
  }

  async writeToAll(value: string, options: BatchOptions = {}): Promise<void> {
    const records = buildBatch([{ timestamp: Date.now(), value }], options);
    const partitionData = this.#partitions.map((index) => ({ index, records }));
    const topicData = [{ name: this.#name, partitionData }];
    const { responses } = await this.ask(Produce, 7, {
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData,
    });
    check(responses.flatMap(({ partitionResponses }) => partitionResponses));
  }

  /** Fetches from the start. Returns how many partitions have the value. */
  async countPartitionsWith(value: string, indexes = this.#partitions): Promise<number> {
    const wanted = { fetchOffset: 0n, partitionMaxBytes: 1_000_000 };
    const partitions = indexes.map((partition) => ({ ...wanted, partition }));
    const topics = [{ topic: this.#name, partitions }];
    const request = { maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [] };
    const fetched = (await this.ask(Fetch, 11, request)).responses[0]?.partitions ?? [];
    check(fetched);
    const count = fetched.filter(({ records }) => records?.includes(value)).length;
    // A broker may leave some partitions for the next request.
    const left = fetched.flatMap(({ records, partitionIndex }) =>
      records?.length ? [] : [partitionIndex],
    );
    if (left.length === 0 || left.length === indexes.length) return count;
    return count + (await this.countPartitionsWith(value, left));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    (await this.#channel)?.close();
  }

  /** Unless the client is disposed of, the connection ends with the broker. */
  async ask<A extends AnyApi>(
    api: A,
    version: number,
    body: RequestDraft<A>,
  ): Promise<ResponseOf<A>> {
    const timeouts = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS };
    this.#channel ??= Channel.connect(
      { ...nodePlatform(), buffers: channelBuffers() },
      { host: '127.0.0.1', port: this.port, clientId: 'topic-client', ...timeouts },
    );
    return (await this.#channel).request(api, version, body);
  }
}

function check(results: readonly { readonly errorCode: number }[]): void {
  const failed = results.find(({ errorCode }) => errorCode !== Errors.NONE);
  if (failed !== undefined) throw new Error(errorName(failed.errorCode));
}
