/** The records that the members of a share group have received and not yet acknowledged. */
import { formatDuration, formatNumber } from '../../lib/format';
import { href } from '../../lib/route';
import { ClientLink, type Column, Num, Table } from '../../ui';
import { type Group, PartitionName } from './labels';

type Lock = NonNullable<Group['locks']>[number];

export function Locks({ group: { locks, members } }: { group: Group }) {
  const columns: Column<Lock>[] = [
    { title: 'Partition', cell: PartitionName },
    {
      title: 'Offsets',
      width: 120,
      cell: ({ topic, partition, firstOffset, lastOffset }) => (
        <a
          class="number"
          title="Show the records from here on"
          href={href('messages', { topic, partition, from: `offset:${firstOffset}` })}
        >
          {[...new Set([firstOffset, lastOffset])].map((one) => formatNumber(one)).join('–')}
        </a>
      ),
    },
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
    {
      title: 'Client',
      width: 104,
      cell: ({ member }) => {
        const holder = members[member];
        return holder ? (
          <ClientLink clientId={holder.clientId} />
        ) : (
          <span class="muted">other</span>
        );
      },
    },
  ];
  return (
    <Table
      label="Locks"
      rows={locks ?? []}
      columns={columns}
      keyOf={({ topic, partition, firstOffset }) => `${firstOffset} ${partition} ${topic}`}
      maxRows={12}
      empty="No member holds a record now."
    />
  );
}
