/** A member of a consumer group: its subscription and its assignment. Both are immutable values. */

import type { MessageOf } from '../../protocol/api';
import { JOIN_EPOCH } from '../epochs/sessions';
import type { GROUP_RECORDS } from '../records';
import { NO_PARTITIONS, type OwnedPartitions, union } from './owned-partitions';

/** `classicMemberMetadata` is null unless the member still uses the classic protocol. */
export type Member = MessageOf<(typeof GROUP_RECORDS)['ConsumerGroupMemberMetadata']['value']> & {
  readonly memberId: string;
};

/** The numbers are those of Kafka's records. */
export const MemberState = {
  /** The member has all partitions of its epoch. */
  stable: 0,
  /** The member must revoke partitions before it gets the next epoch. */
  unrevoked: 1,
  /** The member waits for partitions that other members still own. */
  unreleased: 2,
} as const;

/** The current assignment of a member. */
export interface Assignment {
  readonly memberEpoch: number;
  readonly previousMemberEpoch: number;
  /** One of `MemberState`. */
  readonly state: number;
  readonly assigned: OwnedPartitions;
  /** The member was told to revoke these. It owns them until it confirms that. */
  readonly revoking: OwnedPartitions;
}

export const FIRST_ASSIGNMENT: Assignment = {
  memberEpoch: JOIN_EPOCH,
  previousMemberEpoch: -1,
  state: MemberState.stable,
  assigned: NO_PARTITIONS,
  revoking: NO_PARTITIONS,
};

export const allOwned = ({ assigned, revoking }: Assignment): OwnedPartitions =>
  union(assigned, revoking);

export const newMember = (memberId: string): Member => ({
  memberId,
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  subscribedTopicNames: [],
  subscribedTopicRegex: '',
  rebalanceTimeoutMs: -1,
  serverAssignor: null,
  classicMemberMetadata: null,
});
