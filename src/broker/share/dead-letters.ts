/** Writes dead letters to their topic (KIP-1191), whichever broker leads its partition. */
import type { Offset } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { errorMessage } from '../../base/system-error';
import { after } from '../../base/times';
import { ChannelError } from '../../client/channel';
import { topicNameError } from '../../controller/topic-names';
import { SHARE_VERSION } from '../../metadata/features';
import type { Topic } from '../../metadata/image/topics';
import { WorkerLostError } from '../../platform/workers/worker-lost-error';
import { Produce } from '../../protocol/apis/produce';
import { Errors, errorName, isRetriable } from '../../protocol/errors';
import { asBuffer } from '../../protocol/records/bytes';
import {
  receiveOffloaded,
  validateAppend,
  validateAppendTask,
} from '../../protocol/records/validate';
import { storageErrorCode } from '../../replication/partition/reads';
import { whenReplicated } from '../../replication/partition/when-replicated';
import { createCoordinatorTopic } from '../../server/handlers/topics/auto-topic-creation';
import { groupFlag } from '../../settings/group-values';
import {
  buildDeadLetterBatch,
  buildDeadLetterBatchTask,
  type DeadLetterBatch,
  type DeadLetterSource,
} from '../../share/dead-letters';
import {
  coordinatorKey,
  type DeadLetterRange,
  type DeadLetters,
  type SharePartitionKey,
} from '../../share/persister';
import { QueuePerKey } from '../../share/queue-per-key';
import type { InterBrokerClient } from '../connections/inter-broker-client';
import type { ShareServiceOptions } from './options';
import { withRetries } from './retries';

/** Longer than a follower that has crashed stays in the ISR. */
export const PRODUCE_TIMEOUT_MS = 12_000;
/** Meanwhile the start offset cannot pass the records, so the group may stall. */
const RETRY_FOR_MS = 60_000;
/** Building this many dead letters without keys and values takes about 5 ms. */
const DEAD_LETTERS_PER_BATCH = 500;
const SOURCE_READ_BYTES = 256 * 1024;
const ENABLED_ON_TOPIC = 'errors.deadletterqueue.group.enable';

/** Why the dead letters could not be written. */
interface Failure {
  readonly reason: string;
  readonly isTemporary: boolean;
}

const unsuitable = (reason: string): Failure => ({ reason, isTemporary: false });
const failureOf = (errorCode: number): Failure => ({
  reason: errorName(errorCode),
  isTemporary: isRetriable(errorCode),
});

export class DeadLetterWriter implements DeadLetters {
  readonly #writes = new QueuePerKey<readonly DeadLetterRange[]>();
  #isClosed = false;

  constructor(
    private readonly options: ShareServiceOptions,
    private readonly client: InterBrokerClient,
  ) {}

  isEnabled(groupId: string): boolean {
    return this.options.image().featureLevel(SHARE_VERSION) >= 2 && this.#topicOf(groupId) !== '';
  }

  /** A share partition writes one batch at a time. That limits memory and keeps the order. */
  write(key: SharePartitionKey, ranges: readonly DeadLetterRange[]): Promise<void> {
    return this.#writes.runInBatch(coordinatorKey(key), ranges, (all) =>
      this.#writeRanges(key, all.flat()),
    );
  }

  /** Close the persister first. Then the records stay `archiving`, and the next leader resumes. */
  close(): void {
    this.#isClosed = true;
  }

  async #writeRanges(key: SharePartitionKey, unsorted: readonly DeadLetterRange[]): Promise<void> {
    const { clock, logger, counters, image } = this.options;
    const { groupId, topicId, partition } = key;
    const topic = image().topicById(topicId)?.name ?? topicId;
    const ranges = [...unsorted].sort((one, other) => one.firstOffset - other.firstOffset);
    const isTemporary = (result: DeadLetterBatch | Failure): boolean =>
      'reason' in result && result.isTemporary && !this.#isClosed;
    for (let records = recordsFrom(ranges, 0); records[0] !== undefined; ) {
      const attempt = () => this.#attempt(key, topic, records);
      const untilMs = after(clock.monotonicMs(), RETRY_FOR_MS);
      const result = await withRetries(clock, untilMs, attempt, isTemporary);
      if (this.#isClosed) return;
      const { offset } = records[0];
      const fields = { groupId, topic, partition, offset, deadLetterTopic: this.#topicOf(groupId) };
      if ('reason' in result) {
        const count = countFrom(ranges, offset);
        counters.deliveries.lostDeadLetters += count;
        const lost = { ...fields, count, reason: result.reason };
        logger.recurring('warn', 'records are archived without a dead letter', lost, groupId);
        return;
      }
      counters.deliveries.deadLetters += result.count;
      if (result.missingCopies > 0) {
        const event = 'dead letters omit key and value: the original is deleted or too large';
        logger.recurring('warn', event, { ...fields, count: result.missingCopies }, groupId);
      }
      records = recordsFrom(ranges, (records[result.count - 1] as DeadLetterSource).offset + 1);
      if (records.length > 0) await nextTurn(clock);
    }
  }

  /** Writes one batch, with dead letters for the first of the records. */
  async #attempt(
    key: SharePartitionKey,
    topic: string,
    records: readonly DeadLetterSource[],
  ): Promise<DeadLetterBatch | Failure> {
    if (this.#isClosed) return unsuitable('the broker is stopping');
    const destination = await this.#destinationOf(key.groupId);
    if ('reason' in destination) return destination;
    try {
      const built = await this.#build(key, topic, records, destination);
      const index = key.partition % destination.partitions.length;
      const errorCode = await this.#produce(destination, index, asBuffer(built.batch));
      return errorCode === Errors.NONE ? built : failureOf(errorCode);
    } catch (error) {
      if (!(error instanceof ChannelError || error instanceof WorkerLostError)) throw error;
      return { reason: errorMessage(error), isTemporary: true };
    }
  }

  #topicOf(groupId: string): string {
    const own = this.options.image().configOf({ type: 'group', name: groupId });
    return own.get('errors.deadletterqueue.topic.name')?.trim() ?? '';
  }

  /**
   * The broker writes with its own permissions. The prefix and the topic's setting prevent anyone
   * who may configure a group from writing to arbitrary topics.
   */
  async #destinationOf(groupId: string): Promise<Topic | Failure> {
    const { settings, image } = this.options;
    const name = this.#topicOf(groupId);
    const prefix = settings.get('errors.deadletterqueue.topic.name.prefix');
    if (name === '') return unsuitable('the group no longer has a dead-letter topic');
    if (name.startsWith('__') || topicNameError(name) !== undefined) {
      return unsuitable('the name of the topic is not allowed');
    }
    if (!name.startsWith(prefix)) return unsuitable(`the topic's name must start with ${prefix}`);
    let topic = image().topicByName(name);
    if (topic === undefined) {
      const setting = 'errors.deadletterqueue.auto.create.topics.enable';
      if (!settings.get(setting)) return unsuitable(`the topic is missing and ${setting} is false`);
      const configs = [
        { name: ENABLED_ON_TOPIC, value: 'true' },
        { name: 'message.timestamp.type', value: 'CreateTime' },
      ];
      const wanted = { name, numPartitions: -1, replicationFactor: -1, configs };
      topic = await createCoordinatorTopic(wanted, this.options);
      if (topic === undefined) return { reason: 'the topic cannot be created', isTemporary: true };
    }
    const isEnabled = groupFlag(image().configOf({ type: 'topic', name }), ENABLED_ON_TOPIC, false);
    return isEnabled ? topic : unsuitable(`the topic needs ${ENABLED_ON_TOPIC}=true`);
  }

  #build(
    key: SharePartitionKey,
    topic: string,
    records: readonly DeadLetterSource[],
    destination: Topic,
  ): DeadLetterBatch | Promise<DeadLetterBatch> {
    const { clock, platform, partitionSettings, image } = this.options;
    const { groupId, partition } = key;
    const maxBytes = partitionSettings.get(destination.name, image()).validation.maxMessageBytes;
    const input = { groupId, topic, partition, records, timestamp: clock.wallMs(), maxBytes };
    const own = image().configOf({ type: 'group', name: groupId });
    if (!groupFlag(own, 'errors.deadletterqueue.copy.record.enable', false)) {
      return buildDeadLetterBatch({ ...input, source: undefined });
    }
    const read = this.#readSource(key, topic, (records[0] as DeadLetterSource).offset);
    if (read === undefined) return buildDeadLetterBatch({ ...input, source: new Uint8Array() });
    const covered = records.filter(({ offset }, at) => at === 0 || offset < read.nextOffset);
    return platform.offload.run(buildDeadLetterBatchTask, {
      ...input,
      records: covered,
      source: read.bytes,
    });
  }

  /** Also works if this broker has just become a follower. Undefined if the log is gone. */
  #readSource({ topicId, partition: index }: SharePartitionKey, topic: string, from: Offset) {
    const partition = this.options.replicas.get(topic, index);
    const log = partition?.topicId === topicId ? partition.log : undefined;
    try {
      const options = { maxBytes: SOURCE_READ_BYTES, until: log?.endOffset ?? 0 };
      return log?.readBytes(Math.max(from, log.startOffset), { ...options, atLeastOneBatch: true });
    } catch (error) {
      // This throws unless the disk has failed. The dead letters are written without copies, which
      // is logged.
      storageErrorCode(error);
      return undefined;
    }
  }

  /** With acks=all. Resolves with the error code. Rejects if the leader cannot be reached. */
  async #produce(topic: Topic, index: number, records: Buffer): Promise<number> {
    const { settings, replicas, purgatory, clock, platform } = this.options;
    const { name, id: topicId } = topic;
    const leader = topic.partitions.get(index)?.leader ?? -1;
    const timeoutMs = PRODUCE_TIMEOUT_MS;
    if (leader < 0) return Errors.LEADER_NOT_AVAILABLE;
    if (leader !== settings.nodeId) {
      const topicData = [{ name, topicId, partitionData: [{ index, records }] }];
      const response = await this.client.request(leader, Produce, {
        acks: -1,
        timeoutMs,
        topicData,
      });
      return response.responses[0]?.partitionResponses[0]?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR;
    }
    const partition = replicas.get(name, index);
    if (partition?.topicId !== topicId) return Errors.NOT_LEADER_OR_FOLLOWER;
    // This also compresses the batch and sets its time, if the topic's settings say so.
    const { validation } = partition.settings;
    const nowMs = clock.wallMs();
    let validated = validateAppend(records, validation, nowMs);
    if (validated.outcome === 'offload') {
      const input = { records: new Uint8Array(records), settings: validation, nowMs };
      const outcome = await platform.offload.run(validateAppendTask, input);
      validated = receiveOffloaded(outcome, clock.wallMs());
    }
    if (validated.outcome === 'rejected') return validated.errorCode;
    const appended = partition.appendAsLeader(validated.batch, true);
    if (appended.kind === 'rejected') return appended.errorCode;
    return whenReplicated(partition, appended.lastOffset, { purgatory, timeoutMs });
  }
}

/** The records for the next batch: the first ones at or above `from`. */
function recordsFrom(ranges: readonly DeadLetterRange[], from: Offset): DeadLetterSource[] {
  const records: DeadLetterSource[] = [];
  for (const { firstOffset, lastOffset, deliveryCount, cause } of ranges) {
    for (let offset = Math.max(firstOffset, from); offset <= lastOffset; offset++) {
      if (records.push({ offset, deliveryCount, cause }) === DEAD_LETTERS_PER_BATCH) return records;
    }
    // Ranges can overlap, if the partition was loaded again while its dead letters were queued.
    from = Math.max(from, lastOffset + 1);
  }
  return records;
}

const countFrom = (ranges: readonly DeadLetterRange[], from: Offset): number =>
  ranges.reduce(
    (sum, { firstOffset, lastOffset }) =>
      sum + Math.max(0, lastOffset + 1 - Math.max(firstOffset, from)),
    0,
  );
