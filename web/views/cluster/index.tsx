/** The Cluster view: the nodes and partitions, and tabs for transactions, ACLs and quotas. */
import { Acls } from './acls';
import { Overview } from './overview';
import { currentTab } from './page';
import { Quotas } from './quotas';
import { Transactions } from './transactions';
import './cluster.css';

const PAGES = { nodes: Overview, transactions: Transactions, acls: Acls, quotas: Quotas };

export default function Cluster() {
  const Content = PAGES[currentTab()];
  return <Content />;
}
