/** Types that all group types share. */
import type { WallMs } from '../base/times';
import type { MetadataImage } from '../metadata/image/image';
import type { Decision, Now } from '../state-machine/machine';
import type { EpochSoftState } from './epochs/soft-state';
import type { RebalanceProgress } from './rebalance-history';
import type { GroupRecord } from './records';

/** The part of a group that offsets, ListGroups and DeleteGroups need, whatever its type. */
export interface Group {
  readonly groupId: string;
  readonly type: GroupType;
  /** `Empty` if the group has no members. */
  readonly state: string;
  readonly members: { readonly size: number; has(memberId: string): boolean };
  /** When the group entered this state; -1 if unknown, as in records of old releases. */
  readonly stateSinceMs: WallMs | -1;
  /** `consumer`, `connect`, …; null for a group that only stores offsets. */
  readonly protocolType: string | null;
  /** Undefined if the members are not consumers, or if their metadata cannot be read. */
  readonly subscribedTopics: { has(topic: string): boolean; keys(): Iterable<string> } | undefined;
}

/** As ListGroups names it. */
export type GroupType = 'classic' | 'consumer' | 'share' | 'streams';

/** The time at which an input is handled, and what groups read from the rest of the node. */
export interface GroupEnv extends Now {
  /** The newest metadata image, for group types whose assignor runs on the broker. */
  readonly image: MetadataImage;
  /** Makes the ids of new members unique. */
  newUuid(): string;
}

/** The client that sent a request. */
export interface Caller {
  readonly apiVersion: number;
  /** Empty if the client sent none. */
  readonly clientId: string;
  /** A slash and the address, as Kafka shows it. */
  readonly clientHost: string;
  /** Unique while the node runs. */
  readonly connectionId: number;
  /** Whether ACLs let the client see the topic. */
  readonly mayDescribeTopic: (name: string) => boolean;
}

/** A change to the soft state. */
export type GroupChange =
  /** A classic group has changed. Without `group`, a group of any type was removed. */
  | { readonly kind: 'group'; readonly groupId: string; readonly group: Group | undefined }
  | { readonly kind: 'epochs'; readonly groupId: string; readonly soft: EpochSoftState }
  | {
      readonly kind: 'rebalance';
      readonly groupId: string;
      readonly atMs: WallMs;
      readonly progress: RebalanceProgress;
    }
  /** The progress of the search for expired offsets; undefined when it is complete. */
  | { readonly kind: 'expiration'; readonly progress: ExpirationProgress | undefined };

export interface ExpirationProgress {
  readonly groupIds: readonly string[];
  /** The index of the first group that has not been checked. */
  readonly next: number;
}

export type GroupDecision = Decision<GroupRecord, GroupChange>;
