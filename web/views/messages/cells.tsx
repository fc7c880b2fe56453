/** Shows the parts of a record in one line. */
import { plural, visible } from '../../lib/format';
import { Badge, SubjectLink, Time } from '../../ui';
import type { Row } from './feed';
import { inHex, Marked } from './marks';

/** How much stays visible before the first match, if the column is too narrow for all. */
const LEAD_CHARACTERS = 12;

/** Null and empty are badges, so that no text can look like them. */
export function Preview({ of, nullText = 'null' }: { of: Row['value']; nullText?: string }) {
  if (of === null) return <Badge>{nullText}</Badge>;
  if (of.size === 0 && !(of.schema && of.text)) return <Badge>empty</Badge>;
  const isBytes = of.encoding === 'bytes';
  const text = isBytes ? of.text.replace(/..(?!$)/g, '$& ') : of.text;
  const marks = isBytes ? inHex(of.marks) : of.marks;
  const [first = 0] = marks?.[0] ?? [];
  const cut = first < 2 * LEAD_CHARACTERS ? 0 : first - LEAD_CHARACTERS;
  const rest = <Marked text={text.slice(cut)} marks={marks} at={cut} />;
  return (
    <>
      {of.decodeError && of.schema ? (
        <Badge tone="warning" title={visible(of.decodeError)}>
          not decoded
        </Badge>
      ) : of.decodeError ? (
        <Badge tone="warning" title={`This does not fit the format: ${visible(of.decodeError)}.`}>
          not {of.format}
        </Badge>
      ) : (
        isBytes && <Badge>{plural(of.size, 'byte')}</Badge>
      )}
      <span class={`preview ${isBytes ? 'muted' : ''} ${cut > 0 ? 'split' : ''}`}>
        {of.isExcerpt && '…'}
        {cut > 0 && <span>{visible(text.slice(0, cut))}</span>}
        {cut > 0 ? <span>{rest}</span> : rest}
      </span>
    </>
  );
}

const OUTCOMES = {
  aborted: ['aborted', 'Consumers with read_committed skip this record.'],
  open: ['open transaction', 'Consumers with read_committed wait here until it ends.'],
  unknown: [
    'outcome unknown',
    'The transaction has ended, but its outcome is unknown until all earlier ones end.',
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
    {row.header && (
      <span class="cell header-match" title="This header matches">
        <Preview of={row.header.name} />
        <Preview of={row.header.value} />
      </span>
    )}
    {row.kind === 'record' ? (
      <Preview of={row.value} nullText="tombstone" />
    ) : (
      <span class="preview muted">
        {row.problem ?? (row.transaction && `producer ${row.transaction.producerId}`)}
      </span>
    )}
  </span>
);

/** The schema of the value, or else that of the key. */
export function Schema({ row }: { row: Row }) {
  const { id, subject, version } = (row.value?.schema ?? row.key?.schema) || {};
  if (id === undefined) return null;
  if (subject === undefined) return <span class="preview muted">id {id}</span>;
  return (
    <span class="cell">
      <SubjectLink subject={subject} version={version} />
      <Badge title={`Version ${version}, schema id ${id}`}>v{version}</Badge>
    </span>
  );
}

export const Timestamp = ({ ms, isShort = false }: { ms: string; isShort?: boolean }) =>
  ms === '-1' ? <span class="muted">no timestamp</span> : <Time ms={ms} isShort={isShort} />;
