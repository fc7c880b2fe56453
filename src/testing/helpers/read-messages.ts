/** Reads a whole topic from the nodes in this process, for the helpers that return messages. */
import { nextTurn } from '../../base/next-turn';
import { OperatorError } from '../../base/operator-error';
import { pluralize } from '../../base/pluralize';
import { eachInTurns } from '../../base/steps';
import { maxRecordMemoryBytes } from '../../platform/process/memory-limit';
import type { BatchRecord } from '../../protocol/records/record';
import { type ClusterClient, toPartitionName } from '../../tools/admin/cluster-client';
import { consume } from '../../tools/admin/consumer';
import type { Message } from '../../tools/admin/messages';
import { decodeWithSchemas } from '../../tools/schemas/messages';
import type { RecordCodec } from '../../tools/schemas/records';
import { toHeaderObject } from './contents';
import type { ReadMessage } from './decoded';
import type { ReadOptions } from './messages';
import { MissingPositionError, type Nodes } from './nodes';
import { waitForWrites } from './pending-writes';
import { NotReadyError } from './wait';

/** The approximate memory that the objects for a message and for a header take. */
const MESSAGE_OVERHEAD_BYTES = 400;
const HEADER_OVERHEAD_BYTES = 200;
const MIB = 2 ** 20;

/**
 * Reads the messages of a topic, sorted by partition and offset, and decodes those with a schema
 * id. Without a registry, `codecOrReason` is a sentence that says why they cannot be decoded.
 * Throws NotReadyError if a later attempt may succeed, and OperatorError if the reads of this
 * process together exceed their memory limit.
 */
export async function readMessages(
  nodes: Nodes,
  codecOrReason: RecordCodec | string,
  topic: string,
  options: ReadOptions,
): Promise<ReadMessage[]> {
  const reservation = new MemoryReservation(topic);
  try {
    return await nodes.attempt(async (client) => {
      await waitForWrites(nodes, client, topic);
      checkStartOffsets(nodes, topic, options);

      const records = await fetchRecords(client, topic, options, reservation);
      const messages = await decodeWithSchemas(nodes.clock, codecOrReason, records);
      return eachInTurns(nodes.clock, messages, (message) => ({
        ...message,
        headers: toHeaderObject(message.headers),
      }));
    });
  } finally {
    reservation.release();
  }
}

/** A read from a position that does not exist must not look as if nothing was sent. */
function checkStartOffsets(nodes: Nodes, topic: string, { from }: ReadOptions): void {
  const leaders = nodes.getLeaders(topic);
  for (const [partition, offset] of Object.entries(from)) {
    const endOffset = leaders[Number(partition)]?.highWatermark;
    if (endOffset === undefined) {
      const partitionCount = pluralize(leaders.length, 'partition');
      throw new MissingPositionError(
        `there is no partition ${partition}; topic ${topic} has ${partitionCount}`,
      );
    }
    if (offset > endOffset) {
      const name = toPartitionName({ topic, partition: Number(partition) });
      throw new MissingPositionError(
        `'from' is ${offset}, but ${name} ends at offset ${endOffset}`,
      );
    }
  }
}

async function fetchRecords(
  client: ClusterClient,
  topic: string,
  { isolation, from }: ReadOptions,
  reservation: MemoryReservation,
): Promise<Message[]> {
  const batches = consume(client, {
    topic,
    partition: undefined,
    from: { kind: 'offsets', values: from },
    follows: false,
    isReadCommitted: isolation === 'read_committed',
    checkRecord: (record) => reservation.reserve(record),
    onOffsetOutOfRange: (partition, offset) => {
      const name = toPartitionName({ topic, partition });
      throw new NotReadyError(`${name} no longer has the offset ${offset}`);
    },
  });

  const records: Message[] = [];
  for await (const batch of batches) {
    for (const record of batch) records.push(record);
    await nextTurn(client.platform.clock);
  }
  // The sort is stable, so the offsets of each partition stay in order.
  return records.sort((left, right) => left.partition - right.partition);
}

/** Counts the memory of one read, so that a large topic fails the helper and not the process. */
class MemoryReservation {
  /** The sum over all running reads, because all brokers of a process share its memory. */
  static #totalBytes = 0;
  readonly #maxBytes = maxRecordMemoryBytes();
  #reservedBytes = 0;

  constructor(private readonly topic: string) {}

  /** Throws OperatorError if the record would take all running reads over the limit. */
  reserve({ sizeInBytes, headerCount }: BatchRecord): void {
    const bytes = sizeInBytes + MESSAGE_OVERHEAD_BYTES + HEADER_OVERHEAD_BYTES * headerCount;
    if (MemoryReservation.#totalBytes + bytes > this.#maxBytes) {
      const maxMib = Math.floor(this.#maxBytes / MIB);
      throw new OperatorError(
        (language) =>
          `Reading ${this.topic} needs more than ${maxMib} MiB of memory. ` +
          `Read fewer messages with the option ${language.formatName('from')}, ` +
          'or give the broker more memory.',
      );
    }
    this.#reservedBytes += bytes;
    MemoryReservation.#totalBytes += bytes;
  }

  release(): void {
    MemoryReservation.#totalBytes -= this.#reservedBytes;
  }
}
