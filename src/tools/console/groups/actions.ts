/**
 * The actions of the Groups view: resetting offsets and deleting a group. A reset has two steps, so
 * that the user confirms exactly the moves that are then applied.
 */
import { chunksOf } from '../../../base/chunks-of';
import { MAX_TOPIC_LENGTH, type TopicPartition } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns, sortInTurns } from '../../../base/steps';
import { Errors } from '../../../protocol/errors';
import {
  type ClusterClient,
  NotFoundError,
  ResponseError,
  toPartitionName,
} from '../../admin/cluster-client';
import {
  fetchGroupOffsets,
  type GroupOffset,
  listTopicsToReset,
  setOffsets,
} from '../../admin/group-offsets';
import { deleteGroup, findGroup, type GroupDescription } from '../../admin/groups';
import { type NewOffset, type OffsetMove, planMoves } from '../../admin/offsets';
import { PARTITIONS_PER_TURN } from '../../admin/partition-contents';
import {
  fetchPartitionStates,
  fetchPartitionsOfTopics,
  type PartitionState,
  type Position,
} from '../../admin/partitions';
import { HttpError } from '../../http/types';
import {
  readEnum,
  readInteger,
  readList,
  readObject,
  readOptional,
  readString,
  type Source,
} from '../arguments';
import { defineAction, defineRead } from '../endpoint';

const MAX_MOVES = 10_000;
const MAX_RESET_BODY_BYTES = 4 * 1024 * 1024;
const TOPICS_PER_REQUEST = 200;
/** The length of the longest int64 in decimal, with its sign. */
const MAX_OFFSET_TEXT_LENGTH = 20;

export interface ResetPreview {
  /** The number of members. A reset fails unless it is 0. */
  readonly members: number;
  readonly moves: readonly OffsetMove<bigint>[];
}

/** A change of one partition's offset that the user has seen in the preview. */
interface ConfirmedMove extends NewOffset {
  /** The committed offset that the preview showed, in decimal. Undefined if there was none. */
  readonly committed: string | undefined;
}

/** The committed offsets of a group, by the name of the partition. */
type OffsetsByPartition = ReadonlyMap<string, GroupOffset>;

/**
 * Plans the moves that would bring `group` to the position that `to` and `value` describe. They
 * cover `topic`, or only its `partitions` (such as `0,2`). Without `topic`, they cover all topics
 * of the group, and `partitions` has no effect.
 */
export const resetPreview = defineRead(
  '/groups/reset-preview',
  async ({ client }, { query }): Promise<ResetPreview> => {
    const position = readPosition(query);
    const topic = readOptional(query, 'topic', readString, MAX_TOPIC_LENGTH);
    const partitionNumbers = readPartitionNumbers(query);
    const description = await requireGroup(client, readString(query, 'group'));
    const offsets = await fetchGroupOffsets(client, description);

    let partitions: PartitionState[];
    if (topic === undefined) {
      checkMoveCount(offsets.size);
      partitions = await listMovablePartitions(client, description, position, offsets);
    } else {
      partitions = await selectPartitions(client, topic, partitionNumbers);
      checkMoveCount(partitions.length);
      checkAllCanMove(partitions, position, offsets);
    }
    const moves = await planMovesInTurns(client, partitions, position, offsets);
    return { members: description.members.length, moves };
  },
);

function readPosition(query: Source): Position {
  const kind = readEnum(query, 'to', ['earliest', 'latest', 'offset', 'relative', 'timestampMs']);
  if (kind === 'earliest' || kind === 'latest') return { kind };
  const min = kind === 'relative' ? Number.MIN_SAFE_INTEGER : 0;
  return { kind, value: readInteger(query, 'value', min, Number.MAX_SAFE_INTEGER) };
}

function readPartitionNumbers(query: Source): Set<number> | undefined {
  const texts = readOptional(query, 'partitions', readString)?.split(',');
  if (texts === undefined) return undefined;
  // Wrapping each number makes an error name the argument `partitions`.
  return new Set(texts.map((text) => readInteger({ partitions: text }, 'partitions')));
}

/** Fetches the partitions of a topic that have these numbers, or all if there is no selection. */
async function selectPartitions(
  client: ClusterClient,
  topic: string,
  partitionNumbers: ReadonlySet<number> | undefined,
): Promise<PartitionState[]> {
  const partitions = await fetchPartitionStates(client, topic);
  if (partitionNumbers === undefined) return partitions;
  if ([...partitionNumbers].some((partition) => partition >= partitions.length)) {
    throw new NotFoundError(`the topic ${topic} has the partitions 0 to ${partitions.length - 1}`);
  }
  return partitions.filter(({ partition }) => partitionNumbers.has(partition));
}

function checkAllCanMove(
  partitions: readonly TopicPartition[],
  position: Position,
  offsets: OffsetsByPartition,
): void {
  for (const partition of partitions) {
    if (canMove(partition, position, offsets)) continue;
    const name = toPartitionName(partition);
    throw new HttpError(409, `A shift needs a committed offset, but ${name} has none.`);
  }
}

/** A relative position shifts the committed offset, so it cannot move a partition without one. */
function canMove(
  partition: TopicPartition,
  position: Position,
  offsets: OffsetsByPartition,
): boolean {
  return position.kind !== 'relative' || offsets.has(toPartitionName(partition));
}

/** Lists the movable partitions of all the group's topics, sorted by topic. */
async function listMovablePartitions(
  client: ClusterClient,
  description: GroupDescription,
  position: Position,
  offsets: OffsetsByPartition,
): Promise<PartitionState[]> {
  const { clock } = client.platform;
  const topics = await listTopicsToReset(client, description, offsets.values());
  const sortedTopics = await sortInTurns(clock, topics, (a, b) => a.localeCompare(b, 'en'));

  const partitions: PartitionState[] = [];
  for (const chunk of chunksOf(sortedTopics, TOPICS_PER_REQUEST)) {
    const candidates = await fetchPartitionsOfTopics(client, chunk);
    await eachInTurns(clock, candidates, (partition) => {
      if (canMove(partition, position, offsets)) partitions.push(partition);
    });
    checkMoveCount(partitions.length);
  }
  return partitions;
}

/** Yields to the event loop between chunks, because a broker can share it with the console. */
async function planMovesInTurns(
  client: ClusterClient,
  partitions: readonly PartitionState[],
  position: Position,
  offsets: OffsetsByPartition,
): Promise<OffsetMove<bigint>[]> {
  const getCommitted = (partition: TopicPartition) =>
    offsets.get(toPartitionName(partition))?.committed ?? null;
  const moves: OffsetMove<bigint>[] = [];
  for (const chunk of chunksOf(partitions, PARTITIONS_PER_TURN)) {
    await nextTurn(client.platform.clock);
    moves.push(...(await planMoves(client, chunk, position, getCommitted)));
  }
  return moves;
}

function checkMoveCount(count: number): void {
  if (count <= MAX_MOVES) return;
  throw new HttpError(409, `A reset can move at most ${MAX_MOVES} partitions. Choose fewer.`);
}

/**
 * Applies the `moves` of a preview, unless the offsets have changed since. Kafka has no conditional
 * commit, so a commit that arrives right after that check is overwritten.
 */
export const offsetReset = defineAction(
  '/groups/reset',
  async ({ client }, body) => {
    const moves = readList(body, 'moves', readObject, MAX_MOVES).map(readMove);
    const description = await requireGroup(client, readString(body, 'group'));
    if (description.members.length > 0) throw createNonEmptyError(description.group);
    await checkPreviewIsCurrent(client, description, moves);

    // A commit of the same offset would still erase its metadata.
    const changes = moves.filter(({ committed, newOffset }) => committed !== String(newOffset));
    if (changes.length > 0) await setOffsets(client, description, changes);
    return { moved: changes.length };
  },
  { maxBodyBytes: MAX_RESET_BODY_BYTES },
);

function readMove(move: Source): ConfirmedMove {
  return {
    topic: readString(move, 'topic', MAX_TOPIC_LENGTH),
    partition: readInteger(move, 'partition'),
    committed: readOptional(move, 'committed', readString, MAX_OFFSET_TEXT_LENGTH),
    newOffset: readInteger(move, 'newOffset', 0, Number.MAX_SAFE_INTEGER),
  };
}

async function checkPreviewIsCurrent(
  client: ClusterClient,
  description: GroupDescription,
  moves: readonly ConfirmedMove[],
): Promise<void> {
  const offsets = await fetchGroupOffsets(client, description);
  const topics = moves.map(({ topic }) => topic);
  const partitions = await fetchPartitionsOfTopics(client, topics);
  const existingNames = new Set(partitions.map(toPartitionName));

  for (const move of moves) {
    const name = toPartitionName(move);
    if (!existingNames.has(name)) throw new NotFoundError(`the partition ${name} does not exist`);
    const currentOffset = offsets.get(name)?.committed.toString();
    if (currentOffset === move.committed) continue;
    throw new HttpError(
      409,
      `The offset of ${name} has changed since the preview. ` +
        'Nothing was reset. Check the new preview, and try again.',
    );
  }
}

/** Deletes `group` and the history of its lag. Fails if the group has members. */
export const groupDeletion = defineAction(
  '/groups/delete',
  async ({ client, lagHistory }, body) => {
    const { group } = await requireGroup(client, readString(body, 'group'));
    const wasDeleted = await deleteGroup(client, group);
    if (!wasDeleted) throw createNonEmptyError(group);
    lagHistory.forget(group);
    return {};
  },
);

async function requireGroup(client: ClusterClient, group: string): Promise<GroupDescription> {
  const description = await findGroup(client, group);
  if (description === undefined) throw new NotFoundError(`there is no group ${group}`);
  return description;
}

function createNonEmptyError(group: string): ResponseError {
  return new ResponseError(Errors.NON_EMPTY_GROUP, `group ${group}`, 'it has members');
}
