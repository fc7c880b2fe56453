/**
 * Validates a StreamsGroupHeartbeat, regardless of the state of the group. Where Kafka has the
 * same check, the message is Kafka's.
 */
import type { RequestOf } from '../../protocol/api';
import type { StreamsGroupHeartbeat } from '../../protocol/apis/streams-group-heartbeat';
import { ApiError, Errors } from '../../protocol/errors';
import { JOIN_EPOCH, LEAVE_STATIC_MEMBER_EPOCH } from '../epochs/sessions';
import { MAX_INPUT_PARTITIONS } from './layout';
import type { TopologyValue } from './record';
import { internalTopicsOf, type Subtopology } from './topology';

export type StreamsHeartbeatRequest = RequestOf<typeof StreamsGroupHeartbeat>;

export const UNCHANGED_TIMEOUT = -1;

/** Kafka has none of these limits. The id of a subtopology is part of the key of each task. */
const MAX_ID_LENGTH = 255;
const MAX_SUBTOPOLOGIES = 2_000;
const MAX_TOPOLOGY_ITEMS = 10_000;
const MAX_TOPOLOGY_CHARACTERS = 1_000_000;
const MAX_CLIENT_TAGS = 100;

/** Throws if the request is so large that the other checks would take long. */
export function checkSize(request: StreamsHeartbeatRequest): void {
  const subtopologies = request.topology?.subtopologies ?? [];
  const limit = (what: string, count: number, max: number, code: ApiError['code']): void => {
    if (count > max) throw new ApiError(code, `There are ${count} ${what}; the limit is ${max}.`);
  };
  const { STREAMS_INVALID_TOPOLOGY, INVALID_REQUEST } = Errors;
  limit('subtopologies', subtopologies.length, MAX_SUBTOPOLOGIES, STREAMS_INVALID_TOPOLOGY);
  const items = sum(subtopologies, itemsOf);
  limit('topics and topic settings', items, MAX_TOPOLOGY_ITEMS, STREAMS_INVALID_TOPOLOGY);
  const characters = sum(subtopologies, charactersOf);
  limit(
    'characters in the topology',
    characters,
    MAX_TOPOLOGY_CHARACTERS,
    STREAMS_INVALID_TOPOLOGY,
  );
  limit('client tags', request.clientTags?.length ?? 0, MAX_CLIENT_TAGS, INVALID_REQUEST);
  const lists = [request.activeTasks, request.standbyTasks, request.warmupTasks];
  const tasks = sum(lists, (list) => sum(list ?? [], (one) => one.partitions.length || 1));
  limit('tasks', tasks, MAX_INPUT_PARTITIONS, INVALID_REQUEST);
  for (const offsets of [request.taskOffsets, request.taskEndOffsets]) {
    limit('task offsets', offsets?.length ?? 0, MAX_INPUT_PARTITIONS, INVALID_REQUEST);
  }
  for (const list of [subtopologies, ...lists]) {
    for (const { subtopologyId: id } of list ?? []) {
      limit('characters in the id of a subtopology', id.length, MAX_ID_LENGTH, INVALID_REQUEST);
    }
  }
}

const sum = <T>(items: readonly T[], sizeOf: (item: T) => number): number =>
  items.reduce((total, item) => total + sizeOf(item), 0);

const itemsOf = (one: Subtopology): number =>
  one.sourceTopics.length +
  one.repartitionSinkTopics.length +
  sum(internalTopicsOf(one), ({ topicConfigs }) => 1 + topicConfigs.length) +
  sum(one.copartitionGroups, (group) => 1 + sum(Object.values(group), ({ length }) => length));

const charactersOf = (one: Subtopology): number =>
  sum([...one.sourceTopics, ...one.repartitionSinkTopics], ({ length }) => length) +
  sum(
    internalTopicsOf(one),
    ({ name, topicConfigs }) =>
      name.length + sum(topicConfigs, ({ key, value }) => key.length + value.length),
  );

/** Throws INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY. */
export function checkHeartbeat(request: StreamsHeartbeatRequest): void {
  const problem = problemOf(request);
  if (problem !== undefined) throw new ApiError(Errors.INVALID_REQUEST, problem);
  const error = request.topology === null ? undefined : topologyErrorOf(request.topology);
  if (error !== undefined) throw new ApiError(Errors.STREAMS_INVALID_TOPOLOGY, error);
}

function problemOf(request: StreamsHeartbeatRequest): string | undefined {
  const { memberEpoch, topology } = request;
  if (topology?.subtopologies.some(({ sourceTopicRegex }) => sourceTopicRegex.length > 0)) {
    return 'A streams group cannot read a pattern: list the topics, or use group.protocol=classic.';
  }
  for (const field of ['memberId', 'groupId', 'instanceId', 'rackId'] as const) {
    // Kafka's StreamsGroupHeartbeatRequestTest compares this text.
    if (request[field]?.trim() === '') return `${capitalized(field)} can't be empty.`;
  }
  if (memberEpoch < LEAVE_STATIC_MEMBER_EPOCH) return `${memberEpoch} is not a member epoch.`;
  if (memberEpoch === LEAVE_STATIC_MEMBER_EPOCH && request.instanceId === null)
    return 'Only a static member can leave temporarily.';
  const lists = ['activeTasks', 'standbyTasks', 'warmupTasks'] as const;
  if (memberEpoch !== JOIN_EPOCH) {
    if (new Set(lists.map((field) => request[field] === null)).size > 1) {
      return 'Send the active, standby and warm-up tasks together, or none of these lists.';
    }
    return topology === null
      ? undefined
      : `Send the topology with member epoch 0, not ${memberEpoch}.`;
  }
  if (request.rebalanceTimeoutMs === UNCHANGED_TIMEOUT) return 'To join, send a rebalance timeout.';
  const filled = lists.find((field) => request[field]?.length !== 0);
  if (filled !== undefined) return `To join, send an empty list of ${capitalized(filled)}.`;
  return topology === null ? 'To join, send the topology.' : undefined;
}

const capitalized = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** Kafka validates only the changelogs, and returns UNKNOWN_SERVER_ERROR for the other errors. */
function topologyErrorOf({ epoch, subtopologies }: TopologyValue): string | undefined {
  if (epoch < 0) return 'The epoch of the topology is negative.';
  const ids = new Set<string>();
  for (const one of subtopologies) {
    const id = one.subtopologyId;
    if (ids.has(id)) return `Two subtopologies have the id ${id}.`;
    ids.add(id);
    const changelog = one.stateChangelogTopics.find(({ partitions }) => partitions !== 0);
    if (changelog !== undefined) {
      const { name, partitions } = changelog;
      return `The changelog ${name} gets a partition per task: ask for 0, not ${partitions}.`;
    }
    const negative = one.repartitionSourceTopics.find(({ partitions }) => partitions < 0);
    if (negative !== undefined) return `Topic ${negative.name} has a negative partition count.`;
    for (const list of ['sourceTopics', 'repartitionSourceTopics'] as const) {
      const isKnown = (index: number): boolean => index in one[list];
      if (one.copartitionGroups.every((group) => group[list].every(isKnown))) continue;
      return `A copartition group of subtopology ${id} refers to a topic that it does not have.`;
    }
  }
  return undefined;
}
