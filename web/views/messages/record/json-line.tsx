/** One line of the JSON viewer: a scalar, a bracket, or a folded object or array, with its key. */
import { invariant } from '../../../../src/base/invariant';
import { isClosing, isOpening } from '../../../../src/base/json-tokens';
import type { Field } from '../../../../src/base/record-filter';
import { pluralize } from '../../../lib/format';
import { Icon } from '../../../ui';
import { isAddressable } from '../filters/condition';
import { FieldActions } from '../filters/field-actions';
import { getFieldPath, getToken, type JsonTree } from '../json-tree';
import { type Mark, MarkedText } from '../marks';

const INDENT_CHARACTERS = 2;
/** Deeper lines are indented no further, so that they still have room. */
const MAX_INDENT_DEPTH = 24;
const MAX_LABEL_KEY_LENGTH = 100;

/** What all lines of a viewer have in common. */
export interface JsonDocument {
  readonly text: string;
  readonly tree: JsonTree;
  /** The matches of the search in `text`. */
  readonly marks: readonly Mark[];
  /** The part of the record that contains this JSON. */
  readonly field: Field;
  /** Keys and values with more characters are truncated. */
  readonly maxTokenLength: number;
}

interface TokenProps {
  json: JsonDocument;
  /** The index of the line's token in `json.tree`. */
  index: number;
}

interface JsonLineProps extends TokenProps {
  /** Hides the members of an object or array. It must be false for any other token. */
  isFolded: boolean;
  onToggleFold: () => void;
  /** Shows the buttons that turn this field into a column or a filter. */
  showsActions: boolean;
  /** Runs when the user clicks the key. */
  onToggleActions: () => void;
}

/** Renders the line that starts with the token at `index`. */
export function JsonLine({
  json,
  index,
  isFolded,
  onToggleFold,
  showsActions,
  onToggleActions,
}: JsonLineProps) {
  const token = getToken(json.tree, index);
  const { key } = token;
  const indent = INDENT_CHARACTERS * Math.min(token.depth, MAX_INDENT_DEPTH);
  const memberCount = json.tree.closingBrackets.get(index)?.memberCount ?? 0;
  // `step` is the token's key or array index, which the root lacks.
  const memberName = token.step?.slice(0, MAX_LABEL_KEY_LENGTH) ?? 'everything';
  const isBracket = isOpening(token) || isClosing(token);

  return (
    <div style={{ marginLeft: `${indent}ch` }}>
      {memberCount > 0 && (
        <button
          type="button"
          class="fold"
          aria-expanded={!isFolded}
          aria-label={`Fold ${memberName}`}
          onClick={onToggleFold}
        >
          <Icon name="chevron" />
        </button>
      )}
      {key !== undefined && (
        <>
          <button
            type="button"
            class="json-key"
            aria-expanded={showsActions}
            title="Use as a column or a filter"
            onClick={onToggleActions}
          >
            <TokenText json={json} text={key} offset={findKeyOffset(json.text, key, token.at)} />
          </button>
          {': '}
        </>
      )}
      <span class={isBracket ? undefined : 'json-value'}>
        <TokenText json={json} text={token.text} offset={token.at} />
      </span>
      {isFolded && <FoldedMembers json={json} index={index} onUnfold={onToggleFold} />}
      {!isFolded && token.hasComma && ','}
      {showsActions && <TokenActions json={json} index={index} />}
    </div>
  );
}

/** Searches backwards from a value, because a token does not record where its key starts. */
function findKeyOffset(jsonText: string, key: string, valueOffset: number): number {
  return jsonText.lastIndexOf(key, valueOffset - key.length);
}

interface TokenTextProps {
  json: JsonDocument;
  text: string;
  /** Where `text` starts in `json.text`. */
  offset: number;
}

function TokenText({ json, text, offset }: TokenTextProps) {
  const { marks, maxTokenLength } = json;
  const displayText = text.length > maxTokenLength ? `${text.slice(0, maxTokenLength)}…` : text;
  return <MarkedText text={displayText} marks={marks} offset={offset} />;
}

interface FoldedMembersProps extends TokenProps {
  onUnfold: () => void;
}

/** Completes a folded line with the number of hidden members and the closing bracket. */
function FoldedMembers({ json, index, onUnfold }: FoldedMembersProps) {
  const closingBracket = json.tree.closingBrackets.get(index);
  invariant(closingBracket !== undefined, 'only an object or array can be folded');
  const openingToken = getToken(json.tree, index);
  const closingToken = getToken(json.tree, closingBracket.index);

  const { memberCount } = closingBracket;
  const summary = pluralize(memberCount, openingToken.text === '[' ? 'item' : 'key');
  const hidesMatch = json.marks.some(
    ({ start, end }) => start < closingToken.at && end > openingToken.at,
  );
  return (
    <>
      {memberCount > 0 && (
        <button type="button" class="badge" tabIndex={-1} onClick={onUnfold}>
          {hidesMatch ? <mark>{summary}</mark> : summary}
        </button>
      )}
      {closingToken.text}
      {closingToken.hasComma && ','}
    </>
  );
}

function TokenActions({ json, index }: TokenProps) {
  const field = { ...json.field, path: getFieldPath(json.tree, index) };
  if (!isAddressable(field)) {
    return <div class="field-actions">This field is too long or too deep to use.</div>;
  }
  const token = getToken(json.tree, index);
  return <FieldActions field={field} operand={isOpening(token) ? undefined : token.text} />;
}
