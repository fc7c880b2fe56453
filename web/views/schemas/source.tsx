/**
 * Renders the text of a schema, or the difference between two versions. A schema can be huge, so
 * long lines are truncated, and long texts appear in parts.
 */
import { useMemo, useState } from 'preact/hooks';
import { escapeInvisible, pluralize } from '../../lib/format';
import type { Version } from '../../lib/registry';
import { Button } from '../../ui';
import { type DiffLine, diffLines } from './diff';
import { formatSchemaLines } from './text';

const INITIAL_ROW_LIMIT = 1000;
/** Each click on "Show more" multiplies the row limit by this. */
const ROW_LIMIT_FACTOR = 4;
const MAX_LINE_LENGTH = 10_000;
/** This many equal lines stay visible on each side of a change. */
const CONTEXT_LINES = 6;
/** A difference with at most this many lines is never folded. */
const MAX_UNFOLDED_LINES = 40;
const LINE_TAGS = { same: 'div', removed: 'del', added: 'ins' } as const;

/** Stands for a run of equal lines that are far from any change. */
interface Fold {
  readonly kind: 'fold';
  lineCount: number;
}

type Row = DiffLine | Fold;

/** The pretty-printed text of a schema, or of any other JSON. */
export function SchemaSource({ schema }: { schema: string }) {
  const rows = useMemo(
    () => formatSchemaLines(schema).map((text): Row => ({ kind: 'same', text })),
    [schema],
  );
  return <Listing rows={rows} />;
}

interface SchemaDiffProps {
  older: Version;
  newer: Version;
}

/** The lines that were added and removed between two versions, with some context. */
export function SchemaDiff({ older, newer }: SchemaDiffProps) {
  const [isUnfolded, setUnfolded] = useState(false);
  const lines = useMemo(
    () => diffLines(formatVersionLines(older), formatVersionLines(newer)),
    [older, newer],
  );

  const addedCount = lines.filter(({ kind }) => kind === 'added').length;
  const removedCount = lines.filter(({ kind }) => kind === 'removed').length;
  if (addedCount + removedCount === 0) return <p class="muted">The two schemas are equal.</p>;

  const rows = isUnfolded || lines.length <= MAX_UNFOLDED_LINES ? lines : foldEqualLines(lines);
  return (
    <>
      <p class="muted">
        {pluralize(addedCount, 'line')} added, {pluralize(removedCount, 'line')} removed
      </p>
      <Listing rows={rows} isDiff onUnfold={() => setUnfolded(true)} />
    </>
  );
}

/** Two versions may differ in nothing but references or metadata, so these become lines too. */
function formatVersionLines({ schema, references = [], metadata }: Version): string[] {
  const header = references.map(
    ({ name, subject, version }) => `// ${name} is ${subject}, version ${version}`,
  );
  if (metadata) header.push(`// metadata: ${JSON.stringify(metadata)}`);
  return [...header, ...formatSchemaLines(schema)];
}

function foldEqualLines(lines: readonly DiffLine[]): Row[] {
  const rows: Row[] = [];
  for (const [index, line] of lines.entries()) {
    const context = lines.slice(Math.max(0, index - CONTEXT_LINES), index + CONTEXT_LINES + 1);
    const isNearChange = context.some(({ kind }) => kind !== 'same');
    const lastRow = rows.at(-1);

    if (isNearChange) rows.push(line);
    else if (lastRow?.kind === 'fold') lastRow.lineCount++;
    else rows.push({ kind: 'fold', lineCount: 1 });
  }
  return rows;
}

interface ListingProps {
  rows: readonly Row[];
  /** Adds a margin for the plus and minus signs. */
  isDiff?: boolean;
  /** Runs when the user clicks on any fold. */
  onUnfold?: () => void;
}

function Listing({ rows, isDiff, onUnfold }: ListingProps) {
  const [rowLimit, setRowLimit] = useState(INITIAL_ROW_LIMIT);
  const renderRow = (row: Row, index: number) => {
    if (row.kind !== 'fold') return <SourceLine key={index} line={row} />;
    return (
      <button key={index} type="button" onClick={onUnfold}>
        Show {pluralize(row.lineCount, 'equal line')}
      </button>
    );
  };

  return (
    <>
      <div class={isDiff ? 'schema-text is-difference' : 'schema-text'}>
        {rows.slice(0, rowLimit).map(renderRow)}
      </div>
      {rowLimit < rows.length && (
        <div>
          <Button onClick={() => setRowLimit(ROW_LIMIT_FACTOR * rowLimit)}>Show more</Button>
        </div>
      )}
    </>
  );
}

function SourceLine({ line: { kind, text } }: { line: DiffLine }) {
  const Tag = LINE_TAGS[kind];
  const excerpt = text.length > MAX_LINE_LENGTH ? `${text.slice(0, MAX_LINE_LENGTH)}…` : text;
  // Without the space, an empty line would have no height.
  return <Tag>{escapeInvisible(excerpt, { keepLines: true }) || ' '}</Tag>;
}
