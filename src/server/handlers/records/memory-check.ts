/** Decides which records a broker in memory accepts (docs/decisions/memory-limit.md). */
import { SCHEMAS_TOPIC } from '../../../base/ids';
import type { MemoryAccount } from '../../../platform/disk/memory-account';
import { hasProducerId, magic, producerId } from '../../../protocol/records/batch';
import type { Partition } from '../../../replication/partition/partition';
import { findDuplicate } from '../../../storage/producers/append-info';
import type { RequestContext } from '../../context';
import type { Services } from '../../services';

/**
 * The suffix of the client id with which a broker writes dead letters. Any client can use such an
 * id, but gains only the reserve.
 */
export const DEAD_LETTER_CLIENT_ID_SUFFIX = 'share-letters';

interface PartitionRecords {
  readonly topic: string | undefined;
  readonly index: number;
  readonly records: Buffer;
}

/**
 * Decides once for a whole Produce request. If one partition fails, KafkaJS reuses the sequence
 * numbers of all of them, so the other logs would drop its next records as duplicates.
 */
export class MemoryCheck {
  readonly #hasRoom: boolean;

  constructor(
    readonly account: MemoryAccount,
    partitions: readonly PartitionRecords[],
    services: Services,
  ) {
    const image = services.image();
    let bytes = 0;
    for (const { topic, index, records } of partitions) {
      if (topic === undefined) continue;
      const registration = image.topicByName(topic)?.partitions.get(index);
      const copies = services.interceptor?.countCopies(topic, records) ?? 1;
      bytes += copies * records.length * (registration?.replicas.length ?? 0);
    }
    this.#hasRoom = account.hasRoomFor(bytes);
  }

  /**
   * `batch` has passed `checkFraming`. A caller that asks before the validation must ask again
   * after it, because the batch can then be far larger than in the request.
   */
  accepts(partition: Partition, batch: Buffer, { clientId }: RequestContext): boolean {
    const mayWrite =
      this.#hasRoom ||
      partition.topic === SCHEMAS_TOPIC ||
      clientId?.endsWith(DEAD_LETTER_CLIENT_ID_SUFFIX) === true;
    const bytes = batch.length * (partition.registration?.replicas.length ?? 1);
    return (mayWrite && this.account.hasReserveFor(bytes)) || isAlreadyAppended(partition, batch);
  }

  /** Counts the copy of a batch as used memory, until the first call of the returned function. */
  countCopy(bytes: number): () => void {
    let countedBytes = bytes;
    this.account.add(countedBytes);
    return () => {
      this.account.add(-countedBytes);
      countedBytes = 0;
    };
  }
}

/** A producer that has missed the first response must learn that its batch is in the log. */
function isAlreadyAppended({ log }: Partition, batch: Buffer): boolean {
  if (log === undefined || magic(batch, 0) < 2 || !hasProducerId(batch, 0)) return false;
  return findDuplicate(log.producers.get(producerId(batch, 0)), batch, 0) !== undefined;
}
