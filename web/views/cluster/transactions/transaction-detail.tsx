/** The detail pane of the Cluster view's Transactions tab. */
import { useState } from 'preact/hooks';
import type { TopicPartition } from '../../../../src/base/ids';
import { post } from '../../../lib/api';
import { formatDuration, formatPartition, pluralize } from '../../../lib/format';
import {
  announce,
  Button,
  buildOttlaCommand,
  type Column,
  Detail,
  Facts,
  Form,
  IfWritable,
  Name,
  Num,
  Section,
  Table,
  Time,
  TopicLink,
} from '../../../ui';
import { closeDetail } from '../list';
import { hasStartTime, ProducerId, type Transaction, TransactionStateBadge } from './transaction';

const PARTITION_COLUMNS: Column<TopicPartition>[] = [
  { title: 'Topic', cell: ({ topic }) => <TopicLink topic={topic} /> },
  { title: 'Partition', width: 90, isNumber: true, cell: ({ partition }) => partition },
];

/** Shows the state and the partitions of a transaction, and lets the user abort an ongoing one. */
export function TransactionDetail({ transaction }: { transaction: Transaction }) {
  const { transactionalId, startMs } = transaction;
  const isOngoing = transaction.state === 'Ongoing';

  // The start time identifies the transaction that the user chose to abort. If the producer begins
  // another one meanwhile, the form closes instead of aborting the wrong transaction.
  const [startMsToAbort, setStartMsToAbort] = useState<number>();
  const isConfirmingAbort = isOngoing && startMsToAbort === startMs;

  const abortButton = isOngoing && (
    <IfWritable>
      <Button onClick={() => setStartMsToAbort(startMs)}>Abort…</Button>
    </IfWritable>
  );

  return (
    <Detail
      label="Transaction"
      title={<Name text={transactionalId} />}
      actions={abortButton}
      onClose={closeDetail}
    >
      {isConfirmingAbort && (
        <AbortForm transaction={transaction} onClose={() => setStartMsToAbort(undefined)} />
      )}
      <Facts
        facts={{
          State: <TransactionStateBadge transaction={transaction} />,
          Started: hasStartTime(transaction) && <Time ms={startMs} />,
          Timeout: formatDuration(transaction.timeoutMs),
          'Producer id': <ProducerId transaction={transaction} />,
          Epoch: <Num value={transaction.epoch} />,
        }}
      />
      {transaction.partitionCount > 0 && <TransactionPartitions transaction={transaction} />}
    </Detail>
  );
}

interface AbortFormProps {
  transaction: Transaction;
  /** Runs when the transaction has been aborted, or the user has cancelled. */
  onClose: () => void;
}

function AbortForm({ transaction, onClose }: AbortFormProps) {
  const { transactionalId, startMs, partitionCount } = transaction;
  const effect =
    `Discards what it has written to ${pluralize(partitionCount, 'partition')}, and fences ` +
    'its producer. Consumers with read_committed can then continue.';

  const abortTransaction = async () => {
    await post('/cluster/transactions/abort', { transactionalId, startMs });
    announce(`Aborted the transaction of ${transactionalId}.`);
    onClose();
  };

  return (
    <Form
      submitLabel="Abort transaction"
      isDestructive
      effect={effect}
      command={buildOttlaCommand(['txns', 'abort', transactionalId])}
      onSubmit={abortTransaction}
      onCancel={onClose}
    />
  );
}

function TransactionPartitions({ transaction }: { transaction: Transaction }) {
  // The server sends only the first partitions of a large transaction.
  const omittedCount = transaction.partitionCount - transaction.partitions.length;

  return (
    <Section title="Partitions">
      <Table
        label="Partitions of the transaction"
        columns={PARTITION_COLUMNS}
        rows={transaction.partitions}
        getKey={formatPartition}
        maxRows={10}
      />
      {omittedCount > 0 && <small>And {pluralize(omittedCount, 'more partition')}.</small>}
    </Section>
  );
}
