/** The cells of the record list, which show a key, a value or a schema in a single line. */
import { escapeInvisible, pluralize } from '../../../lib/format';
import { Badge, None, SubjectLink } from '../../../ui';
import { fromHex, toHex } from '../bytes';
import { StateBadge } from '../labels';
import { MarkedText, parseMarks, toHexMarks } from '../marks';
import type { PayloadPreview, Row } from '../types';

/** How much stays visible before the first match, if the column is too narrow for all the text. */
const CONTEXT_CHARACTERS = 12;
/** A match from this position on could be cut off, so the text before it must be able to shrink. */
const LATE_MATCH_START = 2 * CONTEXT_CHARACTERS;

/** Shows the key of a record. The cell is blank for markers and unreadable batches. */
export function KeyCell({ row }: { row: Row }) {
  if (row.kind !== 'record') return null;
  return <span class="cell">{row.key ? <Preview preview={row.key} /> : <None />}</span>;
}

/** Shows the value of a record, after its state and any header that matches the search. */
export function ValueCell({ row }: { row: Row }) {
  const producerLabel = row.transaction && `producer ${row.transaction.producerId}`;
  return (
    <span class="cell">
      <StateBadge row={row} />
      {row.header && (
        <span class="cell header-match" title="This header matches">
          <Preview preview={row.header.name} />
          <Preview preview={row.header.value} />
        </span>
      )}
      {row.kind === 'record' ? (
        <Preview preview={row.value} nullLabel="tombstone" />
      ) : (
        <span class="preview muted">{row.problem ?? producerLabel}</span>
      )}
    </span>
  );
}

/** Shows the subject and version of a record's schema, or its id if the subject is unknown. */
export function SchemaCell({ row }: { row: Row }) {
  const schema = getRowSchema(row);
  if (schema === undefined) return null;

  const { id, subject, version } = schema;
  if (subject === undefined) return <span class="preview muted">id {id}</span>;
  return (
    <span class="cell">
      <SubjectLink subject={subject} version={version} />
      <Badge title={`Version ${version}, schema id ${id}`}>v{version}</Badge>
    </span>
  );
}

/** Returns the schema of the value, or else that of the key. */
export function getRowSchema(row: Row): PayloadPreview['schema'] {
  return row.value?.schema ?? row.key?.schema;
}

interface PreviewProps {
  preview: PayloadPreview | null;
  /** What to call a null payload. */
  nullLabel?: string;
}

/** Shows the start of a payload. Null and empty are badges, so that no text can look like them. */
function Preview({ preview, nullLabel = 'null' }: PreviewProps) {
  if (preview === null) return <Badge>{nullLabel}</Badge>;
  // With its schema in a header, even a payload without bytes can decode to fields.
  const hasDecodedFields = preview.schema !== undefined && preview.text !== '';
  if (preview.size === 0 && !hasDecodedFields) return <Badge>empty</Badge>;
  return (
    <>
      <DecodingBadge preview={preview} />
      <PreviewText preview={preview} />
    </>
  );
}

/** Warns that decoding has failed, or else gives the size of binary data. */
function DecodingBadge({ preview }: { preview: PayloadPreview }) {
  const { decodeError, schema, format, encoding, size } = preview;
  if (!decodeError) return encoding === 'bytes' ? <Badge>{pluralize(size, 'byte')}</Badge> : null;

  const reason = escapeInvisible(decodeError);
  if (schema) {
    return (
      <Badge tone="warning" title={reason}>
        not decoded
      </Badge>
    );
  }
  return (
    <Badge tone="warning" title={`This does not fit the format: ${reason}.`}>
      not {format}
    </Badge>
  );
}

function PreviewText({ preview }: { preview: PayloadPreview }) {
  const isBinary = preview.encoding === 'bytes';
  // The server sends bytes as hexadecimal digits. Decoding and encoding them adds the spaces.
  const text = isBinary ? toHex(fromHex(preview.text)) : preview.text;
  const serverMarks = parseMarks(preview.marks);
  const marks = isBinary ? toHexMarks(serverMarks) : serverMarks;
  const className = isBinary ? 'preview muted' : 'preview';

  const firstMatchStart = marks[0]?.start ?? 0;
  if (firstMatchStart < LATE_MATCH_START) {
    return (
      <span class={className}>
        {preview.isExcerpt && '…'}
        <MarkedText text={text} marks={marks} />
      </span>
    );
  }

  // The styles shrink the first span before the second, so that a late match stays visible.
  // The index counts UTF-16 code units, so an emoji at exactly this position is cut in two.
  const splitIndex = firstMatchStart - CONTEXT_CHARACTERS;
  return (
    <span class={`${className} split`}>
      {preview.isExcerpt && '…'}
      <span>{escapeInvisible(text.slice(0, splitIndex))}</span>
      <span>
        <MarkedText text={text.slice(splitIndex)} marks={marks} offset={splitIndex} />
      </span>
    </span>
  );
}
