/** Writes and reads the partitions of a topic for the helpers. */
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import { CreateTopics } from '../../protocol/apis/create-topics';
import { Produce } from '../../protocol/apis/produce';
import { Errors, errorName } from '../../protocol/errors';
import { buildBatch } from '../../protocol/records/builder';
import { partitionOfKey } from '../../protocol/records/partitioner';
import {
  type EncodedMessage,
  headerList,
  headersByName,
  problemWithFrom,
  type ReadOptions,
} from './messages';
import { MissingTopic, type Nodes, readRecordsAt } from './nodes';
import type { Message, MessagePosition } from './types';
import { counted, DEFAULT_TIMEOUT_MS, NotYet, type Wait, waitFor } from './wait';

const MESSAGES_PER_BATCH = 500;
/** The last version with names of topics. */
const PRODUCE_VERSION = 12;

const TEMPORARY_ERRORS: readonly number[] = [
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.NOT_ENOUGH_REPLICAS,
  Errors.NOT_CONTROLLER,
  Errors.TOPIC_ALREADY_EXISTS,
];
const SIZE_ERRORS: readonly number[] = [Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE];

export async function readMessages(
  nodes: Nodes,
  topic: string,
  { isolation, from }: ReadOptions,
): Promise<Message[]> {
  const isCommittedOnly = isolation !== 'read_uncommitted';
  const messages: Message[] = [];
  const endOffsets: number[] = [];
  for (const [partition] of nodes.topic(topic).partitions.entries()) {
    const { lastStableOffset, highWatermark } = nodes.readable(topic, partition);
    endOffsets[partition] = highWatermark;
    const end = isCommittedOnly ? lastStableOffset : highWatermark;
    for (let next = from?.[partition] ?? 0; next < end; ) {
      const read = readRecordsAt(nodes.readable(topic, partition), next, isCommittedOnly);
      for (const { key, value, headers: list, offset, timestamp } of read.records) {
        const headers = headersByName(list);
        messages.push({ key, value, headers, partition, offset, timestamp });
      }
      next = read.nextOffset;
      if (next < end) await nodes.nextTurn();
    }
  }
  const problem = problemWithFrom(topic, from, endOffsets);
  if (problem !== undefined) throw new MissingTopic(problem);
  return messages;
}

/** `nextInTurn` counts the messages without a key. */
export async function writeMessages(
  nodes: Nodes,
  topic: string,
  messages: readonly EncodedMessage[],
  nextInTurn: () => number,
  wait: Wait,
): Promise<MessagePosition[]> {
  const count = await waitFor(wait, () => partitionCount(nodes, topic));
  const byPartition = new Map<number, EncodedMessage[]>();
  for (const message of messages) {
    const { key } = message;
    const partition =
      message.partition ?? (key === null ? nextInTurn() % count : partitionOfKey(key, count));
    if (partition >= count) {
      const size = counted(count, 'partition');
      throw new Error(`produce: there is no partition ${partition}; topic ${topic} has ${size}.`);
    }
    if (!byPartition.has(partition)) byPartition.set(partition, []);
    byPartition.get(partition)?.push(message);
  }
  const positions = new Map<EncodedMessage, MessagePosition>();
  const writes = [...byPartition].map(async ([partition, all]) => {
    for (let start = 0, size = MESSAGES_PER_BATCH; start < all.length; ) {
      if (start > 0) await nodes.nextTurn();
      const batch = all.slice(start, start + size);
      const first = await waitFor(wait, () => append(nodes, topic, partition, batch, wait));
      if (first === 'too large') {
        size = Math.ceil(batch.length / 2);
        continue;
      }
      for (const [at, one] of batch.entries())
        positions.set(one, { partition, offset: first + at });
      start += batch.length;
    }
  });
  await Promise.all(writes);
  return messages.map((message) => positions.get(message) as MessagePosition);
}

/** Creates the topic if it is missing. */
async function partitionCount(nodes: Nodes, name: string): Promise<number> {
  if (nodes.image.topicByName(name) === undefined) {
    if (!nodes.newest.settings.get('auto.create.topics.enable') || name.startsWith('__')) {
      throw new Error(`produce: topic ${name} does not exist. Create it with createTopics().`);
    }
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] };
    const { topics } = await nodes.askController(CreateTopics, { topics: [topic] });
    for (const result of topics) throwIfFailed(`topic ${name} was not created`, result);
  }
  return nodes.topic(name).partitions.length;
}

/** Returns the first offset. Throws NotYet only if nothing was written, so a retry is safe. */
async function append(
  nodes: Nodes,
  topic: string,
  index: number,
  messages: readonly EncodedMessage[],
  { timeout = DEFAULT_TIMEOUT_MS }: Wait,
): Promise<Offset | 'too large'> {
  const { node } = nodes.leader(topic, index);
  const records = buildBatch(
    messages.map(({ key, value, headers, timestamp = node.clock.wallMs() }) => ({
      key,
      value,
      timestamp,
      headers: headerList(headers),
    })),
  );
  const unconfirmed = (reason: string) =>
    new Error(
      `produce: the replicas of ${topic}-${index} have not all confirmed the messages (${reason}).`,
    );
  const topicData = [{ name: topic, partitionData: [{ index, records }] }];
  const { responses } = await nodes
    .request(node, Produce, PRODUCE_VERSION, { acks: -1, timeoutMs: timeout, topicData }, timeout)
    .catch((error: unknown) => {
      throw error instanceof NotYet ? unconfirmed(error.message) : error;
    });
  const result = responses[0]?.partitionResponses[0];
  invariant(result !== undefined, 'Produce responds for each partition');
  const { errorCode, baseOffset, recordErrors } = result;
  if (errorCode !== Errors.NONE && baseOffset >= 0) throw unconfirmed(errorName(errorCode));
  if (SIZE_ERRORS.includes(errorCode) && messages.length > 1) return 'too large';
  const errorMessage = recordErrors[0]?.batchIndexErrorMessage ?? result.errorMessage;
  throwIfFailed(`${topic}-${index} rejects the messages`, { errorCode, errorMessage });
  return baseOffset;
}

function throwIfFailed(
  what: string,
  { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null },
): void {
  if (errorCode === Errors.NONE) return;
  const text = `${what}: ${errorName(errorCode)}${errorMessage ? ` (${errorMessage})` : ''}`;
  throw TEMPORARY_ERRORS.includes(errorCode) ? new NotYet(text) : new Error(`produce: ${text}`);
}
