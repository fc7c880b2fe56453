/** The Headers tab of the record pane. */
import { useState } from 'preact/hooks';
import type { Field } from '../../../../src/base/record-filter';
import { formatBytes } from '../../../lib/format';
import { Badge } from '../../../ui';
import { toHex } from '../bytes';
import { isAddressable } from '../filters/condition';
import { FieldActions } from '../filters/field-actions';
import { MarkedText, parseMarks, toHexMarks } from '../marks';
import type { LoadedRecord, Payload, RecordHeader } from '../types';
import { type ParsedPayload, useParsedPayload } from './payload';
import {
  CopyPayloadButton,
  FormatSelect,
  SHOW_MORE_FACTOR,
  ShowMoreButton,
} from './payload-controls';
import { PayloadViewer } from './payload-viewer';

const INITIAL_HEADER_COUNT = 100;
const MAX_NAME_LENGTH = 1000;
const MAX_INLINE_CHARACTERS = 200;
const MAX_INLINE_BYTES = 32;
/** Stands in for a null value, which has the same controls as an empty one. */
const EMPTY_PAYLOAD: Payload = { base64: '', size: 0, isText: true, marks: [], encoding: 'text' };

interface HeaderListProps {
  record: LoadedRecord;
  headers: readonly RecordHeader[];
}

/** Lists the first headers of a record, at least up to the first one that matches the search. */
export function HeaderList({ record, headers }: HeaderListProps) {
  const [requestedCount, setRequestedCount] = useState(INITIAL_HEADER_COUNT);
  if (headers.length === 0) return <p class="muted">This record has no headers.</p>;

  const countThroughFirstMatch = headers.findIndex(isMatchingHeader) + 1;
  const visibleCount = Math.max(requestedCount, countThroughFirstMatch);
  return (
    <>
      <dl class="headers">
        {headers.slice(0, visibleCount).map((header, index) => (
          <HeaderItem key={index} record={record} header={header} />
        ))}
      </dl>
      {visibleCount < headers.length && (
        <ShowMoreButton onClick={() => setRequestedCount(SHOW_MORE_FACTOR * visibleCount)} />
      )}
    </>
  );
}

/** Tells whether the name or the value of a header matches the search or a filter. */
export function isMatchingHeader({ marks: nameMarks, value }: RecordHeader): boolean {
  return nameMarks.length > 0 || (value !== null && value.marks.length > 0);
}

interface HeaderItemProps {
  record: LoadedRecord;
  header: RecordHeader;
}

function HeaderItem({ record, header }: HeaderItemProps) {
  const [showsActions, setShowsActions] = useState(false);
  const payload = useParsedPayload(header.value ?? EMPTY_PAYLOAD);
  const isNull = header.value === null;
  const field: Field = { source: 'header', name: header.key, path: [] };
  const hasActions = isAddressable(field);
  // Plain text seldom needs another format, so the selector appears only with the actions.
  const isPlainText = payload.isText && payload.format === undefined;
  const showsFormatSelect = hasActions && (showsActions || !isPlainText);

  return (
    <div>
      <dt class="mono">
        <button
          type="button"
          aria-expanded={showsActions}
          disabled={!hasActions}
          title="Use as a column or a filter"
          onClick={() => setShowsActions(!showsActions)}
        >
          {header.key === '' && <Badge>empty</Badge>}
          <MarkedText
            text={header.key.slice(0, MAX_NAME_LENGTH)}
            marks={parseMarks(header.marks)}
          />
        </button>
      </dt>
      <dd class="header-line">
        <span class="mono">{isNull ? <Badge>null</Badge> : <InlineValue payload={payload} />}</span>
        {showsFormatSelect && <FormatSelect record={record} field={field} payload={payload} />}
        {payload.size > 0 && <CopyPayloadButton field={field} payload={payload} />}
      </dd>
      {showsActions && (
        <dd class="header-box">
          <FieldActions field={field} operand={isNull ? 'null' : toOperand(payload)} />
        </dd>
      )}
      {needsViewer(payload) && (
        <dd class="header-box">
          <PayloadViewer record={record} field={field} payload={payload} />
        </dd>
      )}
    </div>
  );
}

/** Shows a short value next to its name, or only the size of one that gets a viewer. */
function InlineValue({ payload }: { payload: ParsedPayload }) {
  const { size, isBinary, bytes, text, marks } = payload;
  if (size === 0) return <Badge>empty</Badge>;
  if (needsViewer(payload)) return <span class="muted">{formatBytes(size)}</span>;
  if (isBinary) return <MarkedText text={toHex(bytes)} marks={toHexMarks(marks)} />;
  return <MarkedText text={text} marks={marks} />;
}

/** Tells whether a value needs its own box below the name. */
function needsViewer({ decodeError, isBinary, size, text }: ParsedPayload): boolean {
  if (decodeError !== undefined) return true;
  if (isBinary) return size > MAX_INLINE_BYTES;
  return text.length > MAX_INLINE_CHARACTERS || text.includes('\n');
}

/** Returns the operand for "Filter by this value", which is offered only for text. */
function toOperand({ encoding, text }: ParsedPayload): string | undefined {
  return encoding === 'text' ? JSON.stringify(text) : undefined;
}
