/** The transactional ids, with the open transactions first. */
import { useState } from 'preact/hooks';
import type { transactions } from '../../../src/tools/console/cluster/transactions';
import { post, type ResponseOf } from '../../lib/api';
import { formatDuration, plural, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { param } from '../../lib/route';
import {
  Age,
  announce,
  Badge,
  Button,
  type Column,
  Detail,
  Empty,
  Facts,
  Form,
  IfWritable,
  Loaded,
  Name,
  None,
  Notice,
  Num,
  ottlaCommand,
  Section,
  Table,
  Time,
  TopicLink,
} from '../../ui';
import { countOf, Filter, open, opened } from './list';
import { ClusterPage } from './page';

type List = ResponseOf<typeof transactions>;
type Transaction = List['listed'][number];

const stateOf = ({ state, isOpen }: Transaction) => (
  <Badge tone={isOpen ? 'accent' : 'neutral'}>{state}</Badge>
);
const idOf = ({ producerId }: Transaction) => <span class="mono">{producerId}</span>;
const number = { isNumber: true, isOptional: true, width: 100 };

const COLUMNS: Column<Transaction>[] = [
  { title: 'Transactional id', cell: (one) => <Name text={one.transactionalId} /> },
  { title: 'State', width: 140, cell: stateOf },
  {
    title: 'Started',
    ...number,
    cell: ({ startMs }) => (startMs < 0 ? <None /> : <Age ms={startMs} />),
  },
  { title: 'Partitions', ...number, cell: (one) => <Num value={one.partitionCount} /> },
  { title: 'Producer id', ...number, cell: idOf },
  { title: 'Epoch', ...number, cell: (one) => <Num value={one.epoch} /> },
];

export function Transactions() {
  const filter = param('filter');
  const read = useRead<List>('/cluster/transactions', { filter });
  const selected = read.data?.listed.find(({ transactionalId }) => transactionalId === opened());
  return (
    <ClusterPage
      toolbar={<Filter label="Search transactional ids" />}
      detail={selected && <TransactionDetail key={selected.transactionalId} {...selected} />}
      footer={read.data && countOf(read.data, 'transactional id')}
    >
      <Loaded read={read}>
        {({ listed, failures }) => (
          <>
            {failures.map(({ nodeId, error }) => (
              <Notice key={nodeId} tone="warning">
                <strong>The transactions of node {nodeId} are missing.</strong> {visible(error)}
              </Notice>
            ))}
            {listed.length === 0 && !filter && failures.length === 0 ? (
              <Empty title="No transactions yet">
                <p>
                  A producer appears here when it starts with a <code>transactional.id</code>.
                </p>
              </Empty>
            ) : (
              <Table
                label="Transactions"
                columns={COLUMNS}
                rows={listed}
                keyOf={({ transactionalId }) => transactionalId}
                selected={opened()}
                onOpen={({ transactionalId }) => open(transactionalId)}
                empty="No transactional id matches."
              />
            )}
          </>
        )}
      </Loaded>
    </ClusterPage>
  );
}

function TransactionDetail(transaction: Transaction) {
  const { transactionalId, startMs, partitions, partitionCount } = transaction;
  // The start of the transaction that the user chose. The producer may begin another one meanwhile.
  const [aborting, setAborting] = useState<number>();
  const isOngoing = transaction.state === 'Ongoing';
  const abort = async () => {
    await post('/cluster/transactions/abort', { transactionalId, startMs: aborting });
    announce(`Aborted the transaction of ${transactionalId}.`);
    setAborting(undefined);
  };
  const actions = isOngoing && (
    <IfWritable>
      <Button onClick={() => setAborting(startMs)}>Abort…</Button>
    </IfWritable>
  );
  const title = <Name text={transactionalId} />;
  return (
    <Detail label="Transaction" title={title} actions={actions} onClose={() => open()}>
      {isOngoing && aborting === startMs && (
        <Form
          submit="Abort transaction"
          isDestructive
          effect={
            `Discards what it has written to ${plural(partitionCount, 'partition')}, and fences ` +
            'its producer. Consumers with read_committed can then continue.'
          }
          command={ottlaCommand(['txns', 'abort', transactionalId])}
          onSubmit={abort}
          onCancel={() => setAborting(undefined)}
        />
      )}
      <Facts
        facts={{
          State: stateOf(transaction),
          Started: startMs >= 0 && <Time ms={startMs} />,
          Timeout: formatDuration(transaction.timeoutMs),
          'Producer id': idOf(transaction),
          Epoch: <Num value={transaction.epoch} />,
        }}
      />
      {partitionCount > 0 && (
        <Section title="Partitions">
          <Table
            label="Partitions of the transaction"
            columns={[
              { title: 'Topic', cell: ({ topic }) => <TopicLink topic={topic} /> },
              { title: 'Partition', width: 90, isNumber: true, cell: (one) => one.partition },
            ]}
            rows={partitions}
            keyOf={({ topic, partition }) => `${topic} ${partition}`}
            maxRows={10}
          />
          {partitionCount > partitions.length && (
            <small>And {plural(partitionCount - partitions.length, 'more partition')}.</small>
          )}
        </Section>
      )}
    </Detail>
  );
}
