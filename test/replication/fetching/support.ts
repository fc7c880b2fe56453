/** A broker with real logs and fetchers. The test plays its leaders. */
import { type Channel, ChannelError, type RequestOptions } from '../../../src/client/channel';
import type { MetadataRecord } from '../../../src/metadata/records/metadata-record';
import type { AnyApi, RequestOf, ResponseOf } from '../../../src/protocol/api';
import { Fetch } from '../../../src/protocol/apis/fetch';
import type { ListOffsets } from '../../../src/protocol/apis/list-offsets';
import { withDefaults } from '../../../src/protocol/codec/codec';
import {
  type BrokerConnections,
  ReplicaFetcherManager,
} from '../../../src/replication/fetching/replica-fetcher-manager';
import { FaultyDisk } from '../../storage/faulty-disk';
import {
  brokerRecord,
  OLD,
  partitionRecord,
  SELF,
  TwoDirs,
  topicRecord,
  versionRecord,
} from '../two-dirs';

type PartitionResponse = Partial<
  ResponseOf<typeof Fetch>['responses'][number]['partitions'][number]
>;

interface SentRequest<Api extends AnyApi> extends RequestOptions {
  readonly clientId: string;
  readonly leaderId: number;
  readonly version: number;
  readonly body: RequestOf<Api>;
  resolve(response: object): void;
  reject(error: Error): void;
}

interface FollowerOptions {
  readonly partitionCount?: number;
  readonly metadataVersion?: number;
  readonly sendsHighWatermark?: boolean;
  readonly topicSettings?: Readonly<Record<string, string>>;
}

export const CLOSED = new ChannelError('closed', 'the connection was closed');

/** A partition of the topic t that this broker follows. */
export const followed = (partitionId: number, leader = 2) =>
  partitionRecord({ partitionId, replicas: [2, 3, SELF], leader });

/** Only the main connection uses a session. */
const connectionOf = ({ body }: SentRequest<typeof Fetch>) =>
  body.sessionEpoch === -1 ? 'express' : 'main';

export class Follower {
  readonly fetchers: ReplicaFetcherManager;
  readonly fetches: SentRequest<typeof Fetch>[] = [];
  readonly offsetRequests: SentRequest<typeof ListOffsets>[] = [];
  readonly bugs: unknown[] = [];
  readonly disconnectedIds: number[] = [];
  openClientCount = 0;
  fetchersPerLeader = 1;
  connectDelayMs = 0;
  #takenCount = 0;

  private constructor(
    readonly broker: TwoDirs,
    readonly disk: FaultyDisk,
    sendsHighWatermark = false,
  ) {
    this.fetchers = new ReplicaFetcherManager({
      nodeId: SELF,
      brokerEpoch: () => 10,
      replicaManager: broker.replicas,
      clock: broker.machine.clock,
      logger: broker.machine.log,
      newClient: (clientId) => this.#newClient(clientId),
      fetchersPerLeader: () => this.fetchersPerLeader,
      settings: {
        waitMaxMs: 500,
        minBytes: 2,
        responseMaxBytes: 9000,
        partitionMaxBytes: 3000,
        backoffMs: 100,
        socketTimeoutMs: 30_000,
      },
      image: () => broker.image,
      quota: broker.newQuota(),
      sendsHighWatermark,
      failed: (error) => this.bugs.push(error),
    });
  }

  /** Resolves when the first request waits at broker 2. */
  static async start(options: FollowerOptions = {}): Promise<Follower> {
    const { partitionCount = 1, metadataVersion = 29, topicSettings = {} } = options;
    const disk = new FaultyDisk();
    const broker = await TwoDirs.start(disk);
    broker.settings = topicSettings;
    const partitions = Array.from({ length: partitionCount }, (_, index) => followed(index));
    broker.apply([
      versionRecord(metadataVersion),
      brokerRecord(2, 20),
      topicRecord(),
      ...partitions,
    ]);
    const follower = new Follower(broker, disk, options.sendsHighWatermark);
    follower.fetchers.start();
    // Timers fire at multiples of 10 ms. From such a time on, all pauses are exact.
    await broker.world.outcome(broker.machine.clock.sleep(0));
    follower.#takenCount = follower.fetches.length;
    return follower;
  }

  #newClient(clientId: string): BrokerConnections {
    const rejecters: ((error: Error) => void)[] = [];
    this.openClientCount++;
    return {
      channelTo: async (leaderId) => {
        if (this.connectDelayMs > 0) await this.broker.machine.clock.sleep(this.connectDelayMs);
        const request = (api: AnyApi, version: number, draft: never, options?: RequestOptions) =>
          new Promise((resolve, reject) => {
            const body = withDefaults(api.request, draft) as never;
            const requests = api.name === Fetch.name ? this.fetches : this.offsetRequests;
            requests.push({ ...options, clientId, leaderId, version, body, resolve, reject });
            rejecters.push(reject);
          });
        return { request } as unknown as Channel;
      },
      disconnect: (leaderId) => void this.disconnectedIds.push(leaderId),
      close: () => {
        this.openClientCount--;
        for (const reject of rejecters) reject(CLOSED);
      },
    };
  }

  /** The latest fetch on that connection. */
  last(connection: 'main' | 'express' = 'main'): SentRequest<typeof Fetch> {
    const sent = this.fetches.filter((each) => connectionOf(each) === connection).at(-1);
    if (sent === undefined) throw new Error(`nothing was sent on the ${connection} connection`);
    return sent;
  }

  /**
   * Describes the fetches since the last call, as do all methods below. `main 0@5 -1` fetches
   * partition 0 from offset 5, and removes partition 1 from the session.
   */
  async advance(ms = 0): Promise<string[]> {
    await this.broker.world.advance(ms);
    const fetches = this.fetches.slice(this.#takenCount);
    this.#takenCount = this.fetches.length;
    return fetches.map((sent) => {
      const changed = sent.body.topics.flatMap(({ partitions }) => partitions);
      const forgotten = sent.body.forgottenTopicsData.flatMap(({ partitions }) => partitions);
      return [
        connectionOf(sent),
        ...changed.map(({ partition, fetchOffset }) => `${partition}@${fetchOffset}`),
        ...forgotten.map((partition) => `-${partition}`),
      ].join(' ');
    });
  }

  publish(...records: MetadataRecord[]): Promise<string[]> {
    const delta = this.broker.apply(records);
    this.fetchers.apply(this.broker.image, delta);
    return this.advance();
  }

  respond(results: readonly PartitionResponse[], sent = this.last()): Promise<string[]> {
    const empty = { partitionIndex: 0, errorCode: 0, highWatermark: 0, records: null };
    const partitions = results.map((result) => ({ ...empty, ...result }));
    const responses = [{ topicId: OLD, partitions }];
    sent.resolve(withDefaults(Fetch.response, { errorCode: 0, sessionId: 77, responses }));
    return this.advance();
  }

  /** Fails the whole request, with an error code or without a response. */
  fail(error: Error | number, sent = this.last()): Promise<string[]> {
    if (typeof error === 'number') sent.resolve({ errorCode: error, sessionId: 0, responses: [] });
    else sent.reject(error);
    return this.advance();
  }

  /** Responds to ListOffsets. A negative number stands for an error code. */
  respondWithRange(startOffset: number, endOffset: number): Promise<string[]> {
    for (const { body, resolve } of this.offsetRequests.splice(0)) {
      const offset = body.topics[0]?.partitions[0]?.timestamp === -2n ? startOffset : endOffset;
      const result = offset < 0 ? { errorCode: -offset, offset: -1 } : { errorCode: 0, offset };
      resolve({ topics: [{ partitions: [result] }] });
    }
    return this.advance();
  }
}
