/** Raw requests to one node, and the waits that probes share. */
import { Channel, channelBuffers, type RequestVersion } from '../../../src/client/channel';
import { nodePlatform } from '../../../src/platform/node';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { errorName } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { until } from '../../support/until';

export type Properties = Readonly<Record<string, string>>;
export type Draft<A extends AnyApi> = Partial<RequestDraft<A>>;

/** Only for probes that hang. */
const TIMEOUT_MS = 120_000;
const { clock, network } = nodePlatform({ keepsProcessAlive: true });
const buffers = channelBuffers();
const channels: Channel[] = [];
let marks = 0;

export function closeConnections(): void {
  for (const channel of channels.splice(0)) channel.close();
}

export const errorNameOf = (answer?: { readonly errorCode: number }): string =>
  answer === undefined ? 'no answer' : errorName(answer.errorCode);

export function requireNoError<T extends { readonly errorCode: number }>(answer: T | undefined): T {
  if (answer?.errorCode === 0) return answer;
  throw new Error(`a request got ${errorNameOf(answer)}`);
}

export function stopwatch(): () => number {
  const startMs = performance.now();
  return () => performance.now() - startMs;
}

/** Whether `step` takes at least `ms`. Timers of brokers can be a few milliseconds early. */
export async function takesAtLeast(ms: number, step: () => Promise<unknown>): Promise<boolean> {
  const elapsedMs = stopwatch();
  await step();
  return elapsedMs() >= ms - 50;
}

/** A batch with one record. Its size is `bytes`, for 134 to 8,000 of them. */
export const batchOf = (bytes: number, timestamp = Date.now()): Buffer =>
  buildBatch([{ timestamp, value: Buffer.alloc(bytes - 70) }]);

export class Connection {
  constructor(readonly channel: Channel) {}

  /** Fields that the body leaves out have their defaults. */
  ask<A extends AnyApi>(api: A, body: Draft<A>, version: RequestVersion = 'newest') {
    const request = withDefaults(api.request, body as never) as RequestDraft<A>;
    return this.channel.request(api, version, request) as Promise<ResponseOf<A>>;
  }
}

export class Node {
  constructor(
    readonly port: number,
    readonly id = 1,
  ) {}

  /** A connection that has sent nothing yet. */
  async open(clientId = 'probe'): Promise<Connection> {
    const timeouts = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS };
    const options = { host: 'localhost', port: this.port, clientId, ...timeouts };
    const channel = await Channel.connect({ clock, network, buffers }, options);
    channels.push(channel);
    return new Connection(channel);
  }

  async connect(clientId?: string): Promise<Connection> {
    const connection = await this.open(clientId);
    await connection.channel.fetchApiVersions();
    return connection;
  }

  /** Uses a new connection, so that no request waits behind that of another probe. */
  async ask<A extends AnyApi>(api: A, body: Draft<A>, version?: RequestVersion) {
    const connection = await this.connect();
    try {
      return await connection.ask(api, body, version);
    } finally {
      connection.channel.close();
    }
  }

  async describe(name: string) {
    const request = { topics: [{ name }], allowAutoTopicCreation: false };
    return (await this.ask(apis.Metadata, request)).topics[0];
  }

  /** Returns the error. `replicas` has the brokers of each partition, the leader first. */
  async tryToCreate(name: string, replicas: number[][] = [[this.id]], settings: Properties = {}) {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value }));
    const assignments = replicas.map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds,
    }));
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
    return (await this.ask(apis.CreateTopics, { topics, timeoutMs: TIMEOUT_MS })).topics[0];
  }

  /** Returns the id of the topic when this node leads all its partitions. */
  async createTopic(name: string, replicas: number[][] = [[this.id]], settings: Properties = {}) {
    const { topicId } = requireNoError(await this.tryToCreate(name, replicas, settings));
    const partitions = replicas.map((_, partitionIndex) => ({ partitionIndex, timestamp: -1n }));
    await until(async () => {
      const request = { replicaId: -1, topics: [{ name, partitions }] };
      const { topics } = await this.ask(apis.ListOffsets, request);
      return topics[0]?.partitions.every(({ errorCode }) => errorCode === 0);
    });
    return topicId;
  }

  async tryToWrite(name: string, records: Buffer, index = 0, transactionalId?: string) {
    const topicData = [{ name, partitionData: [{ index, records }] }];
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData, transactionalId };
    const { responses } = await this.ask(apis.Produce, request, 12);
    return responses[0]?.partitionResponses[0];
  }

  async write(topic: string, records = batchOf(200), index = 0): Promise<void> {
    requireNoError(await this.tryToWrite(topic, records, index));
  }

  /** The value of a setting of this broker. */
  async setting(name: string): Promise<string | null | undefined> {
    const resources = [{ resourceType: 4, resourceName: `${this.id}`, configurationKeys: [name] }];
    return (await this.ask(apis.DescribeConfigs, { resources })).results[0]?.configs[0]?.value;
  }

  /** Resolves when the broker uses the value. */
  async setForGroup(resourceName: string, name: string, value: string): Promise<void> {
    const group = { resourceType: 32, resourceName };
    const resources = [{ ...group, configs: [{ name, value, configOperation: 0 }] }];
    requireNoError((await this.ask(apis.IncrementalAlterConfigs, { resources })).responses[0]);
    await this.caughtUp();
  }

  /** Resolves when the broker has applied all earlier changes of the metadata. */
  async caughtUp(): Promise<void> {
    await this.createTopic(`mark-${++marks}`);
  }

  async coordinator(keyType: number, key: string) {
    const request = { keyType, coordinatorKeys: [key] };
    return (await this.ask(apis.FindCoordinator, request)).coordinators[0];
  }

  async offsets(groupId: string) {
    return (await this.ask(apis.OffsetFetch, { groups: [{ groupId, topics: null }] }, 8)).groups[0];
  }

  /** Resolves when the coordinators of all groups are loaded. One node must have them all. */
  async groupsLoaded(): Promise<void> {
    await until(async () => (await this.coordinator(0, 'any'))?.errorCode === 0);
    const count = (await this.describe('__consumer_offsets'))?.partitions.length ?? 0;
    // Consecutive characters belong to consecutive partitions.
    for (let index = 0; index < count; index++) {
      const groupId = String.fromCharCode(65 + index);
      await until(async () => (await this.offsets(groupId))?.errorCode === 0);
    }
  }

  /** Returns the id and epoch of a new transactional producer. */
  async producer(transactionalId: string) {
    await until(async () => (await this.coordinator(1, transactionalId))?.errorCode === 0);
    const request = { transactionalId, transactionTimeoutMs: TIMEOUT_MS };
    return until(async () => {
      const { errorCode, producerId, producerEpoch } = await this.ask(apis.InitProducerId, request);
      return errorCode === 0 && { transactionalId, producerId, producerEpoch };
    });
  }
}
