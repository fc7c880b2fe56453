/** The fields that the APIs of the quorum have in common (KIP-595, KIP-853). */
import { array, int16, int32, string, uint16 } from '../../schema';

export const leaderEndpoints = array({
  name: string,
  host: string,
  port: uint16,
})
  .since(1)
  .ignorable();

export const nodeEndpoints = array({
  nodeId: int32,
  host: string,
  port: uint16,
})
  .since(1)
  .tag(0);

/** The response to BeginQuorumEpoch and EndQuorumEpoch. */
export const EpochResponse = {
  errorCode: int16,
  topics: array({
    topicName: string,
    partitions: array({
      partitionIndex: int32,
      errorCode: int16,
      leaderId: int32,
      leaderEpoch: int32,
    }),
  }),
  nodeEndpoints,
};
