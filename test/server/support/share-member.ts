/** The requests of a share consumer to a partition leader, and their responses as short strings. */
import type { RequestDraft, ResponseOf } from '../../../src/protocol/api';
import type { ShareFetch } from '../../../src/protocol/apis/share-fetch';
import { errorName } from '../../../src/protocol/errors';
import { ACKNOWLEDGE_TYPES, type AcknowledgeType } from '../../../src/share/record-state';

export type FetchDraft = RequestDraft<typeof ShareFetch>;
export type Acknowledged = readonly [type: AcknowledgeType, first: number, last: number];

/** The acknowledgements are for the first of the partitions. */
export const topicsOf = (
  topicId: string,
  partitions: readonly number[],
  said: readonly Acknowledged[],
) => [
  {
    topicId,
    partitions: partitions.map((partitionIndex, index) => ({
      partitionIndex,
      partitionMaxBytes: 0,
      acknowledgementBatches: (index === 0 ? said : []).map(([type, first, last]) => ({
        firstOffset: BigInt(first),
        lastOffset: BigInt(last),
        acknowledgeTypes: [ACKNOWLEDGE_TYPES.indexOf(type)],
      })),
    })),
  },
];

export const FETCH_DEFAULTS = {
  groupId: 'g',
  maxWaitMs: 0,
  minBytes: 1,
  maxBytes: 1_000_000,
  maxRecords: 500,
  batchSize: 500,
  forgottenTopicsData: [],
};

/** The errors and the acquired ranges, for example `0-9:1` for a first delivery. */
export function textOf({ errorCode, responses }: ResponseOf<typeof ShareFetch>): string {
  const errors = (...codes: number[]) => codes.filter((code) => code !== 0).map(errorName);
  const ofPartitions = responses
    .flatMap(({ partitions }) => partitions)
    .flatMap((one) => [
      ...errors(one.acknowledgeErrorCode, one.errorCode),
      ...one.acquiredRecords.map((it) => `${it.firstOffset}-${it.lastOffset}:${it.deliveryCount}`),
    ]);
  return [...errors(errorCode), ...ofPartitions].join(' ');
}
