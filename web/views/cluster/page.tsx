/** The frame of all tabs of the Cluster view. */
import type { ComponentProps } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { go, href, param } from '../../lib/route';
import { Page, Tabs } from '../../ui';

const TITLES = { nodes: 'Nodes', transactions: 'Transactions', acls: 'ACLs', quotas: 'Quotas' };
type Tab = keyof typeof TITLES;

export const currentTab = (): Tab =>
  (Object.keys(TITLES) as Tab[]).find((one) => one === param('tab')) ?? 'nodes';

/** Each tab is a page of its own, so the title that had the focus is replaced. */
let wasChosen = false;

export function ClusterPage({ children, ...page }: Omit<ComponentProps<typeof Page>, 'title'>) {
  useLayoutEffect(() => {
    if (wasChosen) document.querySelector<HTMLElement>('[role=tab][aria-selected=true]')?.focus();
    wasChosen = false;
  }, []);
  const onChange = (next: Tab) => {
    wasChosen = next !== currentTab();
    go(href('cluster', { tab: next !== 'nodes' && next }));
  };
  return (
    <Page title="Cluster" {...page}>
      <Tabs label="Parts of the cluster" tabs={TITLES} value={currentTab()} onChange={onChange} />
      {children}
    </Page>
  );
}
