/**
 * The group's record of the state that the share coordinator stores for it. A change has three
 * steps: the group records that it begins, the caller calls the share coordinator, and the group
 * records what succeeded. So whichever step fails, the group knows of all state that may exist.
 */
import type { Uuid } from '../../base/ids';
import { ApiError, Errors } from '../../protocol/errors';
import { type KnownTopic, newTopic, topicsRecord } from './record';
import type { ShareGroupUpdate } from './update';

export interface ChangedTopic {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly partitions: readonly number[];
}

/** What the caller must initialize or delete. A group can have one such change at a time. */
export interface StateChange {
  readonly id: string;
  readonly kind: 'initialize' | 'delete';
  /** Higher than the epoch of all earlier initializations, so that their late requests fail. */
  readonly stateEpoch: number;
  /** `isNew`: the group has no state for any partition of the topic. */
  readonly topics: readonly (ChangedTopic & { readonly isNew: boolean })[];
}

/** The subscribed partitions that are not initialized. */
export function topicsWithoutState(update: ShareGroupUpdate): ChangedTopic[] {
  return update.subscribedTopics().flatMap(({ id, name, partitions: { length } }) => {
    const initialized = update.group.topics.get(id)?.initialized ?? [];
    if (initialized.length >= length) return [];
    return { topicId: id, topicName: name, partitions: without(range(length), initialized) };
  });
}

/** Begins to initialize the subscribed partitions that have no state. */
export function beginInitialization(update: ShareGroupUpdate): StateChange {
  const topics = topicsWithoutState(update);
  const isRetry = topics.some(
    ({ topicId }) => update.group.topics.get(topicId)?.initializing.length,
  );
  if (isRetry) raiseEpoch(update);
  return initialize(update, topics);
}

/** Begins to replace the state of partitions. Creates the group. Throws NON_EMPTY_GROUP. */
export function beginReset(update: ShareGroupUpdate, topics: readonly ChangedTopic[]): StateChange {
  checkEmpty(update);
  if (topics.length > 0) raiseEpoch(update);
  return initialize(update, topics);
}

/**
 * Begins to delete the state of those of the topics that have any; undefined means all topics.
 * Throws NON_EMPTY_GROUP.
 */
export function beginDeletion(
  update: ShareGroupUpdate,
  topicIds: readonly Uuid[] | undefined,
): StateChange {
  checkEmpty(update);
  const known = update.group.topics;
  const topics = (topicIds ?? [...known.keys()]).flatMap((topicId) => {
    const topic = known.get(topicId);
    if (topic === undefined) return [];
    // An earlier deletion has dropped the lists, and the image may not have all partitions yet.
    const existing = range(update.env.image.topicById(topicId)?.partitions.length ?? 0);
    const partitions = union(existing, [...topic.initialized, ...topic.initializing]);
    return { topicId, topicName: topic.topicName, partitions };
  });
  const change = begin(update, 'delete', topics);
  changeTopics(update, topics, ({ topicName }) => ({ ...newTopic(topicName), isDeleting: true }));
  return change;
}

/** Another coordinator of the group may have made a newer change since this one began. */
function checkIsNewest(update: ShareGroupUpdate, id: string): void {
  if (update.soft.changeId !== id) throw new ApiError(Errors.NOT_COORDINATOR);
}

/**
 * Succeeds if the change may continue. A partitioned coordinator does not know about its successor,
 * but cannot commit a record either. So this writes a no-op record.
 */
export function continueChange(update: ShareGroupUpdate, { id }: StateChange): void {
  checkIsNewest(update, id);
  update.writeEpoch(update.group.epoch, update.group.metadataHash);
}

/** Records the part of a change that has succeeded. Throws NOT_COORDINATOR if it is outdated. */
export function finishChange(
  update: ShareGroupUpdate,
  { id, kind }: StateChange,
  succeeded: readonly ChangedTopic[],
): void {
  checkIsNewest(update, id);
  // Meanwhile, a topic may have been deleted.
  const topics = succeeded.filter(({ topicId }) => update.group.topics.has(topicId));
  changeTopics(update, topics, (known, partitions) =>
    kind === 'delete'
      ? undefined
      : {
          ...known,
          initialized: union(known.initialized, partitions),
          initializing: without(known.initializing, partitions),
        },
  );
}

function initialize(update: ShareGroupUpdate, topics: readonly ChangedTopic[]): StateChange {
  const change = begin(update, 'initialize', topics);
  changeTopics(update, topics, (known, partitions) => ({
    ...known,
    initializing: union(known.initializing, without(partitions, known.initialized)),
    isDeleting: false,
  }));
  return change;
}

function begin(
  update: ShareGroupUpdate,
  kind: StateChange['kind'],
  topics: readonly ChangedTopic[],
): StateChange {
  const { group, env } = update;
  const id = env.newUuid();
  // Without topics there may be no group, and nothing would ever remove its soft state.
  if (topics.length > 0) update.changeSoft({ changeId: id });
  const isNew = ({ topicId }: ChangedTopic) => !group.topics.get(topicId)?.initialized.length;
  const all = topics.map((topic) => ({ ...topic, isNew: isNew(topic) }));
  return { id, kind, stateEpoch: group.epoch, topics: all };
}

/** If `change` returns undefined, the topic is removed from the group. */
function changeTopics(
  update: ShareGroupUpdate,
  topics: readonly ChangedTopic[],
  change: (known: KnownTopic, partitions: readonly number[]) => KnownTopic | undefined,
): void {
  if (topics.length === 0) return;
  const all = new Map(update.group.topics);
  for (const { topicId, topicName, partitions } of topics) {
    const next = change(all.get(topicId) ?? newTopic(topicName), partitions);
    if (next === undefined) all.delete(topicId);
    else all.set(topicId, next);
  }
  update.write(topicsRecord(update.groupId, all));
}

/** The group epoch serves as the state epoch. The targets stay valid, so nothing rebalances. */
function raiseEpoch(update: ShareGroupUpdate): void {
  const { epoch, metadataHash, assignmentEpoch, assignmentTimestampMs } = update.group;
  update.writeEpoch(epoch + 1, metadataHash);
  if (assignmentEpoch === epoch) update.writeAssignmentEpoch(epoch + 1, assignmentTimestampMs);
}

function checkEmpty({ group }: ShareGroupUpdate): void {
  if (group.members.size > 0) throw new ApiError(Errors.NON_EMPTY_GROUP, 'The group is not empty.');
}

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

const union = (some: readonly number[], others: readonly number[]): number[] =>
  [...new Set([...some, ...others])].sort((a, b) => a - b);

function without(all: readonly number[], some: readonly number[]): number[] {
  const excluded = new Set(some);
  return all.filter((one) => !excluded.has(one));
}
