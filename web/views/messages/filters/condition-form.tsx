/** The form above the record list that adds or changes a filter on a field. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  fieldText,
  hasOperand,
  MAX_CONDITIONS,
  OPERATORS,
  type Operator,
} from '../../../../src/base/record-filter';
import { escapeInvisible, formatTimeParts } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { createEscapeHandler, saveFocus } from '../../../lib/keyboard';
import { Button, ComboBox, Select } from '../../../ui';
import { getFieldPath, parseJsonTree } from '../json-tree';
import { getListParam, setListParam } from '../query';
import type { KeyOrValue, Row } from '../types';
import { type ConditionDraft, findConditionError, formatDraft, toDraft } from './condition';

const MAX_SAMPLED_ROWS = 50;
const MAX_SUGGESTED_JSON_FIELDS = 100;
/** The user completes `header.` with the name of a header. */
const BUILT_IN_FIELDS = ['key', 'value', 'header.', 'partition', 'offset', 'timestamp'];
const OPERATOR_OPTIONS = Object.fromEntries(OPERATORS.map((operator) => [operator, operator]));

interface ConditionFormProps {
  /** The condition to change, or `NEW_CONDITION`. */
  condition: string;
  /** The rows of the list, whose fields the form suggests. */
  rows: readonly Row[];
  /** Runs after the user has applied or cancelled the form. */
  onClose: () => void;
}

/** Edits one condition, and stores it in the URL if it is valid. */
export function ConditionForm({ condition, rows, onClose }: ConditionFormProps) {
  const [draft, setDraft] = useState(() => toDraft(condition));
  const [errorMessage, setErrorMessage] = useState<string>();
  const formRef = useRef<HTMLFormElement>(null);
  const hasRows = rows.length > 0;
  // This depends on `hasRows`, not `rows`, so that live rows do not keep changing the suggestions.
  const suggestions = useMemo(() => suggestFields(rows), [hasRows]);

  useLayoutEffect(() => {
    const restoreFocus = saveFocus();
    formRef.current?.querySelector('input')?.focus();
    return restoreFocus;
  }, []);

  const updateDraft = (changes: Partial<ConditionDraft>) => {
    setDraft({ ...draft, ...changes });
    setErrorMessage(undefined);
  };

  const handleSubmit = (event: Event) => {
    event.preventDefault();
    const newCondition = formatDraft(draft);
    const conditions = replaceOrAppend(getListParam('where'), condition, newCondition);
    const problem =
      conditions.length > MAX_CONDITIONS
        ? `The list accepts at most ${MAX_CONDITIONS} filters.`
        : findConditionError(newCondition);
    if (problem !== undefined) {
      setErrorMessage(problem);
      return;
    }
    setListParam('where', conditions);
    onClose();
  };

  return (
    <form
      ref={formRef}
      class="condition"
      aria-label="Filter by a field"
      onSubmit={handleSubmit}
      onKeyDown={createEscapeHandler(onClose)}
    >
      <div class="row">
        <ComboBox
          aria-label="Field"
          placeholder="value.amount"
          required
          value={draft.field}
          suggestions={suggestions}
          onInput={(field) => updateDraft({ field })}
        />
        <Select<Operator>
          label="Comparison"
          value={draft.operator}
          options={OPERATOR_OPTIONS}
          onChange={(operator) => updateDraft({ operator })}
        />
        <OperandInput draft={draft} onInput={(operand) => updateDraft({ operand })} />
        <Button type="submit" kind="primary">
          Apply
        </Button>
        <Button onClick={onClose}>Cancel</Button>
      </div>
      {errorMessage ? (
        <small class="invalid" role="alert">
          {escapeInvisible(errorMessage)}
        </small>
      ) : (
        <FieldExamples />
      )}
    </form>
  );
}

function replaceOrAppend(items: readonly string[], oldItem: string, newItem: string): string[] {
  const index = items.indexOf(oldItem);
  return index < 0 ? [...items, newItem] : items.with(index, newItem);
}

interface OperandInputProps {
  draft: ConditionDraft;
  onInput: (operand: string) => void;
}

function OperandInput({ draft, onInput }: OperandInputProps) {
  const today = formatTimeParts(getServerInfo().nowMs)?.date;
  const isEnabled = hasOperand(draft.operator);
  return (
    <input
      aria-label="Compared with"
      placeholder={draft.field === 'timestamp' ? `${today} 12:00` : 'number or text'}
      disabled={!isEnabled}
      spellcheck={false}
      autocomplete="off"
      value={isEnabled ? draft.operand : ''}
      onInput={(event) => onInput(event.currentTarget.value)}
    />
  );
}

function FieldExamples() {
  return (
    <small>
      For example <code>key</code>, <code>value.customer.id</code>,{' '}
      <code>value.items[*].price</code>, <code>header.source</code>, <code>offset</code> or{' '}
      <code>timestamp</code>. A record must match all filters.
    </small>
  );
}

function suggestFields(rows: readonly Row[]): string[] {
  const jsonFields = rows
    .slice(0, MAX_SAMPLED_ROWS)
    .flatMap((row) => [...listJsonFields(row, 'value'), ...listJsonFields(row, 'key')]);
  const distinctFields = [...new Set(jsonFields)];
  return [...distinctFields.slice(0, MAX_SUGGESTED_JSON_FIELDS), ...BUILT_IN_FIELDS];
}

/** Lists the fields in the preview of a key or value, which may be cut off at any point. */
function listJsonFields(row: Row, source: KeyOrValue): string[] {
  const preview = row[source];
  if (preview === null || preview.encoding === 'bytes') return [];

  const tree = parseJsonTree(preview.text);
  const fields: string[] = [];
  for (const [index, token] of tree.tokens.entries()) {
    const isMemberOrItem = token.step !== undefined;
    if (isMemberOrItem) fields.push(fieldText({ source, path: getFieldPath(tree, index) }));
  }
  return fields;
}
