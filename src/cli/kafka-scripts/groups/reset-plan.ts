/**
 * Computes the new offsets for `--reset-offsets`, from a file or from an option such as
 * `--to-earliest`. Nothing here changes the group: `reset.ts` commits the plan. The offsets are
 * numbers, so they are exact only up to 2^53.
 */
import { groupBy } from '../../../base/group-by';
import { isoDurationMs } from '../../../base/iso-duration';
import { UNKNOWN_TOPIC_MESSAGE } from '../../../protocol/errors';
import {
  type ClusterClient,
  NotFoundError,
  toPartitionName,
} from '../../../tools/admin/cluster-client';
import { listSharePartitions } from '../../../tools/admin/group-offsets';
import {
  fetchCommittedOffsets,
  type OffsetMove,
  planGroupReset,
} from '../../../tools/admin/offsets';
import {
  fetchPartitionStates,
  type PartitionState,
  type Position,
} from '../../../tools/admin/partitions';
import { parseTopicSelections, type TopicSelection } from '../../shared/values';
import { type Arguments, UsageError } from '../arguments';
import { ToolError } from '../java-errors';
import { hashPartition, sortLikeHashMap } from '../java-order';
import type { Print } from '../tool';
import { formatError } from './format';
import { fetchInputOffsets, type GroupKind, type OffsetsByPartition } from './lookup';
import { type ResetRow, readResetCsv } from './reset-csv';

type Plan = readonly OffsetMove[];
type Planner = (client: ClusterClient, group: string) => Promise<Plan>;

/** Matches an ISO 8601 date and time, with an optional zone such as `Z`, `+01` or `+01:00`. */
const DATE_TIME = /^(?<localTime>[\d-]+T[\d:.]+)(?<zone>Z|[+-][\d:]+)?$/;

/**
 * Parses the options, and returns a function that plans the reset of one group and prints
 * warnings about it. Throws a UsageError if an option or the file is invalid.
 */
export function createPlanner(kind: GroupKind, args: Arguments, print: Print): Planner {
  if (args.has('from-file')) return createFilePlanner(readResetCsv(args), print);
  return createPositionPlanner(kind, args, print);
}

function createFilePlanner(rows: readonly ResetRow[], print: Print): Planner {
  return async (client, group) => {
    const groupRows = rows.filter((row) => row.group === group);
    if (groupRows.length === 0)
      await print(formatError(`The file has no line for group ${group}.`));

    const topicPlans: Plan[] = [];
    for (const topicRows of groupBy(groupRows, ({ topic }) => topic).values()) {
      topicPlans.push(await client.retry(() => planTopicFromFile(client, topicRows)));
    }
    return topicPlans.flat();
  };
}

async function planTopicFromFile(client: ClusterClient, rows: readonly ResetRow[]): Promise<Plan> {
  const partitions = await fetchSelectedPartitions(client, rows);
  const values = Object.fromEntries(rows.map(({ partition, newOffset }) => [partition, newOffset]));
  // The offsets in a file are absolute, so the current ones need not be fetched.
  const currentOffsets: OffsetsByPartition = new Map();
  return planGroupReset(client, {
    position: { kind: 'offsets', values },
    partitions,
    currentOffsets,
  });
}

function createPositionPlanner(kind: GroupKind, args: Arguments, print: Print): Planner {
  const topicOption = kind === 'streams' ? 'input-topic' : 'topic';
  const allTopicsOption = kind === 'streams' ? 'all-input-topics' : 'all-topics';
  args.checkNeedsOneOf('reset-offsets', [topicOption, allTopicsOption]);
  const position = parsePosition(args);
  // Without selections, the plan covers every partition in which the group has an offset.
  const selections = args.has(allTopicsOption)
    ? undefined
    : parseTopicSelections(args.getAll(topicOption));

  return async (client, group) => {
    const plan = await client.retry(async () => {
      const partitions = selections && (await fetchSelectedPartitions(client, selections));
      const currentOffsets = await fetchCurrentOffsets(client, kind, group, args);
      return planGroupReset(client, { position, partitions, currentOffsets });
    });

    // A streams group can be reset only in partitions in which it already has an offset.
    const unreadPartition = plan.find(({ committed }) => committed === null);
    if (kind === 'streams' && unreadPartition !== undefined) {
      const name = toPartitionName(unreadPartition);
      await print(formatError(`The group '${group}' is not reset: it has no offset in ${name}.`));
      return [];
    }
    if (args.has('to-current')) return plan.map(keepCommittedOffset);
    if (position.kind === 'relative') checkCanShift(plan);
    if (position.kind === 'timestampMs') await warnOfMovesToEnd(plan, print);
    return plan;
  };
}

async function fetchCurrentOffsets(
  client: ClusterClient,
  kind: GroupKind,
  group: string,
  args: Arguments,
): Promise<OffsetsByPartition> {
  if (args.has('all-input-topics')) return fetchInputOffsets(client, group);
  if (kind !== 'share') return fetchCommittedOffsets(client, group);

  const partitions = await listSharePartitions(client, group);
  return new Map(partitions.map((partition) => [toPartitionName(partition), partition]));
}

/** `--to-current` is planned as a move to the end, which remains only where there is no offset. */
function keepCommittedOffset(move: OffsetMove): OffsetMove {
  // A share group has -1 in a partition that it has not read yet.
  if (move.committed === null || move.committed < 0) return move;
  return { ...move, newOffset: move.committed };
}

function checkCanShift(plan: Plan): void {
  const move = sortLikeHashMap(plan, hashPartition).find(({ committed }) => committed === null);
  if (move !== undefined) {
    throw new UsageError(`--shift-by needs an offset, but ${toPartitionName(move)} has none`);
  }
}

/** A mistake in the time or its zone would otherwise skip all records unnoticed. */
async function warnOfMovesToEnd(plan: Plan, print: Print): Promise<void> {
  for (const { topic, partition, newLag } of sortLikeHashMap(plan, hashPartition)) {
    if (newLag > 0) continue;
    const name = toPartitionName({ topic, partition });
    await print('', `Warn: ${name} has no record since that time, so its new offset is its end.`);
  }
}

/** `reset.ts` has checked that the options name exactly one target. */
function parsePosition(args: Arguments): Position {
  const offset = args.getInteger('to-offset');
  if (offset !== undefined) return { kind: 'offset', value: offset };

  const distance = args.getInteger('shift-by');
  if (distance !== undefined) return { kind: 'relative', value: distance };

  const dateTime = args.get('to-datetime');
  if (dateTime !== undefined) return toTimePosition(parseDateTimeMs(dateTime));

  const duration = args.get('by-duration');
  if (duration !== undefined) return toTimePosition(Date.now() - parseIsoDurationMs(duration));

  // `--to-current` also moves to the end where the group has no offset.
  return { kind: args.has('to-earliest') ? 'earliest' : 'latest' };
}

/** A time before 1970 becomes 0, because negative timestamps have special meanings in Kafka. */
function toTimePosition(timestampMs: number): Position {
  return { kind: 'timestampMs', value: Math.max(0, Math.round(timestampMs)) };
}

function parseDateTimeMs(text: string): number {
  const { localTime, zone = 'Z' } = DATE_TIME.exec(text)?.groups ?? {};
  if (localTime !== undefined) {
    // Unlike Java, `Date.parse` needs the minutes of the zone.
    const fullZone = zone.length === '+hh'.length ? `${zone}:00` : zone;
    const timestampMs = Date.parse(localTime + fullZone);
    if (!Number.isNaN(timestampMs)) return timestampMs;
  }
  throw new UsageError(`--to-datetime needs a time such as 2026-01-31T12:00:00.000, not '${text}'`);
}

function parseIsoDurationMs(text: string): number {
  const durationMs = isoDurationMs(text);
  if (durationMs !== undefined) return durationMs;
  throw new UsageError(`--by-duration needs a duration such as P1DT2H30M, not '${text}'`);
}

/** Fetches the partitions. Rejects with a ToolError if a topic or partition does not exist. */
async function fetchSelectedPartitions(
  client: ClusterClient,
  selections: readonly TopicSelection[],
): Promise<PartitionState[]> {
  const selectedPartitions: PartitionState[] = [];
  const missingNames: string[] = [];
  for (const [topic, selectionsInTopic] of groupBy(selections, (selection) => selection.topic)) {
    const partitions = await fetchTopicPartitions(client, topic);
    const indexes = new Set(selectionsInTopic.map((selection) => selection.partition));
    const isWholeTopic = indexes.has(undefined);
    for (const state of partitions) {
      if (isWholeTopic || indexes.has(state.partition)) selectedPartitions.push(state);
    }
    const existingIndexes = new Set(partitions.map((state) => state.partition));
    for (const index of indexes) {
      if (index !== undefined && !existingIndexes.has(index)) {
        missingNames.push(toPartitionName({ topic, partition: index }));
      }
    }
  }

  if (missingNames.length > 0) {
    throw new ToolError(`The partitions "${missingNames.join(',')}" do not exist`);
  }
  return selectedPartitions;
}

async function fetchTopicPartitions(
  client: ClusterClient,
  topic: string,
): Promise<PartitionState[]> {
  try {
    return await fetchPartitionStates(client, topic);
  } catch (error) {
    if (!(error instanceof NotFoundError)) throw error;
    throw new ToolError(UNKNOWN_TOPIC_MESSAGE);
  }
}
