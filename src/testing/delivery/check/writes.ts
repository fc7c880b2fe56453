/** The writes that a check observes: how it reads them from Produce requests, and counts them. */
import { sumBy } from '../../../base/sum';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import type { Produce } from '../../../protocol/apis/produce';
import { BATCH_OVERHEAD, recordCount } from '../../../protocol/records/batch';
import { resolveTopicName } from '../../../tools/observer/request-names';
import type { ClientRequest } from '../../traffic/traffic';

/** The records of one request for one partition. */
export interface Write {
  readonly topic: string;
  readonly partition: number;
  readonly recordCount: number;
  readonly acks: number;
  /** Null outside a transaction, as in the request. */
  readonly transactionalId: string | null;
  /**
   * - `sent`: the broker has not responded yet.
   * - `open`: it is acknowledged, but its transaction has not ended.
   * - `done`: it is acknowledged, and committed if it is in a transaction.
   * - `failed`: it got an error, or its transaction was aborted.
   */
  state: 'sent' | 'open' | 'done' | 'failed';
  /** Whether its transaction has ended, and also contained the group's offsets. */
  isAtomic: boolean;
}

/** A write with its bytes. These belong to the connection's buffer, so they must not be kept. */
export interface ProducedBatch {
  readonly write: Write;
  readonly records: Uint8Array | null;
}

/** Reads the batches of a Produce request, which the broker has not validated yet. */
export function readBatches({ request, services, entry }: ClientRequest): ProducedBatch[] {
  const { topicData, acks } = request.body as RequestOf<typeof Produce>;
  const batches: ProducedBatch[] = [];
  for (const topic of topicData) {
    for (const { index, records } of topic.partitionData) {
      const hasHeader = records !== null && records.length >= BATCH_OVERHEAD;
      const write: Write = {
        topic: resolveTopicName(topic, services.image()),
        partition: index,
        recordCount: hasHeader ? recordCount(records, 0) : 0,
        acks,
        transactionalId: entry.transactionalId,
        state: 'sent',
        isAtomic: false,
      };
      batches.push({ write, records });
    }
  }
  return batches;
}

/** Whether a Produce response has no error for the write. No response (acks=0) is a success. */
export function isAcknowledged(call: ClientRequest, response: unknown, write: Write): boolean {
  const { responses = [] } = (response ?? {}) as Partial<ResponseDraft<typeof Produce>>;
  const topicResponse = responses.find(
    (topic) => resolveTopicName(topic, call.services.image()) === write.topic,
  );
  const result = topicResponse?.partitionResponses.find(({ index }) => index === write.partition);
  return !result?.errorCode;
}

/** Whether the write can still succeed or fail. */
export function isUnfinished({ state }: Write): boolean {
  return state === 'sent' || state === 'open';
}

/** Counts the records of the writes, whatever their state. */
export function countRecords(writes: readonly Write[]): number {
  return sumBy(writes, (write) => write.recordCount);
}

/** Counts the records of the successful writes to a topic. */
export function countSuccessfulRecords(writes: readonly Write[], topic: string): number {
  return countRecords(writes.filter((write) => write.topic === topic && write.state === 'done'));
}
