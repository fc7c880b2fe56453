/** The figures that both the list and the detail of a topic show. */
import { formatNumber, formatRounded } from '../../lib/format';
import { Badge, Num, Unknown } from '../../ui';
import type { Reader, Topic } from './data';

export const WHY_ABOUT =
  'Counted from offsets. Transaction markers, aborted records and the gaps of compaction ' +
  'have offsets too.';

export const Messages = ({ count }: { count: number | null }) =>
  count ? (
    <span title={WHY_ABOUT}>
      <span class="muted">about </span>
      <Num value={count} />
    </span>
  ) : (
    <Num value={count} />
  );

interface RateProps {
  value: number | null | undefined;
  format?: (value: number) => string;
}

export function Rate({ value, format = formatRounded }: RateProps) {
  if (value === null) return <Unknown />;
  if (value === undefined)
    return (
      <span class="muted" title="A rate needs two measurements.">
        …
      </span>
    );
  return <span class={value === 0 ? 'number muted' : 'number'}>{format(value)}/s</span>;
}

export function Lag({ reader: { lag, isCaughtUp } }: { reader: Reader }) {
  if (lag === null) return <Unknown why="The group has not committed, or a leader is missing." />;
  if (lag === 0 || !isCaughtUp) return <Num value={lag} />;
  return (
    <span title="Only transaction markers are left.">
      <span class="muted">caught up</span> <Num value={lag} />
    </span>
  );
}

export function Health({ offline, underReplicated }: Pick<Topic, 'offline' | 'underReplicated'>) {
  if (offline > 0) return <Badge tone="danger">{formatNumber(offline)} offline</Badge>;
  if (underReplicated === 0) return null;
  return <Badge tone="warning">{formatNumber(underReplicated)} under-replicated</Badge>;
}
