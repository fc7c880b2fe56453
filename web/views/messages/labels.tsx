/** The state and the timestamp of a record, as both the list and the record pane show them. */
import { Badge, Time } from '../../ui';
import type { Row } from './types';

/** Kafka's value for a record without a timestamp. 64-bit integers arrive as strings. */
export const NO_TIMESTAMP = '-1';

/** What to call a transaction marker, by the outcome of its transaction. */
const MARKER_LABELS = {
  committed: 'commit marker',
  aborted: 'abort marker',
  open: 'control marker',
  unknown: 'control marker',
};

/** The badge of a record whose transaction is not known to be committed, by its outcome. */
const UNCOMMITTED_STATES = {
  aborted: {
    label: 'aborted',
    explanation: 'Consumers with read_committed skip this record.',
  },
  open: {
    label: 'open transaction',
    explanation: 'Consumers with read_committed wait here until it ends.',
  },
  unknown: {
    label: 'outcome unknown',
    explanation:
      'The transaction has ended, but its outcome is unknown until all earlier ones end.',
  },
};

/** Says why a consumer may not get this row. Shows nothing for a normal record. */
export function StateBadge({ row }: { row: Row }) {
  const outcome = row.transaction?.outcome;
  if (row.kind === 'unreadable') return <Badge tone="danger">unreadable batch</Badge>;
  if (row.kind === 'marker') return <Badge>{MARKER_LABELS[outcome ?? 'unknown']}</Badge>;
  if (outcome === undefined || outcome === 'committed') return null;

  const { label, explanation } = UNCOMMITTED_STATES[outcome];
  return (
    <Badge tone="warning" title={explanation}>
      {label}
    </Badge>
  );
}

interface RecordTimeProps {
  row: Row;
  /** Omits the date if it is today. */
  isShort?: boolean;
}

/** Shows the timestamp of a record, or that it has none. */
export function RecordTime({ row, isShort = false }: RecordTimeProps) {
  if (row.timestamp === NO_TIMESTAMP) return <span class="muted">no timestamp</span>;
  return <Time ms={row.timestamp} isShort={isShort} />;
}
