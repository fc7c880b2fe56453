/** `ottla groups`. */
import { type ClusterClient, NotFoundError, partitionName } from '../../tools/admin/cluster-client';
import { currentOffsets, setOffsets, topicsToReset } from '../../tools/admin/group-offsets';
import { progressOf } from '../../tools/admin/group-progress';
import {
  addressOf,
  deleteGroup,
  describeAnyGroup,
  type GroupDescription,
  type GroupType,
  hasGroups,
  listGroups,
  type Member,
} from '../../tools/admin/groups';
import { inspect } from '../../tools/admin/inspect';
import { type Count, lagOfAll, sumOf } from '../../tools/admin/lag';
import { planOffsets } from '../../tools/admin/offsets';
import {
  byPartition,
  partitionsOf,
  partitionsOfAll,
  topicsWithPartitions,
} from '../../tools/admin/partitions';
import { explainGroup, formatLines, withoutParts } from '../../tools/explain/explain';
import { ExitError, FAILED, USAGE } from '../shared/output';
import { topicSelections } from '../shared/values';
import {
  type AdminCommand,
  cell,
  flag,
  POSITIONS,
  positionOf,
  string,
  strings,
  table,
  timeOf,
} from './command';

/** How often `explain --follow` polls the group. */
const POLL_MS = 250;
const NO_LAST_REBALANCE =
  'The coordinator does not report the last rebalance. Apache Kafka only logs it: search the log ' +
  'of the brokers for the group id.\nWith --follow, you see who joins and leaves.';

const list: AdminCommand<object> = {
  usage: 'list',
  describe: 'list the groups',
  async run(_args, { client, print }) {
    const rows = await client.retry(() => listGroups(client));
    await print(rows, table(rows, ['group', 'type', 'protocol', 'state']));
  },
};

const describe: AdminCommand<{ group: string }> = {
  usage: 'describe <group>',
  describe: 'show the members, offsets, lag and unread records of a group',
  async run({ group }, { client, print }) {
    const found = await existingGroup(client, group);
    const partitions = await client.retry(() => partitionRows(client, found));
    const lag = lagOfAll(partitions);
    const unread = partitions.length > 0 ? sumOf(partitions.map((row) => row.unread)) : null;
    const summary = { ...found, members: found.members.length, lag, unread: countText(unread) };
    const rows = partitions.map((row) => ({
      ...row,
      startOffset: row.committed,
      unread: countText(row.unread),
    }));
    await print(
      { ...found, lag, unread, partitions },
      table([summary], ['group', 'type', 'state', 'assignor', 'members', 'lag', 'unread']),
      // The members of a share group read the same partitions, so no partition has a single owner.
      found.type === 'share'
        ? table(rows, ['topic', 'partition', 'startOffset', 'end', 'lag', 'unread'])
        : table(rows, ['topic', 'partition', 'committed', 'end', 'lag', 'unread', 'clientId']),
      memberTable(found),
      topologyTable(found),
      lastRebalanceOf(found) ?? '',
    );
  },
};

async function partitionRows(client: ClusterClient, group: GroupDescription) {
  const { partitions, failure } = await progressOf(client, group);
  if (failure !== undefined) throw failure;
  const clientIds = new Map(
    group.members.flatMap(({ assignment, clientId }) =>
      assignment.map((assigned) => [partitionName(assigned), clientId]),
    ),
  );
  return [...partitions]
    .sort(byPartition)
    .map(({ topic, partition, committed, end, lag, unread }) => ({
      ...{
        topic,
        partition,
        committed: committed === null ? null : Number(committed),
        end,
        lag,
        unread,
      },
      clientId: clientIds.get(partitionName({ topic, partition })) ?? null,
    }));
}

const countText = (figure: Count | null) =>
  figure && (figure.isExact ? figure.count : `<=${figure.count}`);

const explain: AdminCommand<{ group: string; follow?: boolean }> = {
  usage: 'explain <group>',
  describe: 'explain why a consumer receives nothing, and why its group rebalanced',
  options: { follow: { ...flag('keep watching the group, and print each change'), alias: 'f' } },
  async run({ group, follow }, { client, print }) {
    const explanation = await client.retry(() => explainGroup(client, group));
    const { cause, parts } = explanation;
    const names = parts.filter((part) => typeof part !== 'string');
    // Details need a coordinator, and without any group the lookup would create a topic.
    const hasGroup = cause !== 'no-coordinator' && (await client.retry(() => hasGroups(client)));
    const found = hasGroup ? await lookUp(client, group) : undefined;
    const { state = null, members = [], lastRebalance = null } = found ?? {};
    await print(
      { ...withoutParts(explanation), names, state, members: members.length, lastRebalance },
      ...formatLines(explanation, { includeFacts: true }),
      found === undefined ? '' : (lastRebalanceOf(found) ?? NO_LAST_REBALANCE),
    );
    if (follow !== true) return;
    let before = found ?? (await existingGroup(client, group));
    for (;;) {
      await client.platform.clock.sleep(POLL_MS);
      const now = await existingGroup(client, group);
      const time = timeOf(Date.now());
      for (const change of changes(before, now)) await print({ time, change }, `${time} ${change}`);
      before = now;
    }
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
    to: { ...string(POSITIONS), demandOption: true },
    topic: strings("name or name:0,1 for some partitions; can be repeated (the group's topics)"),
    execute: flag('commit the offsets'),
    share: flag('if the group does not exist yet, make it a share group'),
  },
  async run(args, { client, print }) {
    const { group, execute = false } = args;
    const found = await client.retry(() => describeAnyGroup(client, group));
    const type = found?.type ?? (args.share ? 'share' : 'classic');
    if (args.share && type !== 'share') {
      throw new ExitError(FAILED, `ottla: ${group} is a ${type} group, not a share group.`);
    }
    const offsets = await client.retry(() => planReset(client, type, found, args));
    const rows = offsets.map((one) => ({ ...one, startOffset: one.committed }));
    const old = type === 'share' ? 'startOffset' : 'committed';
    const isActive = !!found?.members.length;
    if (execute && isActive) throw hasMembers(group);
    if (execute) await client.retry(() => setOffsets(client, { group, type }, offsets));
    const next = isActive ? 'Stop the consumers and add --execute' : 'Add --execute';
    await print(
      { group, executed: execute, offsets },
      table(rows, ['topic', 'partition', old, 'newOffset', 'newLag']),
      execute ? 'Committed the new offsets.' : `This is a preview. ${next} to commit the offsets.`,
    );
  },
};

const remove: AdminCommand<{ groups: string[] }> = {
  usage: 'delete <groups..>',
  describe: 'delete groups with their offsets',
  async run({ groups }, { client, print }) {
    for (const group of groups) {
      if (!(await client.retry(() => deleteGroup(client, group)))) throw hasMembers(group);
      await print({ group, deleted: true }, `Deleted group ${group}.`);
    }
  },
};

export const GROUPS = { list, describe, explain, reset, delete: remove };

const hasMembers = (group: string): ExitError =>
  new ExitError(FAILED, `ottla: the group ${group} has members: stop its consumers first.`);

async function existingGroup(client: ClusterClient, group: string): Promise<GroupDescription> {
  const found = await lookUp(client, group);
  if (found === undefined) throw new NotFoundError(`there is no group ${group}`);
  return found;
}

/** Share groups and streams groups have their last rebalance only in the coordinator's timeline. */
const lookUp = (client: ClusterClient, group: string) =>
  client.retry(async (): Promise<GroupDescription | undefined> => {
    const found = await describeAnyGroup(client, group);
    if (found?.type !== 'share' && found?.type !== 'streams') return found;
    await client.metadata([]);
    const { id } = await client.coordinatorOf('group', group);
    const timeline = await inspect(client, id, { kind: 'rebalances', groupId: group });
    const last = timeline?.rebalances.at(-1);
    if (last === undefined) return found;
    const { memberId = '', clientId = '', clientHost = '' } = last.causedBy ?? {};
    const { startMs: timestampMs, reason } = last;
    return { ...found, lastRebalance: { timestampMs, reason, memberId, clientId, clientHost } };
  });

function memberTable({ members, type }: GroupDescription): string {
  if (members.length === 0) return '';
  const rows = members.map((one) => ({
    ...one,
    assignment: assignmentOf(one),
    activeTasks: one.tasks?.active,
    standbyTasks: one.tasks?.standby,
  }));
  return type === 'streams'
    ? table(rows, ['clientId', 'host', 'memberId', 'activeTasks', 'standbyTasks'])
    : table(rows, ['clientId', 'host', 'memberId', 'assignment']);
}

function topologyTable({ topology }: GroupDescription): string {
  const rows = topology?.subtopologies.map((one) => ({
    subtopology: one.id,
    reads: [...one.sources, ...one.repartitionSources],
    repartitionsTo: one.repartitionSinks,
    changelogs: one.changelogs,
  }));
  return rows ? table(rows, ['subtopology', 'reads', 'repartitionsTo', 'changelogs']) : '';
}

/** For example `orders:0,1 events:2`. */
const assignmentOf = ({ assignment }: Member): string => topicsWithPartitions(assignment).join(' ');

const nameOf = ({
  clientId,
  host,
  memberId,
}: Pick<Member, 'clientId' | 'host' | 'memberId'>): string =>
  `${clientId} at ${host} (member ${memberId})`;

function lastRebalanceOf({ lastRebalance: last }: GroupDescription): string | undefined {
  if (last === null) return undefined;
  const host = addressOf(last.clientHost);
  const who = last.memberId === '' ? '' : ` Caused by ${nameOf({ ...last, host })}.`;
  return cell(`Last rebalance at ${timeOf(last.timestampMs)}: ${last.reason}.${who}`);
}

/** One sentence for each difference. */
function changes(before: GroupDescription, now: GroupDescription): string[] {
  const same = ({ members }: GroupDescription, { memberId }: Member) =>
    members.find((member) => member.memberId === memberId);
  const reassigned = now.members.filter((member) => {
    const former = same(before, member);
    return (
      member.assignment.length > 0 && assignmentOf(member) !== (former && assignmentOf(former))
    );
  });
  const cause = lastRebalanceOf(now);
  return [
    ...(cause === undefined || cause === lastRebalanceOf(before) ? [] : [cause]),
    ...before.members.filter((one) => !same(now, one)).map((one) => `${nameOf(one)} is gone.`),
    ...now.members.filter((one) => !same(before, one)).map((one) => `${nameOf(one)} joined.`),
    ...(now.state === before.state ? [] : [`The group is ${now.state}.`]),
    ...reassigned.map((one) => `${nameOf(one)} has ${assignmentOf(one)}.`),
  ].map(cell);
}

async function planReset(
  client: ClusterClient,
  type: GroupType,
  found: GroupDescription | undefined,
  args: ResetArgs,
) {
  const { group, to, topic = [] } = args;
  const position = positionOf('--to', to);
  const current = await currentOffsets(client, { group, type });
  let chosen = topic.length > 0 ? await namedPartitions(client, topic) : undefined;
  // A shift can only move the partitions that have an offset.
  if (chosen === undefined && found !== undefined && position.kind !== 'relative') {
    chosen = await partitionsOfAll(client, await topicsToReset(client, found, current.values()));
  }
  const offsets = await planOffsets(client, group, position, chosen, current);
  if (offsets.length === 0) {
    throw new NotFoundError(`the group ${group} has no offsets: choose topics with --topic`);
  }
  const uncommitted = offsets.find(({ committed }) => committed === null);
  if (position.kind !== 'relative' || uncommitted === undefined) return offsets;
  const name = partitionName(uncommitted);
  throw new ExitError(USAGE, `ottla: --to ${to} needs a committed offset, but ${name} has none.`);
}

async function namedPartitions(client: ClusterClient, values: readonly string[]) {
  const found = await Promise.all(
    topicSelections(values).map(({ topic, only }) => partitionsOf(client, topic, only)),
  );
  return [...new Map(found.flat().map((one) => [partitionName(one), one])).values()];
}
