/** The statistics that both the list and the detail of a topic show. */
import { formatNumber, formatRounded } from '../../lib/format';
import { Badge, Num, Unknown } from '../../ui';
import type { Topic } from './data';

const WHY_OFFSETS =
  'The records were not counted. There may be fewer, because transaction markers and the gaps ' +
  'of compaction have offsets too.';

export const Messages = ({ messages, offsets }: Pick<Topic, 'messages' | 'offsets'>) =>
  messages === null && offsets !== null ? (
    <span title={WHY_OFFSETS}>
      <Num value={offsets} />
      <span class="muted"> offsets</span>
    </span>
  ) : (
    <Num value={messages} />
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

export function Health({ offline, underReplicated }: Pick<Topic, 'offline' | 'underReplicated'>) {
  if (offline > 0) return <Badge tone="danger">{formatNumber(offline)} offline</Badge>;
  if (underReplicated === 0) return null;
  return <Badge tone="warning">{formatNumber(underReplicated)} under-replicated</Badge>;
}
