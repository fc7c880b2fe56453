/** Resets the offsets of a group, with a preview, and deletes a group. */
import { chunksOf } from '../../../base/chunks-of';
import { MAX_TOPIC_LENGTH, type TopicPartition } from '../../../base/ids';
import { nextTurn } from '../../../base/next-turn';
import { eachInTurns, sortInTurns } from '../../../base/steps';
import { Errors } from '../../../protocol/errors';
import { NotFoundError, partitionName, ResponseError } from '../../admin/cluster-client';
import { offsetsOfGroup, setOffsets, topicsToReset } from '../../admin/group-offsets';
import { deleteGroup } from '../../admin/groups';
import { planMoves } from '../../admin/offsets';
import { type Position, partitionsOf, partitionsOfAll } from '../../admin/partitions';
import { HttpError } from '../../http/types';
import { integer, list, object, oneOf, optional, type Source, string } from '../arguments';
import { action, read } from '../endpoint';
import { existingGroup } from './detail';

const MAX_MOVES = 10_000;
const PARTITIONS_PER_TURN = 200;
const { MAX_SAFE_INTEGER } = Number;

export type ResetPreview = Awaited<ReturnType<typeof resetPreview.handle>>;

/**
 * The `moves` that would bring `group` to the position `to`, with its `value`. They are for
 * `topic`, or only for its `partitions` (`0,2`), or else for all partitions of the group's topics.
 * A shift then leaves out those without an offset.
 */
export const resetPreview = read('/groups/reset-preview', async ({ client }, { query }) => {
  const position = positionOf(query);
  const topic = optional(query, 'topic', string, MAX_TOPIC_LENGTH);
  const numbers = optional(query, 'partitions', string)?.split(',') ?? [];
  const only = new Set(numbers.map((partitions) => integer({ partitions }, 'partitions')));
  const description = await existingGroup(client, string(query, 'group'));
  const all = topic === undefined ? undefined : await partitionsOf(client, topic);
  if (all !== undefined && [...only].some((partition) => partition >= all.length)) {
    throw new NotFoundError(`the topic ${topic} has the partitions 0 to ${all.length - 1}`);
  }
  const chosen = all?.filter(({ partition }) => only.size === 0 || only.has(partition));
  const offsets = await offsetsOfGroup(client, description);
  checkMoveCount(chosen?.length ?? offsets.size);
  const uncommitted = chosen?.find((one) => !offsets.has(partitionName(one)));
  if (position.kind === 'relative' && uncommitted !== undefined) {
    const name = partitionName(uncommitted);
    throw new HttpError(409, `A shift needs a committed offset, but ${name} has none.`);
  }
  const committedIn = (one: TopicPartition) => offsets.get(partitionName(one))?.committed ?? null;
  const topics = chosen ? [] : await topicsToReset(client, description, offsets.values());
  const partitions = chosen ?? [];
  // A few topics at a time, in the order of their names.
  const names = await sortInTurns(client.platform.clock, topics, (one, other) =>
    one.localeCompare(other, 'en'),
  );
  for (const some of chunksOf(names, PARTITIONS_PER_TURN)) {
    await eachInTurns(client.platform.clock, await partitionsOfAll(client, some), (one) => {
      if (position.kind !== 'relative' || committedIn(one) !== null) partitions.push(one);
    });
    checkMoveCount(partitions.length);
  }
  const moves = [];
  for (const some of chunksOf(partitions, PARTITIONS_PER_TURN)) {
    await nextTurn(client.platform.clock);
    moves.push(...(await planMoves(client, some, position, committedIn)));
  }
  return { members: description.members.length, moves };
});

function checkMoveCount(count: number): void {
  if (count <= MAX_MOVES) return;
  throw new HttpError(409, `A reset can move at most ${MAX_MOVES} partitions. Choose fewer.`);
}

function positionOf(query: Source): Position {
  const kind = oneOf(query, 'to', ['earliest', 'latest', 'offset', 'relative', 'timestampMs']);
  if (kind === 'earliest' || kind === 'latest') return { kind };
  const min = kind === 'relative' ? -MAX_SAFE_INTEGER : 0;
  return { kind, value: integer(query, 'value', min, MAX_SAFE_INTEGER) };
}

/** Applies the `moves` of a preview. Changes nothing if the offsets have changed since. */
export const reset = action(
  '/groups/reset',
  async ({ client }, body) => {
    const moves = list(body, 'moves', object, MAX_MOVES).map((move) => ({
      topic: string(move, 'topic', MAX_TOPIC_LENGTH),
      partition: integer(move, 'partition'),
      committed: optional(move, 'committed', string, 20),
      newOffset: integer(move, 'newOffset', 0, MAX_SAFE_INTEGER),
    }));
    const description = await existingGroup(client, string(body, 'group'));
    if (description.members.length > 0) throw hasMembers(description.group);
    const offsets = await offsetsOfGroup(client, description);
    const topics = moves.map(({ topic }) => topic);
    const existing = new Set((await partitionsOfAll(client, topics)).map(partitionName));
    for (const move of moves) {
      const name = partitionName(move);
      if (!existing.has(name)) throw new NotFoundError(`the partition ${name} does not exist`);
      if (offsets.get(name)?.committed.toString() === move.committed) continue;
      const remedy = 'Nothing was reset. Check the new preview, and try again.';
      throw new HttpError(409, `The offset of ${name} has changed since the preview. ${remedy}`);
    }
    // A commit of the same offset would still erase its metadata.
    const changed = moves.filter(({ committed, newOffset }) => committed !== String(newOffset));
    if (changed.length > 0) await setOffsets(client, description, changed);
    return { moved: changed.length };
  },
  { maxBodyBytes: 4 * 1024 * 1024 },
);

export const remove = action('/groups/delete', async ({ client, lagHistory }, body) => {
  const { group } = await existingGroup(client, string(body, 'group'));
  if (!(await deleteGroup(client, group))) throw hasMembers(group);
  lagHistory.forget(group);
  return {};
});

const hasMembers = (group: string) =>
  new ResponseError(Errors.NON_EMPTY_GROUP, `group ${group}`, 'it has members');
