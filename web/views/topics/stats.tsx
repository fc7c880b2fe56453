/** The statistics that both the list and the detail of a topic show. */
import { formatNumber, formatRounded } from '../../lib/format';
import { Badge, Num, Unknown } from '../../ui';
import type { RatePerSecond, TopicRow } from './data';

const OFFSETS_HINT =
  'The records were not counted. There may be fewer, because transaction markers and the gaps ' +
  'of compaction have offsets too.';

/** The size of a topic or partition. A count is null if it is unknown. */
export type MessageCounts = Pick<TopicRow, 'messages' | 'offsets'>;

/** The number of messages or, if the server has not counted them, the number of offsets. */
export function MessageCount({ messages, offsets }: MessageCounts) {
  if (messages !== null || offsets === null) return <Num value={messages} />;
  return (
    <span title={OFFSETS_HINT}>
      <Num value={offsets} />
      <span class="muted"> offsets</span>
    </span>
  );
}

interface RateProps {
  value: RatePerSecond;
  /** Formats the amount before `/s`. The default is a rounded number. */
  format?: (value: number) => string;
}

/** A rate per second, or a placeholder while it is unknown or still being measured. */
export function Rate({ value, format = formatRounded }: RateProps) {
  if (value === 'unknown') return <Unknown />;
  if (value === 'measuring') {
    return (
      <span class="muted" title="A rate needs two measurements.">
        …
      </span>
    );
  }
  return <span class={value === 0 ? 'number muted' : 'number'}>{format(value)}/s</span>;
}

/** Counts offline partitions, or else under-replicated ones. A healthy topic has no badge. */
export function HealthBadge({
  offline,
  underReplicated,
}: Pick<TopicRow, 'offline' | 'underReplicated'>) {
  if (offline > 0) return <Badge tone="danger">{formatNumber(offline)} offline</Badge>;
  if (underReplicated === 0) return null;
  return <Badge tone="warning">{formatNumber(underReplicated)} under-replicated</Badge>;
}
