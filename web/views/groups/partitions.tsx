/** The Partitions tab of a group: its lag over time, and its position in each partition. */
import { formatDuration, formatNumber, formatPartition, pluralize } from '../../lib/format';
import { Amount, Badge, Chart, ClientLink, type Column, None, Num, Table, Unknown } from '../../ui';
import { type Group, OffsetLink, PartitionName } from './common';

type Partition = Group['partitions'][number];

const MAX_VISIBLE_ROWS = 12;

/** A chart of the group's unread records, above a table of its partitions. */
export function Partitions({ group }: { group: Group }) {
  const { partitionCount, history } = group;
  const partitions = group.partitions.toSorted(
    (left, right) => left.topic.localeCompare(right.topic) || left.partition - right.partition,
  );
  const hasHistory = history.points.some(([, unreadCount]) => unreadCount !== null);

  return (
    <>
      {hasHistory && (
        <Chart label={history.isExact ? 'Unread' : 'Unread, up to'} points={history.points} />
      )}
      <Table
        label="Partitions"
        rows={partitions}
        columns={buildColumns(group)}
        getKey={formatPartition}
        sortParam="partitions"
        maxRows={MAX_VISIBLE_ROWS}
        empty="The group has no subscription and no committed offset."
      />
      {partitions.length < partitionCount && (
        <small>
          These are the {formatNumber(partitions.length)} with the most unread records, of{' '}
          {pluralize(partitionCount, 'partition')}.
        </small>
      )}
    </>
  );
}

/** A share group shows locks instead of the time lag, and calls its position the start offset. */
function buildColumns(group: Group): Column<Partition>[] {
  const isShareGroup = group.type === 'share';
  const lockedColumn: Column<Partition> = {
    title: 'Locked',
    width: 76,
    isNumber: true,
    hint: 'The offsets that members have received and not yet acknowledged',
    cell: ({ locked }) => <Num value={locked} />,
  };
  const timeLagColumn: Column<Partition> = {
    title: 'Behind by',
    width: 124,
    hint: 'The age of the oldest record that the group has not committed',
    cell: (row) => <TimeLagCell row={row} group={group} />,
  };

  return [
    { title: 'Partition', cell: PartitionName },
    {
      title: 'Unread',
      width: 112,
      isNumber: true,
      hint: isShareGroup
        ? 'The records that are not finished'
        : 'The records after the committed offset',
      cell: ({ unread }) => <Amount value={unread} />,
      sortBy: ({ unread }) => unread?.count ?? null,
    },
    isShareGroup ? lockedColumn : timeLagColumn,
    {
      title: isShareGroup ? 'Start offset' : 'Committed',
      width: isShareGroup ? 104 : 90,
      isNumber: true,
      isOptional: true,
      cell: ({ committed }) => <CommittedOffset offset={committed} />,
    },
    {
      title: 'End',
      width: 84,
      isNumber: true,
      isOptional: true,
      cell: ({ end }) => <Num value={end} />,
    },
    {
      title: 'Client',
      width: 104,
      isOptional: true,
      cell: (row) => <OwnersCell row={row} group={group} />,
    },
  ];
}

function CommittedOffset({ offset }: { offset: string | null }) {
  if (offset === null) return <span class="muted">none yet</span>;
  return (
    <span title={offset}>
      <Num value={offset} />
    </span>
  );
}

interface CellProps {
  row: Partition;
  group: Group;
}

function OwnersCell({ row, group }: CellProps) {
  // The owners are the members to which the partition is assigned, as indexes into `members`.
  // The server omits owners that are not in that list.
  const [firstOwner, ...otherOwners] = row.owners.map((index) => group.members[index]);
  if (firstOwner === undefined) {
    const isMemberListTruncated = group.members.length < group.summary.members;
    return isMemberListTruncated ? <Unknown /> : <None />;
  }
  return (
    <span class="cell">
      <ClientLink clientId={firstOwner.clientId} />
      {otherOwners.length > 0 && <span class="muted">+{otherOwners.length}</span>}
    </span>
  );
}

/** Shows the age of the oldest unread record, unless the partition has a problem. */
function TimeLagCell({ row, group }: CellProps) {
  // `ahead` describes the records that lie ahead of the group's position.
  const { topic, partition, leader, committed, start, unread, ahead: backlog } = row;
  if (leader === null) return <span class="muted">does not exist</span>;

  const problem = findProblem(row);
  if (problem !== undefined) {
    return (
      <Badge tone="warning" title={problem.hint}>
        {problem.label}
      </Badge>
    );
  }

  const hasRecordsInOpenTransaction = Boolean(backlog?.open);
  const isCaughtUp = unread?.count === 0 && !hasRecordsInOpenTransaction;
  if (isCaughtUp) return <span class="muted">caught up</span>;
  if (backlog?.oldestMs == null) return <Unknown reason="The time of the record was not read." />;

  const age = formatDuration(Math.max(0, group.nowMs - backlog.oldestMs));
  const firstUnreadOffset = committed ?? start;
  if (firstUnreadOffset === null) return age;
  return (
    <OffsetLink topic={topic} partition={partition} offset={String(firstUnreadOffset)}>
      {age}
    </OffsetLink>
  );
}

interface Problem {
  readonly label: string;
  readonly hint: string;
}

/** Returns the partition's most serious problem. `start` and `end` are the offsets of its log. */
function findProblem({ committed, start, end, isHeldBack }: Partition): Problem | undefined {
  if (end === null) {
    return { label: 'unavailable', hint: 'The partition has no reachable leader.' };
  }
  if (committed !== null && BigInt(committed) > end) {
    return { label: 'beyond the end', hint: 'The partition does not have the committed offset.' };
  }
  if (isHeldBack) {
    return {
      label: 'open transaction',
      hint: 'With read_committed, consumers wait until it ends.',
    };
  }
  if (committed !== null && start !== null && BigInt(committed) < start) {
    return {
      label: 'before the start',
      hint: 'The records at the committed offset have been deleted.',
    };
  }
  return undefined;
}
