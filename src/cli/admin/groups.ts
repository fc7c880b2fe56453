/**
 * `ottla groups`: lists, describes, explains and deletes consumer, share and streams groups, and
 * resets their offsets.
 */
import type { Offset, TopicPartition } from '../../base/ids';
import {
  type ClusterClient,
  NotFoundError,
  toPartitionName,
} from '../../tools/admin/cluster-client';
import {
  fetchNumericOffsets,
  listTopicsToReset,
  setOffsets,
} from '../../tools/admin/group-offsets';
import { readGroupProgress } from '../../tools/admin/group-progress';
import {
  deleteGroup,
  describeAnyGroup,
  type GroupDescription,
  type GroupType,
  hasOffsetsTopic,
  listGroups,
  type Member,
  toClientAddress,
} from '../../tools/admin/groups';
import { inspect } from '../../tools/admin/inspect';
import { type Count, explainLagDifference, sumCounts, sumLags } from '../../tools/admin/lag';
import { type OffsetMove, planGroupReset } from '../../tools/admin/offsets';
import {
  compareTopicPartitions,
  fetchPartitionStates,
  fetchPartitionsOfTopics,
  formatPartitionsByTopic,
  type PartitionState,
} from '../../tools/admin/partitions';
import { explainGroup, formatExplanation, toPlainExplanation } from '../../tools/explain/explain';
import { ExitError, FAILED, USAGE } from '../shared/output';
import { parseTopicSelections } from '../shared/values';
import {
  type AdminCommand,
  type AdminContext,
  defineFlag,
  defineList,
  defineOption,
  formatCell,
  formatIsoTime,
  formatTable,
  POSITIONS,
  parsePosition,
} from './command';

/** A partition in the output of `describe`. A field is null if its value is absent or unknown. */
interface PartitionRow extends TopicPartition {
  readonly committed: Offset | null;
  readonly end: Offset | null;
  readonly lag: number | null;
  readonly unread: Count | null;
  /** The client of the member that the partition is assigned to. */
  readonly clientId: string | null;
}

/** How often `explain --follow` polls the group. */
const POLL_INTERVAL_MS = 250;
const NO_LAST_REBALANCE =
  'The coordinator does not report the last rebalance. Apache Kafka only logs it: search the log ' +
  'of the brokers for the group id.\nWith --follow, you see who joins and leaves.';

const list: AdminCommand<unknown> = {
  usage: 'list',
  describe: 'list the groups',
  async run(_args, { client, print }) {
    const rows = await client.retry(() => listGroups(client));
    await print(rows, formatTable(rows, ['group', 'type', 'protocol', 'state']));
  },
};

const describe: AdminCommand<{ group: string }> = {
  usage: 'describe <group>',
  describe: 'show the members, offsets, lag and unread records of a group',
  async run({ group }, { client, print }) {
    const description = await requireGroup(client, group);
    const partitions = await client.retry(() => fetchPartitionRows(client, description));
    const lag = sumLags(partitions);
    const unread = partitions.length > 0 ? sumCounts(partitions.map((row) => row.unread)) : null;
    const summary = {
      ...description,
      members: description.members.length,
      lag,
      unread: formatUnread(unread),
    };
    await print(
      { ...description, lag, unread, partitions },
      formatTable([summary], ['group', 'type', 'state', 'assignor', 'members', 'lag', 'unread']),
      explainLagDifference(lag, unread) ?? '',
      formatPartitions(partitions, description.type),
      formatMembers(description),
      formatTopology(description),
      formatLastRebalance(description) ?? '',
    );
  },
};

const explain: AdminCommand<{ group: string; follow?: boolean }> = {
  usage: 'explain <group>',
  describe: 'explain why a consumer receives nothing, and why its group rebalanced',
  options: {
    follow: { ...defineFlag('keep watching the group, and print each change'), alias: 'f' },
  },
  async run({ group, follow }, context) {
    const { client, print } = context;
    const explanation = await client.retry(() => explainGroup(client, group));
    const { cause, parts } = explanation;
    // The parts of an explanation are plain text, or objects that name what it refers to.
    const names = parts
      .filter((part) => typeof part !== 'string')
      .map(({ kind, name }) => ({ kind, name }));
    // In a cluster without groups, looking for the coordinator would create `__consumer_offsets`.
    const canFindCoordinator =
      cause !== 'no-coordinator' && (await client.retry(() => hasOffsetsTopic(client)));
    const description = canFindCoordinator ? await findGroup(client, group) : undefined;

    const { state = null, members = [], lastRebalance = null } = description ?? {};
    await print(
      { ...toPlainExplanation(explanation), names, state, members: members.length, lastRebalance },
      ...formatExplanation(explanation, { includeFacts: true }),
      description === undefined ? '' : (formatLastRebalance(description) ?? NO_LAST_REBALANCE),
    );
    // A missing group can be explained, but not followed.
    if (follow) await watchGroup(context, description ?? (await requireGroup(client, group)));
  },
};

interface ResetArgs {
  group: string;
  to: string;
  topic?: string[];
  execute?: boolean;
  share?: boolean;
}

const reset: AdminCommand<ResetArgs> = {
  usage: 'reset <group>',
  describe: 'show new offsets for a group, and commit them with --execute',
  options: {
    to: { ...defineOption(POSITIONS), demandOption: true },
    topic: defineList("name or name:0,1 for some partitions; can be repeated (the group's topics)"),
    execute: defineFlag('commit the offsets'),
    share: defineFlag('if the group does not exist yet, make it a share group'),
  },
  async run(args, { client, print }) {
    const { group, execute = false } = args;
    const description = await client.retry(() => describeAnyGroup(client, group));
    const type = description?.type ?? (args.share ? 'share' : 'classic');
    if (args.share && type !== 'share') {
      throw new ExitError(FAILED, `ottla: ${group} is a ${type} group, not a share group.`);
    }

    const offsets = await client.retry(() => planReset(client, type, description, args));
    const hasMembers = description !== undefined && description.members.length > 0;
    if (execute) {
      if (hasMembers) throw createNonEmptyError(group);
      await client.retry(() => setOffsets(client, { group, type }, offsets));
    }

    const previewStatus = hasMembers
      ? 'This is a preview. Stop the consumers and add --execute to commit the offsets.'
      : 'This is a preview. Add --execute to commit the offsets.';
    const status = execute ? 'Committed the new offsets.' : previewStatus;
    await print({ group, executed: execute, offsets }, formatMoves(offsets, type), status);
  },
};

const remove: AdminCommand<{ groups: string[] }> = {
  usage: 'delete <groups..>',
  describe: 'delete groups with their offsets',
  async run({ groups }, { client, print }) {
    for (const group of groups) {
      const isDeleted = await client.retry(() => deleteGroup(client, group));
      if (!isDeleted) throw createNonEmptyError(group);
      await print({ group, deleted: true }, `Deleted group ${group}.`);
    }
  },
};

export const GROUPS = { list, describe, explain, reset, delete: remove };

const createNonEmptyError = (group: string): ExitError =>
  new ExitError(FAILED, `ottla: the group ${group} has members: stop its consumers first.`);

async function requireGroup(client: ClusterClient, group: string): Promise<GroupDescription> {
  const description = await findGroup(client, group);
  if (description === undefined) throw new NotFoundError(`there is no group ${group}`);
  return description;
}

/** Describes a group with its last rebalance. Returns undefined if it does not exist. */
function findGroup(client: ClusterClient, group: string): Promise<GroupDescription | undefined> {
  return client.retry(async () => {
    const description = await describeAnyGroup(client, group);
    if (description?.type !== 'share' && description?.type !== 'streams') return description;

    // These two types have their last rebalance only in the coordinator's timeline.
    const lastRebalance = await fetchLastRebalance(client, group);
    return lastRebalance === null ? description : { ...description, lastRebalance };
  });
}

async function fetchLastRebalance(
  client: ClusterClient,
  group: string,
): Promise<GroupDescription['lastRebalance']> {
  // This request names no topics, because it only refreshes the brokers' addresses.
  await client.fetchMetadata([]);
  const coordinator = await client.findCoordinator('group', group);
  const timeline = await inspect(client, coordinator.id, { kind: 'rebalances', groupId: group });
  const rebalance = timeline?.rebalances.at(-1);
  if (rebalance === undefined) return null;

  const { memberId = '', clientId = '', clientHost = '' } = rebalance.causedBy ?? {};
  const { startMs: timestampMs, reason } = rebalance;
  return { timestampMs, reason, memberId, clientId, clientHost };
}

async function fetchPartitionRows(
  client: ClusterClient,
  group: GroupDescription,
): Promise<PartitionRow[]> {
  const { partitions, failure } = await readGroupProgress(client, group);
  if (failure !== undefined) throw failure;

  const clientIds = new Map<string, string>();
  for (const { assignment, clientId } of group.members) {
    for (const partition of assignment) clientIds.set(toPartitionName(partition), clientId);
  }
  return [...partitions].sort(compareTopicPartitions).map((progress) => {
    const { topic, partition, end, lag, unread } = progress;
    // JSON has no bigint. This rounds only a commit above 2^53, far beyond the end of any log.
    const committed = progress.committed === null ? null : Number(progress.committed);
    const clientId = clientIds.get(toPartitionName(progress)) ?? null;
    return { topic, partition, committed, end, lag, unread, clientId };
  });
}

function formatPartitions(partitions: readonly PartitionRow[], type: GroupType): string {
  const rows = partitions.map((row) => ({
    ...row,
    startOffset: row.committed,
    unread: formatUnread(row.unread),
  }));
  // The members of a share group read the same partitions, so no partition has a single owner.
  return type === 'share'
    ? formatTable(rows, ['topic', 'partition', 'startOffset', 'end', 'lag', 'unread'])
    : formatTable(rows, ['topic', 'partition', 'committed', 'end', 'lag', 'unread', 'clientId']);
}

function formatUnread(unread: Count | null): string | null {
  if (unread === null) return null;
  return unread.isExact ? String(unread.count) : `<=${unread.count}`;
}

function formatMembers({ members, type }: GroupDescription): string {
  if (members.length === 0) return '';
  const rows = members.map((member) => ({
    ...member,
    assignment: formatAssignment(member),
    activeTasks: member.tasks?.active,
    standbyTasks: member.tasks?.standby,
  }));
  return type === 'streams'
    ? formatTable(rows, ['clientId', 'host', 'memberId', 'activeTasks', 'standbyTasks'])
    : formatTable(rows, ['clientId', 'host', 'memberId', 'assignment']);
}

function formatTopology({ topology }: GroupDescription): string {
  if (!topology) return '';
  const rows = topology.subtopologies.map((subtopology) => ({
    subtopology: subtopology.id,
    reads: [...subtopology.sources, ...subtopology.repartitionSources],
    repartitionsTo: subtopology.repartitionSinks,
    changelogs: subtopology.changelogs,
  }));
  return formatTable(rows, ['subtopology', 'reads', 'repartitionsTo', 'changelogs']);
}

/** Returns text such as `orders:0,1 events:2`. */
function formatAssignment({ assignment }: Member): string {
  return formatPartitionsByTopic(assignment).join(' ');
}

function formatMember(member: Pick<Member, 'clientId' | 'host' | 'memberId'>): string {
  return `${member.clientId} at ${member.host} (member ${member.memberId})`;
}

function formatLastRebalance({ lastRebalance }: GroupDescription): string | undefined {
  if (lastRebalance === null) return undefined;
  const { timestampMs, reason, memberId, clientId, clientHost } = lastRebalance;
  const sentence = `Last rebalance at ${formatIsoTime(timestampMs)}: ${reason}.`;
  // The member id is empty if the coordinator names no member as the cause.
  if (memberId === '') return formatCell(sentence);
  const member = formatMember({ clientId, host: toClientAddress(clientHost), memberId });
  return formatCell(`${sentence} Caused by ${member}.`);
}

/** Prints each change, until the process is stopped or the group is deleted. */
async function watchGroup(
  { client, print }: AdminContext,
  initialGroup: GroupDescription,
): Promise<never> {
  let oldGroup = initialGroup;
  for (;;) {
    await client.platform.clock.sleep(POLL_INTERVAL_MS);
    const newGroup = await requireGroup(client, initialGroup.group);
    const time = formatIsoTime(Date.now());
    for (const change of describeChanges(oldGroup, newGroup)) {
      await print({ time, change }, `${time} ${change}`);
    }
    oldGroup = newGroup;
  }
}

function describeChanges(oldGroup: GroupDescription, newGroup: GroupDescription): string[] {
  const findMember = ({ members }: GroupDescription, { memberId }: Member) =>
    members.find((member) => member.memberId === memberId);
  const sentences: string[] = [];

  const rebalance = formatLastRebalance(newGroup);
  if (rebalance && rebalance !== formatLastRebalance(oldGroup)) sentences.push(rebalance);
  for (const member of oldGroup.members) {
    if (!findMember(newGroup, member)) sentences.push(`${formatMember(member)} is gone.`);
  }
  for (const member of newGroup.members) {
    if (!findMember(oldGroup, member)) sentences.push(`${formatMember(member)} joined.`);
  }
  if (newGroup.state !== oldGroup.state) sentences.push(`The group is ${newGroup.state}.`);

  for (const member of newGroup.members) {
    if (member.assignment.length === 0) continue;
    const assignment = formatAssignment(member);
    const oldMember = findMember(oldGroup, member);
    if (oldMember && formatAssignment(oldMember) === assignment) continue;
    sentences.push(`${formatMember(member)} has ${assignment}.`);
  }
  return sentences.map(formatCell);
}

/** Computes the new offsets without committing them. `description` is undefined for a new group. */
async function planReset(
  client: ClusterClient,
  type: GroupType,
  description: GroupDescription | undefined,
  args: ResetArgs,
): Promise<OffsetMove[]> {
  const { group, to, topic: topicOptions = [] } = args;
  const position = parsePosition('--to', to);
  const isShift = position.kind === 'relative';
  const currentOffsets = await fetchNumericOffsets(client, { group, type });

  // Undefined stands for the partitions that have an offset. A shift can move only those.
  let partitions: PartitionState[] | undefined;
  if (topicOptions.length > 0) {
    partitions = await resolveTopicOptions(client, topicOptions);
  } else if (description !== undefined && !isShift) {
    const topics = await listTopicsToReset(client, description, currentOffsets.values());
    partitions = await fetchPartitionsOfTopics(client, topics);
  }

  const moves = await planGroupReset(client, { position, partitions, currentOffsets });
  if (moves.length === 0) {
    throw new NotFoundError(`the group ${group} has no offsets: choose topics with --topic`);
  }
  const moveWithoutOffset = moves.find(({ committed }) => committed === null);
  if (isShift && moveWithoutOffset !== undefined) {
    const name = toPartitionName(moveWithoutOffset);
    throw new ExitError(USAGE, `ottla: --to ${to} needs a committed offset, but ${name} has none.`);
  }
  return moves;
}

/** Returns the partitions that the values of `--topic` name, without duplicates. */
async function resolveTopicOptions(
  client: ClusterClient,
  values: readonly string[],
): Promise<PartitionState[]> {
  const lookups = parseTopicSelections(values).map(({ topic, partition }) =>
    fetchPartitionStates(client, topic, partition),
  );
  const partitions = (await Promise.all(lookups)).flat();
  const partitionsByName = new Map(partitions.map((state) => [toPartitionName(state), state]));
  return [...partitionsByName.values()];
}

function formatMoves(moves: readonly OffsetMove[], type: GroupType): string {
  const rows = moves.map((move) => ({ ...move, startOffset: move.committed }));
  const oldOffsetColumn = type === 'share' ? 'startOffset' : 'committed';
  return formatTable(rows, ['topic', 'partition', oldOffsetColumn, 'newOffset', 'newLag']);
}
