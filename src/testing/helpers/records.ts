/** Writes and reads the messages of a topic for the helpers. */

import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { eachInTurns } from '../../base/steps';
import { errorMessage } from '../../base/system-error';
import { maxRecordMemoryBytes } from '../../platform/process/memory-limit';
import type { BatchRecord } from '../../protocol/records/record';
import { isTemporary } from '../../tools/admin/cluster-client';
import { consume } from '../../tools/admin/consumer';
import type { Message } from '../../tools/admin/messages';
import { partitionsOf } from '../../tools/admin/partitions';
import { Producer } from '../../tools/admin/producer';
import { createTopics } from '../../tools/admin/topics';
import { decodeWithSchemas } from '../../tools/schemas/messages';
import type { RecordCodec } from '../../tools/schemas/records';
import type { ReadMessage } from './decoded';
import { isClusterFailure } from './failures';
import {
  type EncodedMessage,
  headerList,
  headersByName,
  type ReadOptions,
  validateFromOffsets,
} from './messages';
import { MissingTopicError, type Nodes } from './nodes';
import { waitForWrites } from './pending-writes';
import type { MessagePosition } from './types';
import { NotReadyError, timedOut, type Wait, waitFor } from './wait';

/** The approximate memory overhead of a message object and a header object. */
const MESSAGE_BYTES = 400;
const HEADER_BYTES = 200;

/** The bytes that running reads hold. All brokers of a process share its memory. */
let totalBytes = 0;

/** The helpers keep a whole topic in the broker's memory. `check` throws at the limit. */
function memoryBudget(topic: string) {
  const maxBytes = maxRecordMemoryBytes();
  let ownBytes = 0;
  return {
    check({ sizeInBytes, headerCount }: BatchRecord): void {
      const bytes = sizeInBytes + MESSAGE_BYTES + HEADER_BYTES * headerCount;
      if (totalBytes + bytes > maxBytes) {
        throw new OperatorError(
          `Reading ${topic} needs more than ${Math.floor(maxBytes / 2 ** 20)} MiB of memory. ` +
            'Read fewer messages with the option from, or give the broker more memory.',
        );
      }
      ownBytes += bytes;
      totalBytes += bytes;
    },
    release(): void {
      totalBytes -= ownBytes;
    },
  };
}

export function readMessages(
  nodes: Nodes,
  codec: RecordCodec | string,
  topic: string,
  { isolation, from = {} }: ReadOptions,
): Promise<ReadMessage[]> {
  const budget = memoryBudget(topic);
  const reading = nodes.attempt(async (client) => {
    await waitForWrites(nodes, client, topic);
    const endOffsets = nodes.leaders(topic).map(({ highWatermark }) => highWatermark);
    const problem = validateFromOffsets(topic, from, endOffsets);
    if (problem !== undefined) throw new MissingTopicError(problem);
    const batches = consume(client, {
      topic,
      partition: undefined,
      from: { kind: 'offsets', values: from },
      follows: false,
      isReadCommitted: isolation !== 'read_uncommitted',
      check: budget.check,
      lostPosition: (partition, offset) => {
        throw new NotReadyError(`${topic}-${partition} no longer has the offset ${offset}`);
      },
    });
    const { clock } = client.platform;
    const messages: Message[] = [];
    for await (const batch of batches) {
      for (const message of batch) messages.push(message);
      await nextTurn(clock);
    }
    messages.sort((one, other) => one.partition - other.partition);
    const all = await decodeWithSchemas(clock, codec, messages);
    return eachInTurns(clock, all, (one) => ({ ...one, headers: headersByName(one.headers) }));
  });
  return reading.finally(budget.release);
}

/** `nextRoundRobin` counts the messages without a key. */
export async function writeMessages(
  nodes: Nodes,
  topic: string,
  messages: readonly EncodedMessage[],
  nextRoundRobin: () => number,
  wait: Wait,
): Promise<MessagePosition[]> {
  const client = nodes.client(wait.timeout);
  const { leaders, nowMs } = await waitFor(wait, async () => {
    if (nodes.image.topicByName(topic) === undefined) await createMissing(nodes, topic);
    nodes.leaders(topic);
    const nowMs = nodes.newest.clock.wallMs();
    return { leaders: await nodes.attempt(() => partitionsOf(client, topic)), nowMs };
  });
  const complete = messages.map(({ headers, timestamp = nowMs, ...rest }) => ({
    ...rest,
    timestamp,
    headers: headerList(headers),
  }));
  // The producer has no id, so that the test finds only the producers of its own clients.
  return await new Producer(client, topic, leaders, nextRoundRobin)
    .send(complete)
    .catch((error) => {
      if (isTemporary(error)) throw timedOut(wait, [errorMessage(error)]);
      if (!isClusterFailure(error)) throw error;
      throw new OperatorError(`produce: ${error.message}.`, { cause: error });
    });
}

async function createMissing(nodes: Nodes, topic: string): Promise<void> {
  if (!nodes.newest.settings.get('auto.create.topics.enable') || topic.startsWith('__')) {
    throw new OperatorError(
      `produce: topic ${topic} does not exist. Create it with createTopics().`,
    );
  }
  await nodes.attempt((client) => createTopics(client, [{ topic, ifNotExists: true }]));
}
