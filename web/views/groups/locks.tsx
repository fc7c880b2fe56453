/**
 * The Locks tab of a share group (KIP-932). A member holds a lock on each record that it has
 * received and not yet acknowledged.
 */
import { formatDuration, formatNumber, formatPartition } from '../../lib/format';
import { ClientLink, type Column, Num, Table } from '../../ui';
import { type Group, type Member, OffsetLink, PartitionName } from './common';

type Lock = NonNullable<Group['locks']>[number];

const MAX_VISIBLE_ROWS = 12;

interface LocksProps {
  locks: readonly Lock[];
  /** The group's members. Each lock names its holder by an index into this list. */
  members: readonly Member[];
}

/** A table with one row for each locked range of offsets. */
export function Locks({ locks, members }: LocksProps) {
  return (
    <Table
      label="Locks"
      rows={locks}
      columns={buildColumns(members)}
      getKey={(lock) => `${lock.firstOffset} ${formatPartition(lock)}`}
      maxRows={MAX_VISIBLE_ROWS}
      empty="No member holds a record now."
    />
  );
}

function buildColumns(members: readonly Member[]): Column<Lock>[] {
  return [
    { title: 'Partition', cell: PartitionName },
    { title: 'Offsets', width: 120, cell: (lock) => <OffsetRange lock={lock} /> },
    {
      title: 'Attempt',
      width: 72,
      isNumber: true,
      isOptional: true,
      hint: 'The delivery count',
      cell: ({ deliveryCount }) => <Num value={deliveryCount} />,
    },
    {
      title: 'Expires in',
      width: 88,
      isNumber: true,
      isOptional: true,
      cell: ({ remainingMs }) => formatDuration(Math.max(0, remainingMs)),
    },
    { title: 'Client', width: 104, cell: (lock) => <Holder member={members[lock.member]} /> },
  ];
}

function OffsetRange({ lock }: { lock: Lock }) {
  const { topic, partition, firstOffset, lastOffset } = lock;
  return (
    <OffsetLink topic={topic} partition={partition} offset={String(firstOffset)}>
      {formatNumber(firstOffset)}
      {lastOffset !== firstOffset && `–${formatNumber(lastOffset)}`}
    </OffsetLink>
  );
}

/** `member` is undefined if the holder is not among the members that the server listed. */
function Holder({ member }: { member: Member | undefined }) {
  if (member === undefined) return <span class="muted">other</span>;
  return <ClientLink clientId={member.clientId} />;
}
