/** Shows the text of a schema, or the difference between two. */
import { useMemo, useState } from 'preact/hooks';
import { plural, visible } from '../../lib/format';
import type { Version } from '../../lib/registry';
import { Button } from '../../ui';
import { difference, type Line, linesOf } from './text';

/** How many lines are drawn at first. Each click on "Show more" makes it four times as many. */
const PAGE_LINES = 1000;
const MAX_LINE_LENGTH = 10_000;
/** This many equal lines stay visible on each side of a change. */
const CONTEXT_LINES = 6;
/** A shorter difference is shown whole. */
const SHORT_LINES = 40;
const TAGS = { same: 'div', removed: 'del', added: 'ins' } as const;

type Shown = Line | { readonly kind: 'hidden'; readonly count: number };

function Lines({ lines, onUnfold }: { lines: readonly Shown[]; onUnfold?: () => void }) {
  const [count, setCount] = useState(PAGE_LINES);
  return (
    <>
      <div class={onUnfold ? 'schema-text is-difference' : 'schema-text'}>
        {lines.slice(0, count).map((line, at) => {
          if (line.kind === 'hidden') {
            return (
              <button key={at} type="button" onClick={onUnfold}>
                Show {plural(line.count, 'equal line')}
              </button>
            );
          }
          const Tag = TAGS[line.kind];
          const { text } = line;
          const shown = text.length > MAX_LINE_LENGTH ? `${text.slice(0, MAX_LINE_LENGTH)}…` : text;
          return <Tag key={at}>{visible(shown, { keepLines: true }) || ' '}</Tag>;
        })}
      </div>
      {count < lines.length && (
        <div>
          <Button onClick={() => setCount(4 * count)}>Show more</Button>
        </div>
      )}
    </>
  );
}

export function Source({ schema }: { schema: string }) {
  const lines = useMemo(
    () => linesOf(schema).map((text): Line => ({ kind: 'same', text })),
    [schema],
  );
  return <Lines lines={lines} />;
}

type Text = Pick<Version, 'schema' | 'references' | 'metadata'>;

/** Two versions can differ only in their references or metadata, so these are lines too. */
const withReferences = ({ schema, references = [], metadata }: Text): string[] => [
  ...references.map(({ name, subject, version }) => `// ${name} is ${subject}, version ${version}`),
  ...(metadata ? [`// metadata: ${JSON.stringify(metadata)}`] : []),
  ...linesOf(schema),
];

export function Difference({ before, after }: { before: Text; after: Text }) {
  const [isUnfolded, setUnfolded] = useState(false);
  const lines = useMemo(
    () => difference(withReferences(before), withReferences(after)),
    [before, after],
  );
  const countOf = (wanted: Line['kind']) => lines.filter(({ kind }) => kind === wanted).length;
  if (countOf('same') === lines.length) return <p class="muted">The two schemas are equal.</p>;
  return (
    <>
      <p class="muted">
        {plural(countOf('added'), 'line')} added, {plural(countOf('removed'), 'line')} removed
      </p>
      <Lines
        lines={isUnfolded || lines.length <= SHORT_LINES ? lines : folded(lines)}
        onUnfold={() => setUnfolded(true)}
      />
    </>
  );
}

function folded(lines: readonly Line[]): Shown[] {
  const shown: Shown[] = [];
  for (const [at, line] of lines.entries()) {
    const near = lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    const last = shown.at(-1);
    if (near.some(({ kind }) => kind !== 'same')) shown.push(line);
    else if (last?.kind === 'hidden') shown[shown.length - 1] = { ...last, count: last.count + 1 };
    else shown.push({ kind: 'hidden', count: 1 });
  }
  return shown;
}
