/**
 * Shows the content of a key, value or header as JSON, text or a hex dump. Rendering megabytes at
 * once would freeze the browser, so it starts with the first pages and offers "Show more".
 */
import { useState } from 'preact/hooks';
import { escapeInvisible } from '../../../lib/format';
import { Notice } from '../../../ui';
import { type Mark, MarkedText } from '../marks';
import { HexDump } from './hex-dump';
import { JsonViewer } from './json-viewer';
import type { ParsedPayload, PayloadProps } from './payload';
import { SHOW_MORE_FACTOR, ShowMoreButton } from './payload-controls';

const JSON_LINES_PER_PAGE = 400;
const CHARACTERS_PER_PAGE = 100_000;
const BYTES_PER_PAGE = 4096;
/** To reach the first match of a search, the viewer starts with up to this many pages. */
const MAX_INITIAL_PAGES = 4;
/** A match beyond those pages gets an excerpt with this much text on each side of its start. */
const EXCERPT_CONTEXT_CHARACTERS = 100;

/** Shows a payload, below notices about a failed decoding or a match that is out of sight. */
export function PayloadViewer({ record, field, payload }: PayloadProps) {
  const [requestedPageCount, setRequestedPageCount] = useState(1);
  const [firstMatch] = payload.marks;
  const matchPage = firstMatch ? findPageNumber(payload, firstMatch.start) : 1;
  const minPageCount = matchPage <= MAX_INITIAL_PAGES ? matchPage : 1;
  const pageCount = Math.max(requestedPageCount, minPageCount);

  return (
    <>
      <DecodeErrorNotice record={record} payload={payload} />
      {firstMatch && matchPage > pageCount && (
        <DistantMatchNotice payload={payload} match={firstMatch} />
      )}
      <Pages
        field={field}
        payload={payload}
        pageCount={pageCount}
        onShowMore={() => setRequestedPageCount(SHOW_MORE_FACTOR * pageCount)}
      />
    </>
  );
}

interface PagesProps extends Omit<PayloadProps, 'record'> {
  /** How many pages to render, from the start. */
  pageCount: number;
  onShowMore: () => void;
}

function Pages({ field, payload, pageCount, onShowMore }: PagesProps) {
  const { bytes, text, jsonTree, marks } = payload;
  if (payload.isBinary) {
    const maxBytes = pageCount * BYTES_PER_PAGE;
    return (
      <>
        <HexDump bytes={bytes.subarray(0, maxBytes)} marks={marks} />
        {bytes.length > maxBytes && <ShowMoreButton onClick={onShowMore} />}
      </>
    );
  }

  const maxCharacters = pageCount * CHARACTERS_PER_PAGE;
  if (jsonTree) {
    return (
      <JsonViewer
        json={{ text, tree: jsonTree, marks, field, maxTokenLength: maxCharacters }}
        maxLines={pageCount * JSON_LINES_PER_PAGE}
        onShowMore={onShowMore}
      />
    );
  }
  return (
    <>
      <pre class="content">
        <MarkedText text={text.slice(0, maxCharacters)} marks={marks} keepLines />
      </pre>
      {text.length > maxCharacters && <ShowMoreButton onClick={onShowMore} />}
    </>
  );
}

function DecodeErrorNotice({ record, payload }: Omit<PayloadProps, 'field'>) {
  const { decodeError, schema, format = 'bytes' } = payload;
  if (!decodeError) return null;
  if (schema === undefined) {
    return (
      <Notice tone="warning">
        This does not fit the format {record.formats[format]}: {escapeInvisible(decodeError)}.
      </Notice>
    );
  }

  // If the schema is unknown, the first bytes may only look like a schema id by chance.
  const isSchemaUnknown = schema.type === undefined;
  return (
    <Notice tone="warning">
      This cannot be decoded. {escapeInvisible(decodeError)}
      {isSchemaUnknown && ' If it has no schema, choose its format above.'}
    </Notice>
  );
}

function DistantMatchNotice({ payload, match }: { payload: ParsedPayload; match: Mark }) {
  if (payload.isBinary) return <Notice>The first match comes after what is shown below.</Notice>;

  const excerptStart = Math.max(0, match.start - EXCERPT_CONTEXT_CHARACTERS);
  const excerpt = payload.text.slice(excerptStart, match.start + EXCERPT_CONTEXT_CHARACTERS);
  return (
    <Notice>
      The first match comes after what is shown below:
      <pre>
        …<MarkedText text={excerpt} marks={payload.marks} offset={excerptStart} />…
      </pre>
    </Notice>
  );
}

/**
 * Returns the page that has the byte or character at `position`, counting from 1. For JSON, this is
 * the page of its line, even if `position` is in the truncated part of a very long string.
 */
function findPageNumber(payload: ParsedPayload, position: number): number {
  if (payload.jsonTree) {
    const lineIndex = payload.jsonTree.tokens.findLastIndex((token) => token.at <= position);
    return Math.floor(Math.max(0, lineIndex) / JSON_LINES_PER_PAGE) + 1;
  }
  const pageSize = payload.isBinary ? BYTES_PER_PAGE : CHARACTERS_PER_PAGE;
  return Math.floor(position / pageSize) + 1;
}
