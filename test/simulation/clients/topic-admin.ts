/**
 * A simulated administrator that creates and deletes topics, changes their settings, and checks
 * that the changes are visible.
 */
import type { Uuid } from '../../../src/base/ids';
import { ZERO_UUID } from '../../../src/base/ids';
import type { Platform } from '../../../src/platform/platform';
import type { ResponseOf } from '../../../src/protocol/api';
import {
  CreateTopics,
  DeleteTopics,
  DescribeConfigs,
  IncrementalAlterConfigs,
  Metadata,
} from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { Violation } from '../world/history';
import { FinishingClient } from './client';
import { type ClusterView, expectNoError, RetriableError } from './cluster-view';

interface KnownTopic {
  readonly partitions: number;
  /** Undefined if the response with the id was lost. */
  id: Uuid | undefined;
  retentionMs: string | undefined;
}

const TOPIC_RESOURCE = 2;
const SET = 0;
const SETTING = 'retention.ms';

export class SimulatedAdmin extends FinishingClient {
  readonly #platform: Platform;
  readonly #cluster: ClusterView;
  readonly #maxPauseMs: number;
  readonly #isSingleNode: boolean;
  readonly #topics = new Map<string, KnownTopic>();
  readonly #deleted = new Set<string>();
  #created = 0;

  /**
   * A single node shows each change when it has responded. In a cluster, a lagging node may take
   * longer than the controller waits for it, so only the final state is checked.
   */
  constructor(platform: Platform, cluster: ClusterView, maxPauseMs: number, isSingleNode: boolean) {
    super();
    this.#isSingleNode = isSingleNode;
    this.#platform = platform;
    this.#cluster = cluster;
    this.#maxPauseMs = maxPauseMs;
  }

  async run(): Promise<void> {
    const { random, clock } = this.#platform;
    while (!this.isFinishing) {
      const names = [...this.#topics.keys()];
      const name = names[random.below(names.length)];
      const rng = random.below(10);
      if (name === undefined || rng < 5) await this.#create();
      else if (rng < 7) await this.#delete(name);
      else await this.#alter(name);
      if (this.#isSingleNode) await this.#check();
      await clock.sleep(random.below(this.#maxPauseMs));
    }
    await this.#check();
    for (const name of this.#topics.keys()) await this.#checkSetting(name);
    this.rest();
  }

  async #create(): Promise<void> {
    this.#created += 1;
    const name = `made-${this.#created}`;
    const partitions = 1 + this.#platform.random.below(3);
    const topic = { name, numPartitions: partitions, replicationFactor: -1 };
    const id = await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(CreateTopics, 7, {
        topics: [{ ...topic, assignments: [], configs: [] }],
        timeoutMs: 5000,
      });
      const { errorCode = Errors.UNKNOWN_SERVER_ERROR, topicId } = answer.topics[0] ?? {};
      // An earlier attempt may have succeeded although its response was lost.
      if (errorCode === Errors.TOPIC_ALREADY_EXISTS) return undefined;
      // While its disk fails, the only broker is fenced, so there is no broker for the replicas.
      if (errorCode === Errors.INVALID_REPLICATION_FACTOR)
        throw new RetriableError('no broker is available');
      expectNoError(errorCode, `CreateTopics ${name}`);
      return topicId;
    });
    this.#topics.set(name, { partitions, id, retentionMs: undefined });
  }

  async #delete(name: string): Promise<void> {
    this.#topics.delete(name);
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(DeleteTopics, 6, {
        topics: [{ name, topicId: ZERO_UUID }],
        topicNames: [],
        timeoutMs: 5000,
      });
      const { errorCode = Errors.UNKNOWN_SERVER_ERROR } = answer.responses[0] ?? {};
      // An earlier attempt may have deleted it already.
      if (errorCode !== Errors.UNKNOWN_TOPIC_OR_PARTITION) {
        expectNoError(errorCode, `DeleteTopics ${name}`);
      }
    });
    this.#deleted.add(name);
  }

  async #alter(name: string): Promise<void> {
    const value = String(1_000_000_000 + this.#platform.random.below(1_000_000));
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(IncrementalAlterConfigs, 1, {
        resources: [
          {
            resourceType: TOPIC_RESOURCE,
            resourceName: name,
            configs: [{ name: SETTING, configOperation: SET, value }],
          },
        ],
        validateOnly: false,
      });
      const { errorCode = Errors.UNKNOWN_SERVER_ERROR } = answer.responses[0] ?? {};
      expectNoError(errorCode, `IncrementalAlterConfigs ${name}`);
    });
    (this.#topics.get(name) as KnownTopic).retentionMs = value;
    if (this.#isSingleNode) await this.#checkSetting(name);
  }

  /** Checks that the changes are visible, on any node. */
  #check(): Promise<unknown> {
    return this.#cluster.retry(async () => {
      const body = { topics: null, includeTopicAuthorizedOperations: false };
      const told = await (await this.#cluster.any()).request(Metadata, 12, body);
      for (const { errorCode, name } of told.topics) expectNoError(errorCode, `Metadata ${name}`);
      this.#compare(told.topics);
    });
  }

  #compare(topics: ResponseOf<typeof Metadata>['topics']): void {
    const seen = new Map(topics.map((topic) => [topic.name, topic]));
    for (const [name, topic] of this.#topics) {
      const found = seen.get(name);
      if (found === undefined) {
        this.#failOrRetry(`${name} was created but is not visible`);
      }
      const { length } = found.partitions;
      if (length !== topic.partitions) {
        throw new Violation(`${name} has ${length} of its ${topic.partitions} partitions`);
      }
      topic.id ??= found.topicId;
      if (found.topicId !== topic.id) throw new Violation(`${name} has a different topic id`);
    }
    for (const name of this.#deleted) {
      if (seen.has(name)) this.#failOrRetry(`${name} was deleted but is still visible`);
    }
  }

  async #checkSetting(name: string): Promise<void> {
    const { retentionMs } = this.#topics.get(name) as KnownTopic;
    if (retentionMs === undefined) return;
    const resource = { resourceType: TOPIC_RESOURCE, resourceName: name };
    await this.#cluster.retry(async () => {
      const answer = await (await this.#cluster.any()).request(DescribeConfigs, 4, {
        resources: [{ ...resource, configurationKeys: [SETTING] }],
      });
      const [result] = answer.results;
      expectNoError(result?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, `DescribeConfigs ${name}`);
      const value = result?.configs[0]?.value;
      if (value !== retentionMs) {
        this.#failOrRetry(`${SETTING} of ${name} was set to ${retentionMs} and is ${value}`);
      }
    });
  }

  /** In a cluster, a node may lag. Then it must catch up within the time limit. */
  #failOrRetry(sentence: string): never {
    throw this.#isSingleNode ? new Violation(sentence) : new RetriableError(sentence);
  }
}
