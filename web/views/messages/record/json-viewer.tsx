/** Shows JSON in the record pane, with one value in each line. Objects and arrays can fold. */
import { useState } from 'preact/hooks';
import { Button } from '../../../ui';
import { getToken, type JsonTree } from '../json-tree';
import { type JsonDocument, JsonLine } from './json-line';
import { ShowMoreButton } from './payload-controls';

const MIN_LINES_FOR_FOLD_ALL = 8;
const ROOT_INDEX = 0;

interface JsonViewerProps {
  json: JsonDocument;
  maxLines: number;
  /** Asks for higher limits, if lines are missing or a key or value is truncated. */
  onShowMore: () => void;
}

/** Renders the first `maxLines` lines that are not hidden inside a folded object or array. */
export function JsonViewer({ json, maxLines, onShowMore }: JsonViewerProps) {
  const { tree, maxTokenLength } = json;
  // The token whose key the user has clicked to show its actions.
  const [selectedIndex, setSelectedIndex] = useState<number>();
  const folding = useFolding(tree);

  const { indexes, hasMoreLines } = findVisibleTokenIndexes(tree, folding, maxLines);
  const hasTruncatedToken = indexes.some((index) => {
    const { key = '', text } = getToken(tree, index);
    return Math.max(key.length, text.length) > maxTokenLength;
  });
  const isNested = tree.closingBrackets.size > 1;
  const offersFoldAll = isNested && tree.tokens.length >= MIN_LINES_FOR_FOLD_ALL;

  return (
    <>
      <div class="content json">
        {offersFoldAll && (
          <Button kind="quiet" onClick={folding.toggleAll}>
            {folding.isAllFolded ? 'Unfold all' : 'Fold all'}
          </Button>
        )}
        {indexes.map((index) => (
          <JsonLine
            key={index}
            json={json}
            index={index}
            isFolded={folding.isFolded(index)}
            onToggleFold={() => folding.toggle(index)}
            showsActions={index === selectedIndex}
            onToggleActions={() => setSelectedIndex(index === selectedIndex ? undefined : index)}
          />
        ))}
      </div>
      {(hasMoreLines || hasTruncatedToken) && <ShowMoreButton onClick={onShowMore} />}
    </>
  );
}

/** Tracks which objects and arrays are folded, by the token index of their opening bracket. */
interface Folding {
  /** Whether everything below the root is folded, apart from what the user has toggled since. */
  readonly isAllFolded: boolean;
  readonly isFolded: (index: number) => boolean;
  readonly toggle: (index: number) => void;
  readonly toggleAll: () => void;
}

function useFolding(tree: JsonTree): Folding {
  const [isAllFolded, setAllFolded] = useState(false);
  const [overrides, setOverrides] = useState<ReadonlyMap<number, boolean>>(new Map());

  const isFolded = (index: number) => {
    const closingBracket = tree.closingBrackets.get(index);
    if (closingBracket === undefined) return false;
    // `{}` and `[]` always stay in one line.
    if (closingBracket.memberCount === 0) return true;
    return overrides.get(index) ?? (isAllFolded && index !== ROOT_INDEX);
  };

  return {
    isAllFolded,
    isFolded,
    toggle: (index) => setOverrides(new Map(overrides).set(index, !isFolded(index))),
    toggleAll() {
      setAllFolded(!isAllFolded);
      setOverrides(new Map());
    },
  };
}

function findVisibleTokenIndexes(tree: JsonTree, folding: Folding, maxLines: number) {
  const indexes: number[] = [];
  let index = ROOT_INDEX;
  while (index < tree.tokens.length && indexes.length < maxLines) {
    indexes.push(index);
    const closingBracket = tree.closingBrackets.get(index);
    if (closingBracket && folding.isFolded(index)) index = closingBracket.index;
    index += 1;
  }
  return { indexes, hasMoreLines: index < tree.tokens.length };
}
