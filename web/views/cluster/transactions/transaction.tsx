/** The types and labels that the table and the detail pane of the Transactions tab share. */
import type { transactions } from '../../../../src/tools/console/cluster/transactions';
import type { ResponseOf } from '../../../lib/api';
import { Badge } from '../../../ui';

/** The response of `/cluster/transactions`. Open transactions come first, oldest first. */
export type TransactionList = ResponseOf<typeof transactions>;

/** A transactional id, with the state of its current or last transaction. */
export type Transaction = TransactionList['listed'][number];

/** Tells whether `startMs` is a time. Kafka reports -1 if no transaction has started. */
export function hasStartTime({ startMs }: Transaction): boolean {
  return startMs >= 0;
}

/** Shows Kafka's name for the state, highlighted while the transaction is open. */
export function TransactionStateBadge({ transaction }: { transaction: Transaction }) {
  return <Badge tone={transaction.isOpen ? 'accent' : 'neutral'}>{transaction.state}</Badge>;
}

/** Shows the producer id without thousands separators, because it is not a quantity. */
export function ProducerId({ transaction }: { transaction: Transaction }) {
  return <span class="mono">{transaction.producerId}</span>;
}
