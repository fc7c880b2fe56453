/**
 * Makes share groups process each record twice. The first acknowledgement of a record is treated
 * like an expired lock: the record is available again, and the client gets INVALID_RECORD_STATE
 * (KIP-932).
 */
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { ShareFetch } from '../../protocol/apis/share-fetch';
import { Errors } from '../../protocol/errors';
import type { ClientRequest, Stage } from '../traffic/traffic';
import type { RedeliveryContext } from './lost-commits';

const [ACCEPT, RELEASE, REJECT] = [1, 2, 3];
/** A request that names more records passes unchanged, so that it cannot stall the broker. */
const MAX_RECORDS = 100_000;

type Request = RequestOf<typeof ShareFetch>;
type Batch = Request['topics'][number]['partitions'][number]['acknowledgementBatches'][number];

export class ExpiredLocks implements Stage {
  readonly type = 'redelivery';
  /**
   * By group, topic and partition: the offsets that are being redelivered, and those that await
   * redelivery. All others are in their first delivery, possibly from an earlier ShareFetch.
   */
  readonly #offsets = new Map<string, Record<'later' | 'released', Set<number>>>();

  constructor(private readonly context: RedeliveryContext) {}

  clear(): void {
    this.#offsets.clear();
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    const { api, groups } = call.entry;
    const isShare = api === 'ShareFetch' || api === 'ShareAcknowledge';
    return isShare && this.context.isSelected(groups[0] ?? '') ? this.#expire(call, next) : next();
  }

  /** ShareAcknowledge has some of the fields of ShareFetch. */
  async #expire({ request, entry }: ClientRequest, next: () => unknown): Promise<unknown> {
    const groupId = entry.groups[0] ?? '';
    const keyOf = (topicId: string, partition: number) => `${topicId} ${partition} ${groupId}`;
    const acknowledged = (request.body as Request).topics.flatMap(({ topicId, partitions }) =>
      partitions.flatMap(({ partitionIndex, acknowledgementBatches }) =>
        acknowledgementBatches.map((batch) => ({ key: keyOf(topicId, partitionIndex), batch })),
      ),
    );
    const count = acknowledged.reduce((total, { batch }) => total + lengthOf(batch), 0);
    const expired = new Set<string>();
    for (const { key, batch } of count <= MAX_RECORDS ? acknowledged : []) {
      if (this.#release(key, batch)) expired.add(key);
    }
    const response = (await next()) as ResponseDraft<typeof ShareFetch>;
    const field = entry.api === 'ShareFetch' ? 'acknowledgeErrorCode' : 'errorCode';
    for (const { topicId, partitions } of response.responses ?? []) {
      for (const result of partitions) {
        const key = keyOf(topicId, result.partitionIndex);
        if (expired.has(key) && !result[field]) {
          Object.assign(result, { [field]: Errors.INVALID_RECORD_STATE });
        }
        for (const { firstOffset, lastOffset, deliveryCount } of result.acquiredRecords ?? []) {
          if (deliveryCount === 1) continue;
          const { later, released } = this.#offsetsOf(key);
          for (let offset = firstOffset; offset <= lastOffset; offset++) {
            later.add(Number(offset));
            if (released.delete(Number(offset))) this.context.onRepeated(groupId, 1);
          }
        }
      }
    }
    return response;
  }

  #offsetsOf(key: string) {
    const offsets = this.#offsets.get(key) ?? { later: new Set(), released: new Set() };
    this.#offsets.set(key, offsets);
    return offsets;
  }

  /** Mutates the batch. Returns whether it accepted or rejected a record in its first delivery. */
  #release(key: string, batch: Batch): boolean {
    const { later, released } = this.#offsetsOf(key);
    const from = Number(batch.firstOffset);
    const length = lengthOf(batch);
    const given = batch.acknowledgeTypes;
    // The broker rejects such a batch.
    if (given.length !== length && given.length !== 1) return false;
    let hasExpired = false;
    const acknowledgeTypes = Array.from({ length }, (_, index) => {
      const type = given[index] ?? given[0];
      if ((type !== ACCEPT && type !== REJECT) || later.delete(from + index)) return type;
      released.add(from + index);
      hasExpired = true;
      return RELEASE;
    });
    if (hasExpired) Object.assign(batch, { acknowledgeTypes });
    return hasExpired;
  }
}

const lengthOf = ({ firstOffset, lastOffset }: Batch): number =>
  Math.max(0, Number(lastOffset - firstOffset) + 1);
