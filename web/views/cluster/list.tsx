/** What the tabs for transactions, ACLs and quotas share: a list that the server filters. */
import { formatNumber, plural } from '../../lib/format';
import { param, setParams } from '../../lib/route';
import { Search } from '../../ui';

export const Filter = ({ label }: { label: string }) => (
  <Search
    label={label}
    value={param('filter') ?? ''}
    onInput={(filter) => setParams({ filter: filter || undefined }, { replace: true })}
  />
);

export function countOf(
  { listed, total }: { listed: readonly unknown[]; total: number },
  of: string,
) {
  if (listed.length === total) return plural(total, of);
  return `${formatNumber(listed.length)} of ${plural(total, of)}. Search to see others.`;
}

/** The key of the row that is open, or `new`. */
export const opened = () => param('open');
export const open = (key?: string) => setParams({ open: key });
