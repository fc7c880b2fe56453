/**
 * Makes share groups process each record twice. The first acknowledgement of a record is treated
 * like an expired lock: the record is available again, and the client gets INVALID_RECORD_STATE
 * (KIP-932).
 */

import type { Offset, Uuid } from '../../../base/ids';
import { sumBy } from '../../../base/sum';
import type { RequestOf, ResponseDraft } from '../../../protocol/api';
import type { ShareFetch } from '../../../protocol/apis/share-fetch';
import { Errors } from '../../../protocol/errors';
import type { ClientRequest, Stage } from '../../traffic/traffic';
import type { RedeliveryContext } from './context';

/** The codes in `acknowledgeTypes` that this stage reads or writes (KIP-932). */
const AcknowledgeType = { ACCEPT: 1, RELEASE: 2, REJECT: 3 } as const;
/** A request that names more records passes unchanged, so that it cannot stall the broker. */
const MAX_ACKNOWLEDGED_RECORDS = 100_000;

// ShareAcknowledge has a subset of the fields of ShareFetch, so these types serve for both. Only
// the field for the error of an acknowledgement differs.
type ShareRequest = RequestOf<typeof ShareFetch>;
type RequestPartition = ShareRequest['topics'][number]['partitions'][number];
type AcknowledgementBatch = RequestPartition['acknowledgementBatches'][number];
type ShareResponse = ResponseDraft<typeof ShareFetch>;
type PartitionResult = NonNullable<ShareResponse['responses']>[number]['partitions'][number];

/** An offset in neither set is in its first delivery, possibly from an earlier ShareFetch. */
interface PartitionState {
  /** This stage has released these records, and no member has acquired them since. */
  readonly releasedOffsets: Set<Offset>;
  /** These records are being redelivered, so their next acknowledgement counts. */
  readonly redeliveredOffsets: Set<Offset>;
}

/** The traffic stage that redelivers the records of share groups. */
export class ExpiredLocks implements Stage {
  readonly type = 'redelivery';
  /** By `toPartitionKey`. */
  readonly #partitions = new Map<string, PartitionState>();

  constructor(private readonly context: RedeliveryContext) {}

  handle(call: ClientRequest, next: () => unknown): unknown {
    const { api, groups } = call.entry;
    if (api !== 'ShareFetch' && api !== 'ShareAcknowledge') return next();
    const [groupId] = groups;
    if (groupId === undefined || !this.context.isEnabled(groupId)) return next();
    return this.#expireLocks(call, next, groupId);
  }

  clear(): void {
    this.#partitions.clear();
  }

  async #expireLocks(call: ClientRequest, next: () => unknown, groupId: string): Promise<unknown> {
    const expiredKeys = this.#releaseFirstDeliveries(groupId, call.request.body as ShareRequest);
    const response = (await next()) as ShareResponse;

    const errorField = call.entry.api === 'ShareFetch' ? 'acknowledgeErrorCode' : 'errorCode';
    for (const { topicId, partitions } of response.responses ?? []) {
      for (const result of partitions) {
        const key = toPartitionKey(groupId, topicId, result.partitionIndex);
        if (expiredKeys.has(key) && !result[errorField]) {
          Object.assign(result, { [errorField]: Errors.INVALID_RECORD_STATE });
        }
        this.#noteRedeliveries(groupId, key, result);
      }
    }
    return response;
  }

  /** Changes the request in place. Returns the keys of the partitions that it has changed. */
  #releaseFirstDeliveries(groupId: string, { topics }: ShareRequest): Set<string> {
    const changedKeys = new Set<string>();
    const batches = topics
      .flatMap(({ partitions }) => partitions)
      .flatMap(({ acknowledgementBatches }) => acknowledgementBatches);
    if (sumBy(batches, countOffsets) > MAX_ACKNOWLEDGED_RECORDS) return changedKeys;

    for (const { topicId, partitions } of topics) {
      for (const { partitionIndex, acknowledgementBatches } of partitions) {
        const key = toPartitionKey(groupId, topicId, partitionIndex);
        for (const batch of acknowledgementBatches) {
          const isChanged = rewriteBatch(batch, this.#getOrCreateState(key));
          if (isChanged) changedKeys.add(key);
        }
      }
    }
    return changedKeys;
  }

  /** Notes the records that a member has acquired again, and counts those released here. */
  #noteRedeliveries(groupId: string, key: string, result: PartitionResult): void {
    for (const { firstOffset, lastOffset, deliveryCount } of result.acquiredRecords ?? []) {
      if (deliveryCount === 1) continue;
      const { releasedOffsets, redeliveredOffsets } = this.#getOrCreateState(key);
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        redeliveredOffsets.add(Number(offset));
        const wasReleasedHere = releasedOffsets.delete(Number(offset));
        if (wasReleasedHere) this.context.onRedelivered(groupId, 1);
      }
    }
  }

  #getOrCreateState(key: string): PartitionState {
    let state = this.#partitions.get(key);
    if (state === undefined) {
      state = { releasedOffsets: new Set(), redeliveredOffsets: new Set() };
      this.#partitions.set(key, state);
    }
    return state;
  }
}

/**
 * Makes a batch release each record that it accepts or rejects in its first delivery. Returns
 * whether there was such a record.
 */
function rewriteBatch(batch: AcknowledgementBatch, state: PartitionState): boolean {
  const length = countOffsets(batch);
  const requestedTypes = batch.acknowledgeTypes;
  // A batch has one type for each record, or one for all. The handler rejects anything else.
  if (requestedTypes.length !== length && requestedTypes.length !== 1) return false;

  const acknowledgeTypes = Array.from(
    { length },
    (_, index) => requestedTypes[index] ?? requestedTypes[0],
  );
  let isChanged = false;
  for (const [index, type] of acknowledgeTypes.entries()) {
    if (type !== AcknowledgeType.ACCEPT && type !== AcknowledgeType.REJECT) continue;
    const offset = Number(batch.firstOffset) + index;
    const wasRedelivered = state.redeliveredOffsets.delete(offset);
    if (wasRedelivered) continue;

    state.releasedOffsets.add(offset);
    acknowledgeTypes[index] = AcknowledgeType.RELEASE;
    isChanged = true;
  }
  // A decoded request is typed as read-only, but the handler must see the changed types.
  if (isChanged) Object.assign(batch, { acknowledgeTypes });
  return isChanged;
}

function countOffsets({ firstOffset, lastOffset }: AcknowledgementBatch): number {
  return Math.max(0, Number(lastOffset - firstOffset) + 1);
}

function toPartitionKey(groupId: string, topicId: Uuid, partition: number): string {
  return `${topicId} ${partition} ${groupId}`;
}
