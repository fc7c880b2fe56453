/** The frame that every tab of the Cluster view renders around its content. */
import { useLayoutEffect } from 'preact/hooks';
import { buildHref, getParam, navigate } from '../../lib/route';
import { Page, type PageProps, Tabs } from '../../ui';

const TABS = ['nodes', 'transactions', 'acls', 'quotas'] as const;

/** A value of the URL parameter `tab`. */
export type ClusterTab = (typeof TABS)[number];

const DEFAULT_TAB: ClusterTab = 'nodes';

const TAB_TITLES: Record<ClusterTab, string> = {
  nodes: 'Nodes',
  transactions: 'Transactions',
  acls: 'ACLs',
  quotas: 'Quotas',
};

/**
 * Switching tabs mounts a new page, which destroys the tab button that had the keyboard focus.
 * This flag tells the new page to restore the focus, so it has to outlive the component.
 */
let shouldRestoreFocus = false;

/** A `Page` with the title and the tab bar of the Cluster view. */
export function ClusterPage({ children, ...pageProps }: Omit<PageProps, 'title'>) {
  useLayoutEffect(restoreTabFocus, []);

  return (
    <Page title="Cluster" {...pageProps}>
      <Tabs
        label="Parts of the cluster"
        tabs={TAB_TITLES}
        value={getCurrentTab()}
        onChange={switchTab}
      />
      {children}
    </Page>
  );
}

/** Returns the tab that the URL names, or the default if it names none or an unknown one. */
export function getCurrentTab(): ClusterTab {
  return TABS.find((tab) => tab === getParam('tab')) ?? DEFAULT_TAB;
}

/** Navigates to a tab, and drops the search and the selection of the previous one. */
function switchTab(tab: ClusterTab): void {
  shouldRestoreFocus = tab !== getCurrentTab();
  navigate(buildHref('cluster', { tab: tab === DEFAULT_TAB ? undefined : tab }));
}

function restoreTabFocus(): void {
  if (!shouldRestoreFocus) return;
  shouldRestoreFocus = false;
  document.querySelector<HTMLElement>('[role=tab][aria-selected=true]')?.focus();
}
