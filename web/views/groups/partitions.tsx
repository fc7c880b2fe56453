/** The lag of a group over time, and in each of its partitions. */
import { formatDuration, formatNumber, plural } from '../../lib/format';
import { href } from '../../lib/route';
import { Amount, Badge, Chart, ClientLink, type Column, None, Num, Table, Unknown } from '../../ui';
import { type Group, PartitionName } from './labels';

type Partition = Group['partitions'][number];

export function Partitions({ group }: { group: Group }) {
  const { partitionCount, members, nowMs, history } = group;
  const partitions = group.partitions.toSorted(
    (one, other) => one.topic.localeCompare(other.topic) || one.partition - other.partition,
  );
  const columns: Column<Partition>[] = [
    {
      title: 'Partition',
      cell: PartitionName,
    },
    {
      title: 'Unread',
      width: 112,
      isNumber: true,
      hint:
        group.type === 'share'
          ? 'The records that are not finished'
          : 'The records after the committed offset',
      cell: ({ unread }) => <Amount value={unread} />,
      sortBy: ({ unread }) => unread?.count ?? null,
    },
    group.type === 'share'
      ? {
          title: 'Locked',
          width: 76,
          isNumber: true,
          hint: 'The offsets that members have received and not yet acknowledged',
          cell: ({ locked }) => <Num value={locked} />,
        }
      : {
          title: 'Behind by',
          width: 124,
          hint: 'The age of the oldest record that the group has not committed',
          cell: (one) => <Behind partition={one} nowMs={nowMs} />,
        },
    {
      title: group.type === 'share' ? 'Start offset' : 'Committed',
      width: group.type === 'share' ? 104 : 90,
      isNumber: true,
      isOptional: true,
      cell: ({ committed }) =>
        committed === null ? (
          <span class="muted">none yet</span>
        ) : (
          <span title={committed}>
            <Num value={committed} />
          </span>
        ),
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
      cell: ({ owners }) => {
        const first = members[owners[0] ?? -1];
        if (first === undefined)
          return members.length < group.summary.members ? <Unknown /> : <None />;
        return (
          <span class="cell">
            <ClientLink clientId={first.clientId} />
            {owners.length > 1 && <span class="muted">+{owners.length - 1}</span>}
          </span>
        );
      },
    },
  ];
  return (
    <>
      {history.points.some(([, count]) => count !== null) && (
        <Chart label={history.isExact ? 'Unread' : 'Unread, up to'} points={history.points} />
      )}
      <Table
        label="Partitions"
        rows={partitions}
        columns={columns}
        keyOf={({ topic, partition }) => `${partition} ${topic}`}
        sortParam="partitions"
        maxRows={12}
        empty="The group has no subscription and no committed offset."
      />
      {partitions.length < partitionCount && (
        <small>
          These are the {formatNumber(partitions.length)} with the most unread records, of{' '}
          {plural(partitionCount, 'partition')}.
        </small>
      )}
    </>
  );
}

function Behind({ partition, nowMs }: { partition: Partition; nowMs: number }) {
  const { committed, start, end, unread, ahead } = partition;
  const warning = (word: string, title: string) => (
    <Badge tone="warning" title={title}>
      {word}
    </Badge>
  );
  if (partition.leader === null) return <span class="muted">does not exist</span>;
  if (end === null) return warning('unavailable', 'The partition has no reachable leader.');
  if (Number(committed) > end)
    return warning('beyond the end', 'The partition does not have the committed offset.');
  if (partition.isHeldBack)
    return warning('open transaction', 'With read_committed, consumers wait until it ends.');
  if (committed !== null && Number(committed) < (start ?? 0))
    return warning('before the start', 'The records at the committed offset have been deleted.');
  if (unread?.count === 0 && !ahead?.open) return <span class="muted">caught up</span>;
  if (ahead?.oldestMs == null) return <Unknown why="The time of the record was not read." />;
  return (
    <a
      class="number"
      title="Show the records from here on"
      href={href('messages', {
        topic: partition.topic,
        partition: partition.partition,
        from: `offset:${committed ?? start}`,
      })}
    >
      {formatDuration(Math.max(0, nowMs - ahead.oldestMs))}
    </a>
  );
}
