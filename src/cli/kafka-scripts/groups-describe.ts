/** `kafka-consumer-groups --describe`. */
import { Errors } from '../../protocol/errors';
import { type ClusterClient, partitionName, ResponseError } from '../../tools/admin/cluster-client';
import { progressOf } from '../../tools/admin/group-progress';
import { describeAnyGroup, type GroupDescription, type Member } from '../../tools/admin/groups';
import { committedOffsets } from '../../tools/admin/offsets';
import type { Arguments } from './arguments';
import { AUTO_WIDTH, assignmentText, columns, consumerGroup, hostOf, when } from './groups-shared';
import { byCodeUnits } from './java-order';
import type { ToolContext } from './tool';

export async function describeGroups(
  client: ClusterClient,
  groups: readonly string[],
  args: Arguments,
  { print, warn }: ToolContext,
): Promise<void> {
  const all: GroupDescription[] = [];
  for (const group of groups) {
    const found = await consumerGroup(client, group);
    if (found === undefined) {
      const isOther = await client.retry(() => describeAnyGroup(client, group));
      const reason = `Group ${group} ${isOther ? 'is not a consumer group' : 'not found'}.`;
      throw new ResponseError(Errors.GROUP_ID_NOT_FOUND, group, reason);
    }
    all.push(found);
  }
  const tableOf = args.has('members') ? memberTable : args.has('state') ? stateTable : offsetTable;
  for (const found of all.sort((one, other) => byCodeUnits(one.group, other.group))) {
    const { group, state } = found;
    if (state === 'Empty') warn(`\nConsumer group '${group}' has no active members.`);
    else if (state !== 'Stable') warn(`\nWarning: Consumer group '${group}' is rebalancing.`);
    const lines = await client.retry(async () => tableOf(found, args.has('verbose'), client));
    if (lines.length > 0) await print(`\n${lines.join('\n')}`);
  }
}

/** The member with the most partitions comes first, and unassigned partitions come last. */
async function offsetTable(found: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const { group } = found;
  const members = [...found.members].sort((a, b) => b.assignment.length - a.assignment.length);
  const ranks = new Map(
    members.flatMap(({ assignment }, rank) => assignment.map((one) => [partitionName(one), rank])),
  );
  const offsets = isVerbose ? await committedOffsets(client, group) : undefined;
  const { partitions, failure } = await progressOf(client, found, false);
  if (failure !== undefined) throw failure;
  const rows = partitions
    .filter((figures) => figures.committed !== null || ranks.has(partitionName(figures)))
    .map((one) => {
      const rank = ranks.get(partitionName(one)) ?? members.length;
      const epoch = offsets?.get(partitionName(one))?.leaderEpoch ?? -1;
      const committed = one.committed === null ? null : Number(one.committed);
      return { ...one, committed, rank, member: members[rank], epoch: epoch < 0 ? null : epoch };
    })
    .sort((a, b) => a.rank - b.rank || byCodeUnits(a.topic, b.topic) || a.partition - b.partition);
  if (rows.length === 0) return [];
  return columns(rows, [
    ['GROUP', AUTO_WIDTH, () => group],
    ['TOPIC', AUTO_WIDTH, ({ topic }) => topic],
    ['PARTITION', 10, ({ partition }) => partition],
    ...when<(typeof rows)[0]>(isVerbose, ['LEADER-EPOCH', 15, ({ epoch }) => epoch]),
    ['CURRENT-OFFSET', 15, ({ committed }) => committed],
    ['LOG-END-OFFSET', 15, ({ end }) => end],
    // Unlike `lag`, the value that Kafka's tool prints can be negative.
    [
      'LAG',
      15,
      ({ committed, end }) => (committed === null || end === null ? null : end - committed),
    ],
    ['CONSUMER-ID', AUTO_WIDTH, ({ member }) => member?.memberId],
    ['HOST', AUTO_WIDTH, ({ member }) => member && hostOf(member)],
    ['CLIENT-ID', 0, ({ member }) => member?.clientId],
  ]);
}

function memberTable({ group, members, assignmentEpoch }: GroupDescription, isVerbose: boolean) {
  const isMigrating = [true, false].every((kind) => members.some((one) => one.isClassic === kind));
  return columns(members, [
    ['GROUP', AUTO_WIDTH, () => group],
    ['CONSUMER-ID', AUTO_WIDTH, ({ memberId }) => memberId],
    ...when<Member>(
      members.some(({ instanceId }) => instanceId),
      ['GROUP-INSTANCE-ID', { min: 17 }, ({ instanceId }) => instanceId ?? ''],
    ),
    ['HOST', AUTO_WIDTH, hostOf],
    ['CLIENT-ID', AUTO_WIDTH, ({ clientId }) => clientId],
    ['#PARTITIONS', isVerbose ? 15 : 16, ({ assignment }) => assignment.length],
    ...when<Member>(
      isVerbose,
      ['CURRENT-EPOCH', 15, ({ epoch }) => epoch],
      ['CURRENT-ASSIGNMENT', { min: 20 }, ({ assignment }) => assignmentText(assignment)],
      ['TARGET-EPOCH', 15, () => assignmentEpoch],
      ['TARGET-ASSIGNMENT', { min: 20 }, (one) => assignmentText(one.targetAssignment)],
    ),
    ...when<Member>(isVerbose && isMigrating, ['UPGRADED', 0, ({ isClassic }) => !isClassic]),
  ]);
}

async function stateTable(found: GroupDescription, isVerbose: boolean, client: ClusterClient) {
  const { id, host, port } = await client.coordinatorOf('group', found.group);
  return columns(
    [found],
    [
      ['GROUP', AUTO_WIDTH, ({ group }) => group],
      ['COORDINATOR (ID)', { min: 25 }, () => `${host}:${port}  (${id})`],
      ['ASSIGNMENT-STRATEGY', 20, ({ assignor }) => assignor || null],
      ['STATE', 20, ({ state }) => state],
      ...when<GroupDescription>(
        isVerbose,
        ['GROUP-EPOCH', 15, ({ epoch }) => epoch],
        ['TARGET-ASSIGNMENT-EPOCH', 25, ({ assignmentEpoch }) => assignmentEpoch],
      ),
      ['#MEMBERS', 0, ({ members }) => members.length],
    ],
  );
}
