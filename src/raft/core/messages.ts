/**
 * The requests and responses of the quorum as the core sees them: one partition, no API versions.
 * `raft/wire` converts them from and to Kafka's messages. Offsets named `end` are exclusive.
 */
import type { LeaderEpoch, NodeId, Offset } from '../../base/ids';
import type { ErrorName } from '../../protocol/errors';
import type { OffsetAndEpoch } from './log-view';
import type { Endpoint, ReplicaKey, VoterSet } from './voter-set';
import type { QuorumRecords } from './voter-set-history';

export type QuorumRequest =
  | VoteRequest
  | BeginQuorumEpochRequest
  | EndQuorumEpochRequest
  | FetchRequest
  | FetchSnapshotRequest
  | AddVoterRequest
  | RemoveVoterRequest
  | UpdateVoterRequest;

/** A leader sends ApiVersions to learn which kraft.version a new voter supports. */
export type OutboundRequest = QuorumRequest | { readonly kind: 'api-versions' };

export interface VoteRequest {
  readonly kind: 'vote';
  readonly clusterId: string | null;
  /** The epoch of the election; in a pre-vote the current epoch. */
  readonly epoch: LeaderEpoch;
  readonly candidate: ReplicaKey;
  /** The recipient; undefined before KIP-853. */
  readonly voter: ReplicaKey | undefined;
  /** The end of the candidate's log. */
  readonly end: OffsetAndEpoch;
  readonly isPreVote: boolean;
}

export interface BeginQuorumEpochRequest {
  readonly kind: 'begin-quorum-epoch';
  readonly clusterId: string | null;
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  readonly voter: ReplicaKey | undefined;
  readonly leaderEndpoints: readonly Endpoint[];
}

export interface EndQuorumEpochRequest {
  readonly kind: 'end-quorum-epoch';
  readonly clusterId: string | null;
  readonly leaderId: NodeId;
  readonly epoch: LeaderEpoch;
  /** The voters that should lead next, the most suitable first. */
  readonly successors: readonly ReplicaKey[];
  readonly leaderEndpoints: readonly Endpoint[];
}

export interface FetchRequest {
  readonly kind: 'fetch';
  readonly clusterId: string | null;
  /** Id -1 if the sender is not a replica. */
  readonly replica: ReplicaKey;
  readonly epoch: LeaderEpoch;
  readonly fetchOffset: Offset;
  readonly lastFetchedEpoch: LeaderEpoch;
  /** -1: unknown. The largest 64-bit number before version 18, which added the field. */
  readonly highWatermark: Offset;
  readonly maxWaitMs: number;
  readonly maxBytes: number;
}

export interface FetchSnapshotRequest {
  readonly kind: 'fetch-snapshot';
  readonly clusterId: string | null;
  readonly replica: ReplicaKey;
  readonly epoch: LeaderEpoch;
  readonly snapshot: OffsetAndEpoch;
  readonly position: number;
  readonly maxBytes: number;
}

export interface AddVoterRequest {
  readonly kind: 'add-voter';
  readonly clusterId: string | null;
  readonly timeoutMs: number;
  readonly voter: ReplicaKey;
  readonly endpoints: readonly Endpoint[];
  /** False: respond when the new voters are appended, for a controller that joins by itself. */
  readonly ackWhenCommitted: boolean;
}

export interface RemoveVoterRequest {
  readonly kind: 'remove-voter';
  readonly clusterId: string | null;
  readonly voter: ReplicaKey;
}

export interface UpdateVoterRequest {
  readonly kind: 'update-voter';
  readonly clusterId: string | null;
  readonly epoch: LeaderEpoch;
  readonly voter: ReplicaKey;
  readonly endpoints: readonly Endpoint[];
  readonly minKraftVersion: number;
  readonly maxKraftVersion: number;
}

/** The leader that the responding node knows. */
export interface CurrentLeader {
  readonly leaderId: NodeId | undefined;
  readonly epoch: LeaderEpoch;
  readonly endpoints: readonly Endpoint[];
}

/**
 * A response of this node. `failed` is an error of the whole request, without the current leader: a
 * wrong cluster id, an unsupported version, or a lost connection (BROKER_NOT_AVAILABLE).
 */
export type QuorumResponse =
  | {
      readonly kind: 'failed';
      readonly error: ErrorName;
      readonly message?: string;
      /** The node refused the connection, so its process has probably exited. */
      readonly isGone?: boolean;
    }
  | {
      readonly kind: 'vote';
      readonly error: ErrorName;
      readonly leader: CurrentLeader;
      readonly isGranted: boolean;
    }
  | {
      readonly kind: 'begin-quorum-epoch';
      readonly error: ErrorName;
      readonly leader: CurrentLeader;
    }
  | {
      readonly kind: 'end-quorum-epoch';
      readonly error: ErrorName;
      readonly leader: CurrentLeader;
    }
  | FetchResponse
  | FetchSnapshotResponse
  | { readonly kind: 'add-voter'; readonly error: ErrorName; readonly message?: string }
  | { readonly kind: 'remove-voter'; readonly error: ErrorName; readonly message?: string }
  | { readonly kind: 'update-voter'; readonly error: ErrorName; readonly leader: CurrentLeader };

export interface FetchResponse {
  readonly kind: 'fetch';
  readonly error: ErrorName;
  readonly leader: CurrentLeader;
  /** -1: unknown. */
  readonly highWatermark: Offset;
  readonly startOffset: Offset;
  readonly outcome:
    | { readonly kind: 'nothing' }
    /** The client adds the bytes of the log from this offset on. */
    | { readonly kind: 'read'; readonly from: Offset; readonly maxBytes: number }
    | { readonly kind: 'diverging'; readonly at: OffsetAndEpoch }
    | { readonly kind: 'snapshot'; readonly id: OffsetAndEpoch };
}

export interface FetchSnapshotResponse {
  readonly kind: 'fetch-snapshot';
  readonly error: ErrorName;
  readonly leader: CurrentLeader;
  readonly snapshot: OffsetAndEpoch;
  readonly position: number;
  /** The client adds size and bytes, or changes the error to POSITION_OUT_OF_RANGE. */
  readonly maxBytes: number;
}

/** A batch from the leader, with its size and CRC checked. */
export interface FetchedBatch {
  readonly baseOffset: Offset;
  /** Inclusive. */
  readonly lastOffset: Offset;
  readonly epoch: LeaderEpoch;
  /** The whole batch as it is appended to the log. */
  readonly bytes: Uint8Array;
  readonly records: QuorumRecords;
}

/** The response of another node to our request. */
export type InboundResponse =
  | Exclude<QuorumResponse, FetchResponse | FetchSnapshotResponse>
  | {
      readonly kind: 'fetch';
      readonly error: ErrorName;
      readonly leader: CurrentLeader;
      readonly highWatermark: Offset;
      readonly outcome:
        | { readonly kind: 'batches'; readonly batches: readonly FetchedBatch[] }
        | { readonly kind: 'diverging'; readonly at: OffsetAndEpoch }
        | { readonly kind: 'snapshot'; readonly id: OffsetAndEpoch };
    }
  | {
      readonly kind: 'fetch-snapshot';
      readonly error: ErrorName;
      readonly leader: CurrentLeader;
      readonly snapshot: OffsetAndEpoch;
      readonly position: number;
      readonly size: number;
      readonly bytes: Uint8Array;
    }
  | {
      readonly kind: 'api-versions';
      readonly error: ErrorName;
      /** The supported levels of kraft.version; undefined if the node does not know the feature. */
      readonly kraftVersions: { readonly min: number; readonly max: number } | undefined;
    };

/** The control records that a leader appends. */
export type ControlRecord =
  | {
      readonly kind: 'leader-change';
      readonly leaderId: NodeId;
      readonly voters: readonly NodeId[];
      readonly grantingVoters: readonly NodeId[];
    }
  | { readonly kind: 'kraft-version'; readonly level: number }
  | { readonly kind: 'voters'; readonly voters: VoterSet };
