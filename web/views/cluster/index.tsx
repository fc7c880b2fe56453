/** The Cluster view: the nodes and partitions, and tabs for transactions, ACLs and quotas. */
import { go, href, param } from '../../lib/route';
import { Tabs } from '../../ui';
import { Acls } from './acls';
import { Overview } from './overview';
import { Quotas } from './quotas';
import { Transactions } from './transactions';
import './cluster.css';

const TITLES = { nodes: 'Nodes', transactions: 'Transactions', acls: 'ACLs', quotas: 'Quotas' };
const PAGES = { nodes: Overview, transactions: Transactions, acls: Acls, quotas: Quotas };
type Tab = keyof typeof TITLES;

export default function Cluster() {
  const tab = (Object.keys(TITLES) as Tab[]).find((one) => one === param('tab')) ?? 'nodes';
  const Content = PAGES[tab];
  const onChange = (next: Tab) => go(href('cluster', { tab: next !== 'nodes' && next }));
  // Each tab is a page of its own. The row of titles stays, so that it keeps the focus.
  return (
    <div class="cluster">
      <Tabs label="Parts of the cluster" tabs={TITLES} value={tab} onChange={onChange} />
      <Content />
    </div>
  );
}
