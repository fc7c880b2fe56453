/**
 * Removes offsets that have expired, offsets of deleted topics, and groups that have nothing left.
 * Works incrementally, to limit both the size of a batch and the time spent in one turn.
 */
import type { Uuid } from '../base/ids';
import { after } from '../base/times';
import type { Settings } from '../settings/settings';
import {
  type Decision,
  type Effect,
  emptyDecision,
  type Now,
  PART_BYTES,
  type Ticket,
} from '../state-machine/machine';
import type { CommittedOffset, CommittedOffsets } from './committed-offsets';
import type { Group, GroupChange, GroupDecision } from './group';
import type { GroupTypeHandler } from './group-type-handler';
import { offsetTombstone } from './offset-record';
import { isForOtherTopic, isSubscribedTo } from './offsets';
import type { GroupRecord } from './records';
import type { GroupState, LiveGroups } from './state';
import { EXPIRATION_TIMER } from './timers';
import { combine } from './update';

/** The most offsets that one part checks. Each group counts as `OFFSETS_PER_GROUP` more. */
const PART_OFFSETS = 2_000;
const OFFSETS_PER_GROUP = 10;
/** The pause before the next part. */
const PART_PAUSE_MS = 10;
/** Roughly the size of a tombstone without the names of the group and the topic. */
const TOMBSTONE_BYTES = 40;

const NO_EXPIRY = -1n;

export interface ExpirationContext {
  readonly state: GroupState;
  readonly live: LiveGroups;
  readonly settings: Settings;
  readonly handlerOf: (groupId: string) => GroupTypeHandler;
}

/** Checks some of the groups. Sets the timer for the next part, or for the next search. */
export function removeExpiredOffsets(
  { state, live, settings, handlerOf }: ExpirationContext,
  now: Now,
): GroupDecision {
  const { groupIds, next: first } = live.expiration ?? { groupIds: [...state.groupIds()], next: 0 };
  const { partBytes = PART_BYTES } = now;
  const decisions: GroupDecision[] = [];
  let next = first;
  let checked = 0;
  let bytes = 0;
  for (; next < groupIds.length && checked < PART_OFFSETS && bytes < partBytes; next++) {
    const group = live.find(groupIds[next] ?? '');
    if (group === undefined) continue;
    const { groupId } = group;
    const expired = expiredOffsets(state.offsets, group, settings, now, partBytes - bytes);
    checked += OFFSETS_PER_GROUP + state.offsets.countOf(groupId);
    bytes += expired.bytes;
    decisions.push({ ...emptyDecision, records: expired.records });
    if (expired.isPartial) break;
    if (!expired.areAll || !handlerOf(groupId).isUnused(groupId)) continue;
    decisions.push(handlerOf(groupId).remove(groupId, 'unused group removed', {}));
    bytes += groupId.length + TOMBSTONE_BYTES;
  }
  const isComplete = next >= groupIds.length;
  const change: GroupChange = {
    kind: 'expiration',
    progress: isComplete ? undefined : { groupIds, next },
  };
  decisions.push({ ...emptyDecision, soft: [change] });
  const delayMs = isComplete ? settings.get('offsets.retention.check.interval.ms') : PART_PAUSE_MS;
  decisions.push(setExpirationTimer(now, delayMs));
  return { ...combine(decisions), isPart: true };
}

/** About 24 days, the longest that a timer can run. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export const setExpirationTimer = (now: Now, delayMs: number): Decision<never> => ({
  ...emptyDecision,
  effects: [
    {
      kind: 'set-timer',
      name: EXPIRATION_TIMER,
      atMs: after(now.nowMs, Math.min(delayMs, MAX_TIMER_MS)),
    },
  ],
});

/** Removes some of the offsets of deleted topics. Responds whether there are more of them. */
export function removeOffsetsOfTopics(
  { offsets }: GroupState,
  topics: readonly { readonly name: string; readonly id: Uuid }[],
  ticket: Ticket,
  now: Now,
): GroupDecision {
  const { partBytes = PART_BYTES } = now;
  const idsByName = new Map(topics.map(({ name, id }) => [name, id]));
  const isOfTopics = (topic: string, _partition: number, offset: CommittedOffset): boolean => {
    const id = idsByName.get(topic);
    return id !== undefined && !isForOtherTopic(offset, id);
  };
  const records: GroupRecord[] = [];
  let hasMore = false;
  let bytes = 0;
  for (const groupId of offsets.groupsWithOffsetsOf((topic) => idsByName.has(topic))) {
    hasMore ||= bytes >= partBytes;
    if (hasMore) break;
    const removed = tombstones(offsets, groupId, isOfTopics, partBytes - bytes);
    records.push(...removed.records);
    bytes += removed.bytes;
    hasMore = removed.isPartial;
  }
  const effects: readonly Effect[] = [{ kind: 'respond', ticket, response: hasMore }];
  return { records, soft: [], effects, isPart: true };
}

/** Tombstones for all offsets of a group, including those of open transactions. */
export const removeAllOffsets = (
  offsets: CommittedOffsets,
  groupId: string,
): readonly GroupRecord[] =>
  tombstones(offsets, groupId, () => true, Number.POSITIVE_INFINITY).records;

interface Tombstones {
  readonly records: readonly GroupRecord[];
  /** Roughly their size in a batch. */
  readonly bytes: number;
  /** The limit was reached, and there may be more. */
  readonly isPartial: boolean;
}

/** `areAll`: the group has no offsets that have not expired. */
function expiredOffsets(
  offsets: CommittedOffsets,
  group: Group,
  settings: Settings,
  now: Now,
  limitBytes: number,
): Tombstones & { readonly areAll: boolean } {
  const { groupId } = group;
  const startOf = retentionStart(group);
  const retentionMs = settings.get('offsets.retention.minutes') * 60_000;
  let areAll = !offsets.hasPending(groupId);
  const isExpired = (topic: string, partition: number, offset: CommittedOffset): boolean => {
    const is =
      startOf !== undefined &&
      !isSubscribedTo(group, topic) &&
      !offsets.isPending(groupId, topic, partition) &&
      isRetentionOver(offset, startOf(offset), retentionMs, now);
    areAll &&= is;
    return is;
  };
  const expired = tombstones(offsets, groupId, isExpired, limitBytes);
  return { ...expired, areAll: areAll && !expired.isPartial };
}

/**
 * When the retention time of an offset starts: when the group became empty, or when the offset was
 * committed. Undefined while no offset of the group can expire.
 */
function retentionStart(group: Group): ((offset: CommittedOffset) => number) | undefined {
  const { protocolType, state, stateSinceMs, subscribedTopics } = group;
  const atCommit = (offset: CommittedOffset) => offset.commitTimestampMs;
  if (protocolType === null || group.type !== 'classic') return atCommit;
  if (state === 'Empty') return stateSinceMs === -1 ? atCommit : () => stateSinceMs;
  return state === 'Stable' && subscribedTopics !== undefined ? atCommit : undefined;
}

function isRetentionOver(
  { expireTimestampMs }: CommittedOffset,
  startMs: number,
  retentionMs: number,
  { wallMs }: Now,
): boolean {
  if (expireTimestampMs !== NO_EXPIRY) return BigInt(wallMs) >= expireTimestampMs;
  return wallMs - startMs >= retentionMs;
}

/** One tombstone per partition, even if several open transactions have offsets for it. */
function tombstones(
  offsets: CommittedOffsets,
  groupId: string,
  isIncluded: (topic: string, partition: number, offset: CommittedOffset) => boolean,
  limitBytes: number,
): Tombstones {
  const records = new Map<string, GroupRecord>();
  let bytes = 0;
  for (const [topic, partition, offset] of offsets.committedAndPendingOf(groupId)) {
    if (!isIncluded(topic, partition, offset)) continue;
    records.set(`${topic}-${partition}`, offsetTombstone(groupId, topic, partition));
    bytes += groupId.length + topic.length + TOMBSTONE_BYTES;
    if (bytes > limitBytes) return { records: [...records.values()], bytes, isPartial: true };
  }
  return { records: [...records.values()], bytes, isPartial: false };
}
