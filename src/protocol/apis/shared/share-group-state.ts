/** The response of the APIs that initialize, write and delete the state of share groups. */
import type { Uuid } from '../../../base/ids';
import { array, int16, int32, truncatedString, uuid } from '../../schema';

export const StateChangeResponse = {
  results: array({
    topicId: uuid,
    partitions: array({
      partition: int32,
      errorCode: int16,
      errorMessage: truncatedString.nullable().default(null),
    }),
  }),
};

interface RequestedTopic {
  readonly topicId: Uuid;
  readonly partitions: readonly { readonly partition: number }[];
}

export const stateChangeError = (
  { topics }: { readonly topics: readonly RequestedTopic[] },
  errorCode: number,
  _version: number,
  errorMessage: string | null,
) => ({
  results: topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => ({ partition, errorCode, errorMessage })),
  })),
});
