/** The records of `__share_group_state`. The names of the types and fields are Kafka's. */
import { array, int8, int16, int32, int64, string, uuid } from '../../protocol/schema';
import { recordTable } from '../../state-machine/record-codec';

export const SHARE_RECORDS = recordTable({
  ShareSnapshot: {
    id: 0,
    key: { groupId: string, topicId: uuid, partition: int32 },
    value: {
      snapshotEpoch: int32,
      stateEpoch: int32,
      leaderEpoch: int32,
      startOffset: int64,
      deliveryCompleteCount: int32.tag(0).default(-1),
      createTimestamp: int64,
      writeTimestamp: int64,
      stateBatches: array({
        firstOffset: int64,
        lastOffset: int64,
        deliveryState: int8,
        deliveryCount: int16,
      }),
    },
  },
  /** The changes since the last snapshot. */
  ShareUpdate: {
    id: 1,
    key: { groupId: string, topicId: uuid, partition: int32 },
    value: {
      snapshotEpoch: int32,
      leaderEpoch: int32,
      startOffset: int64,
      deliveryCompleteCount: int32.tag(0).default(-1),
      stateBatches: array({
        firstOffset: int64,
        lastOffset: int64,
        deliveryState: int8,
        deliveryCount: int16,
      }),
    },
  },
});
