/** The Cluster view: the nodes and partitions, and tabs for transactions, ACLs and quotas. */
import type { ComponentType } from 'preact';
import { AclsTab } from './acls/acls-tab';
import { NodesTab } from './nodes/nodes-tab';
import { type ClusterTab, getCurrentTab } from './page';
import { QuotasTab } from './quotas/quotas-tab';
import { TransactionsTab } from './transactions/transactions-tab';
import './cluster.css';

const TAB_COMPONENTS: Record<ClusterTab, ComponentType> = {
  nodes: NodesTab,
  transactions: TransactionsTab,
  acls: AclsTab,
  quotas: QuotasTab,
};

/** Shows the tab that the URL selects. Each tab loads its own data and renders the whole page. */
export default function Cluster() {
  const CurrentTab = TAB_COMPONENTS[getCurrentTab()];
  return <CurrentTab />;
}
