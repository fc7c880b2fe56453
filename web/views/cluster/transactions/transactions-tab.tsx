/** The Transactions tab of the Cluster view, where a user finds transactions that are stuck. */
import { escapeInvisible } from '../../../lib/format';
import { useRead } from '../../../lib/hooks';
import { getParam } from '../../../lib/route';
import { Age, type Column, Empty, Loaded, Name, None, Notice, Num, Table } from '../../../ui';
import { formatRowCount, getDetailKey, ListSearch, openDetail } from '../list';
import { ClusterPage } from '../page';
import {
  hasStartTime,
  ProducerId,
  type Transaction,
  type TransactionList,
  TransactionStateBadge,
} from './transaction';
import { TransactionDetail } from './transaction-detail';

const NUMBER_COLUMN = { isNumber: true, isOptional: true, width: 100 };

const COLUMNS: Column<Transaction>[] = [
  { title: 'Transactional id', cell: ({ transactionalId }) => <Name text={transactionalId} /> },
  {
    title: 'State',
    width: 140,
    cell: (transaction) => <TransactionStateBadge transaction={transaction} />,
  },
  {
    title: 'Started',
    ...NUMBER_COLUMN,
    cell: (transaction) =>
      hasStartTime(transaction) ? <Age ms={transaction.startMs} /> : <None />,
  },
  {
    title: 'Partitions',
    ...NUMBER_COLUMN,
    cell: ({ partitionCount }) => <Num value={partitionCount} />,
  },
  {
    title: 'Producer id',
    ...NUMBER_COLUMN,
    cell: (transaction) => <ProducerId transaction={transaction} />,
  },
  { title: 'Epoch', ...NUMBER_COLUMN, cell: ({ epoch }) => <Num value={epoch} /> },
];

/** Lists the transactional ids that match the search, with the open transactions first. */
export function TransactionsTab() {
  const filter = getParam('filter');
  const read = useRead<TransactionList>('/cluster/transactions', { filter });

  const selectedId = getDetailKey();
  const transaction = read.data?.listed.find((row) => row.transactionalId === selectedId);

  return (
    <ClusterPage
      toolbar={<ListSearch label="Search transactional ids" />}
      detail={transaction && <TransactionDetail key={selectedId} transaction={transaction} />}
      footer={read.data && formatRowCount(read.data, 'transactional id')}
    >
      <Loaded read={read}>
        {(list) => <TransactionTable list={list} isSearching={Boolean(filter)} />}
      </Loaded>
    </ClusterPage>
  );
}

function TransactionTable({ list, isSearching }: { list: TransactionList; isSearching: boolean }) {
  // A search, or a broker that did not respond, can hide transactions that do exist.
  const isListComplete = !isSearching && list.failures.length === 0;
  if (isListComplete && list.listed.length === 0) {
    return (
      <Empty title="No transactions yet">
        <p>
          A producer appears here when it starts with a <code>transactional.id</code>.
        </p>
      </Empty>
    );
  }

  return (
    <>
      {list.failures.map(({ nodeId, error }) => (
        <Notice key={nodeId} tone="warning">
          <strong>The transactions of node {nodeId} are missing.</strong> {escapeInvisible(error)}
        </Notice>
      ))}
      <Table
        label="Transactions"
        columns={COLUMNS}
        rows={list.listed}
        getKey={({ transactionalId }) => transactionalId}
        selectedKey={getDetailKey()}
        onOpen={({ transactionalId }) => openDetail(transactionalId)}
        empty="No transactional id matches."
      />
    </>
  );
}
