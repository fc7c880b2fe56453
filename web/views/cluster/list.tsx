/**
 * What the tabs for transactions, ACLs and quotas share. Each shows a list that the server filters
 * by the URL parameter `filter`, and a detail pane that the parameter `open` selects.
 */
import { formatNumber, pluralize } from '../../lib/format';
import { getServerInfo } from '../../lib/info';
import { getParam, setParams } from '../../lib/route';
import { Button, IfWritable, Search } from '../../ui';

/** The value of `open` that selects the form for a new entry instead of a row. */
const CREATE_FORM_KEY = 'new';

/** A search box that edits the URL parameter `filter`. */
export function ListSearch({ label }: { label: string }) {
  return (
    <Search
      label={label}
      value={getParam('filter') ?? ''}
      onInput={(text) => setParams({ filter: text || undefined }, { replace: true })}
    />
  );
}

interface ListToolbarProps {
  searchLabel: string;
  /** The text of the button that opens the form for a new entry. */
  createLabel: string;
}

/** The toolbar of a list to which the user can add entries, unless the console is read-only. */
export function ListToolbar({ searchLabel, createLabel }: ListToolbarProps) {
  return (
    <>
      <ListSearch label={searchLabel} />
      <span class="spacer" />
      <IfWritable>
        <Button icon="plus" onClick={() => openDetail(CREATE_FORM_KEY)}>
          {createLabel}
        </Button>
      </IfWritable>
    </>
  );
}

interface TruncatedList {
  /** The rows that the server sent. */
  readonly listed: readonly unknown[];
  /** How many rows match, including those beyond the server's limit. */
  readonly total: number;
}

/** Counts the rows for the footer, and says if the server left some out. `noun` is singular. */
export function formatRowCount({ listed, total }: TruncatedList, noun: string): string {
  if (listed.length === total) return pluralize(total, noun);
  return `${formatNumber(listed.length)} of ${pluralize(total, noun)}. Search to see others.`;
}

/** Returns the key of what the detail pane shows, or undefined if the pane is closed. */
export function getDetailKey(): string | undefined {
  return getParam('open');
}

/** Tells whether to show the form for a new entry. A read-only console ignores links to it. */
export function isCreateFormOpen(): boolean {
  return getDetailKey() === CREATE_FORM_KEY && !getServerInfo().isReadOnly;
}

/** Opens the detail pane for the row with this key. */
export function openDetail(key: string): void {
  setParams({ open: key });
}

/** Closes the detail pane, whether it shows a row or the form for a new entry. */
export function closeDetail(): void {
  setParams({ open: undefined });
}
