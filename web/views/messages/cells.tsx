/** Shows the parts of a record in one line. */
import { plural, visible } from '../../lib/format';
import { Badge, Time } from '../../ui';
import type { Row } from './feed';

/** Null and empty are badges, so that no text can look like them. */
export function Preview({ of, nullText = 'null' }: { of: Row['value']; nullText?: string }) {
  if (of === null) return <Badge>{nullText}</Badge>;
  if (of.size === 0) return <Badge>empty</Badge>;
  if (of.encoding === 'text') return <span class="preview">{visible(of.text)}</span>;
  return (
    <>
      <Badge>
        {of.schemaId === undefined ? plural(of.size, 'byte') : `schema id ${of.schemaId}`}
      </Badge>
      <span class="preview muted">{of.text.replace(/..(?!$)/g, '$& ')}</span>
    </>
  );
}

const OUTCOMES = {
  aborted: ['aborted', 'Consumers with read_committed skip this record.'],
  open: ['open transaction', 'Consumers with read_committed wait here until it ends.'],
  unknown: [
    'outcome unknown',
    'Its transaction has ended. Kafka says how when all earlier ones have ended too.',
  ],
} as const;

/** Says why a consumer may not get this row. Nothing for a normal record. */
export function State({ row }: { row: Row }) {
  const outcome = row.transaction?.outcome ?? 'committed';
  if (row.kind === 'unreadable') return <Badge tone="danger">unreadable batch</Badge>;
  if (row.kind === 'marker') {
    const name = { committed: 'commit', aborted: 'abort', open: 'control', unknown: 'control' };
    return <Badge>{name[row.transaction?.outcome ?? 'unknown']} marker</Badge>;
  }
  if (outcome === 'committed') return null;
  const [word, title] = OUTCOMES[outcome];
  return (
    <Badge tone="warning" title={title}>
      {word}
    </Badge>
  );
}

export const Value = ({ row }: { row: Row }) => (
  <span class="cell">
    <State row={row} />
    {row.kind === 'record' ? (
      <Preview of={row.value} nullText="tombstone" />
    ) : (
      <span class="preview muted">
        {row.problem ?? (row.transaction && `producer ${row.transaction.producerId}`)}
      </span>
    )}
  </span>
);

export const Timestamp = ({ ms, isShort = false }: { ms: string; isShort?: boolean }) =>
  ms === '-1' ? <span class="muted">no timestamp</span> : <Time ms={ms} isShort={isShort} />;

/** A JSON pointer as people write it, for example `items.0.id`. */
export const fieldName = (pointer: string): string =>
  visible(pointer.slice(1).replaceAll('/', '.').replaceAll('~1', '/').replaceAll('~0', '~'));
