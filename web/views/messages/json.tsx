/** Shows JSON with one value in each line. Brackets fold, and keys lead to columns and filters. */
import { useState } from 'preact/hooks';
import { isClosing, isOpening, type JsonToken } from '../../../src/base/json-tokens';
import { type Field, fieldText } from '../../../src/base/record-filter';
import { plural } from '../../lib/format';
import { Button, Icon } from '../../ui';
import { conditionError, FieldActions } from './conditions';
import { type JsonTree, unfolded } from './json-tree';
import { Marked, type Marks } from './marks';

const MAX_INDENT = 24;
/** The minimum number of lines for which it offers to fold all. */
const LONG_LINES = 8;

interface JsonProps {
  source: string;
  tree: JsonTree;
  marks: Marks;
  /** What the whole text is. */
  field: Field;
  maxLines: number;
  /** The limit for one key or value. */
  maxCharacters: number;
  onMore: () => void;
}

export function Json({ source, tree, marks, field, maxLines, maxCharacters, onMore }: JsonProps) {
  const { tokens, closers } = tree;
  const [open, setOpen] = useState<number>();
  const [folds, setFolds] = useState({ isAllFolded: false, exceptions: new Set<number>() });
  const { isAllFolded, exceptions } = folds;
  const isEmpty = (index: number) => closers.get(index)?.members === 0;
  const isFolded = (index: number) =>
    closers.has(index) && (isEmpty(index) || (isAllFolded && index > 0) !== exceptions.has(index));
  const toggle = (index: number) => {
    const next = new Set(exceptions);
    if (!next.delete(index)) next.add(index);
    setFolds({ isAllFolded, exceptions: next });
  };
  const { indexes, hasMore } = unfolded(tree, isFolded, maxLines);
  let isCut = false;
  const marked = (text: string, at: number) => {
    isCut ||= text.length > maxCharacters;
    const shown = text.length > maxCharacters ? `${text.slice(0, maxCharacters)}…` : text;
    return <Marked text={shown} marks={marks} at={at} />;
  };
  const actionsOf = (index: number, token: JsonToken) => {
    const own = { ...field, path: tree.pathOf(index) };
    const invalid = conditionError(`${fieldText(own)} exists`);
    if (invalid) return <div class="field-actions">This field is too long or too deep to use.</div>;
    return <FieldActions field={own} operand={isOpening(token) ? undefined : token.text} />;
  };
  const lines = indexes.map((index) => {
    const token = tokens[index] as JsonToken;
    const { key, text, at, depth } = token;
    const closer = isFolded(index) ? closers.get(index) : undefined;
    const last = tokens[closer?.index ?? index] as JsonToken;
    const hidesMark = closer && marks.some(([from = 0, to = 0]) => from < last.at && to > at);
    const summary = closer && plural(closer.members, text === '[' ? 'item' : 'key');
    return (
      <div key={index} style={{ marginLeft: `${2 * Math.min(depth, MAX_INDENT)}ch` }}>
        {closers.has(index) && !isEmpty(index) && (
          <button
            type="button"
            class="fold"
            aria-expanded={!closer}
            aria-label={`Fold ${token.step?.slice(0, 100) ?? 'everything'}`}
            onClick={() => toggle(index)}
          >
            <Icon name="chevron" />
          </button>
        )}
        {key !== undefined && (
          <>
            <button
              type="button"
              class="json-key"
              aria-expanded={index === open}
              title="Use as a column or a filter"
              onClick={() => setOpen(index === open ? undefined : index)}
            >
              {marked(key, source.lastIndexOf(key, at - key.length))}
            </button>
            {': '}
          </>
        )}
        <span class={isOpening(token) || isClosing(token) ? undefined : 'json-value'}>
          {marked(text, at)}
        </span>
        {closer && closer.members > 0 && (
          <button type="button" class="badge" tabIndex={-1} onClick={() => toggle(index)}>
            {hidesMark ? <mark>{summary}</mark> : summary}
          </button>
        )}
        {closer && last.text}
        {last.hasComma && ','}
        {index === open && actionsOf(index, token)}
      </div>
    );
  });
  return (
    <>
      <div class="content json">
        {closers.size > 1 && tokens.length >= LONG_LINES && (
          <Button
            kind="quiet"
            onClick={() => setFolds({ isAllFolded: !isAllFolded, exceptions: new Set() })}
          >
            {isAllFolded ? 'Unfold all' : 'Fold all'}
          </Button>
        )}
        {lines}
      </div>
      {(hasMore || isCut) && <ShowMore onClick={onMore} />}
    </>
  );
}

export const ShowMore = ({ onClick }: { onClick: () => void }) => (
  <div>
    <Button onClick={onClick}>Show more</Button>
  </div>
);
