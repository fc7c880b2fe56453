/** The filters on fields: their form, and the chips of all active searches, filters and columns. */
import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { ArgumentError } from '../../../src/base/argument-error';
import {
  type Field,
  fieldText,
  hasOperand,
  MAX_CONDITIONS,
  OPERATORS,
  type Operator,
  parseCondition,
} from '../../../src/base/record-filter';
import { timeParts, visible } from '../../lib/format';
import { info } from '../../lib/info';
import { Button, Select } from '../../ui';
import type { Row } from './feed';
import { treeOf } from './json-tree';
import { addColumn, listOf, setList } from './query';

const SAMPLE_ROWS = 50;
const MAX_SUGGESTIONS = 100;
const LOCAL_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?$/;
const OPERATOR_OPTIONS = Object.fromEntries(OPERATORS.map((sign) => [sign, sign]));

/** Why the server would reject the filter. Undefined if it would not. */
export function conditionError(condition: string): string | undefined {
  try {
    parseCondition(condition);
    return undefined;
  } catch (error) {
    if (error instanceof ArgumentError) return error.message;
    throw error;
  }
}

/** The fields in the previews of the first rows. */
function suggestionsFrom(rows: readonly Row[]): string[] {
  const fields = rows.slice(0, SAMPLE_ROWS).flatMap((row) =>
    (['value', 'key'] as const).flatMap((source) => {
      const tree = treeOf(row[source]?.encoding === 'bytes' ? '' : (row[source]?.text ?? ''));
      return tree.tokens.flatMap(({ step }, index) =>
        step === undefined ? [] : fieldText({ source, path: tree.pathOf(index) }),
      );
    }),
  );
  const found = [...new Set(fields)].slice(0, MAX_SUGGESTIONS);
  return [...found, 'key', 'value', 'header.', 'partition', 'offset', 'timestamp'];
}

function draftOf(text: string) {
  if (text === '' || conditionError(text))
    return { field: text, operator: '=' as Operator, value: '' };
  const { field, operator, operand, isQuoted } = parseCondition(text);
  const time = field.source === 'timestamp' ? timeParts(Number(operand)) : undefined;
  const value = time ? `${time.date} ${time.time}` : isQuoted ? JSON.stringify(operand) : operand;
  return { field: fieldText(field), operator, value };
}

function textOf({ field, operator, value }: ReturnType<typeof draftOf>): string {
  // The user has typed the whole filter into the first box.
  if (value === '' && !conditionError(field)) return field.trim();
  const [, date, time = '00:00'] = (field === 'timestamp' && LOCAL_TIME.exec(value.trim())) || [];
  const operand = new Date(`${date}T${time}`).toJSON() ?? value.trim();
  return `${field.trim()} ${operator} ${hasOperand(operator) ? operand : ''}`.trim();
}

interface ConditionFormProps {
  /** The filter to change, or the empty string for a new one. */
  edited: string;
  rows: readonly Row[];
  onClose: () => void;
}

export function ConditionForm({ edited, rows, onClose }: ConditionFormProps) {
  const id = useId();
  const first = useRef<HTMLInputElement>(null);
  const [draft, setDraft] = useState(() => draftOf(edited));
  const [invalid, setInvalid] = useState<string>();
  const suggestions = useMemo(() => suggestionsFrom(rows), [rows.length > 0]);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    first.current?.focus();
    return () => opener?.focus();
  }, []);
  const change = (part: Partial<typeof draft>) => {
    setDraft({ ...draft, ...part });
    setInvalid(undefined);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const text = textOf(draft);
    const old = listOf('where');
    const all = old.includes(edited) ? old.with(old.indexOf(edited), text) : [...old, text];
    const tooMany = `The list accepts at most ${MAX_CONDITIONS} filters.`;
    const found = all.length > MAX_CONDITIONS ? tooMany : conditionError(text);
    if (found) return setInvalid(found);
    setList('where', all);
    onClose();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== 'Escape') return;
    event.preventDefault();
    onClose();
  };
  const now = timeParts(info().nowMs);
  return (
    <form class="condition" aria-label="Filter by a field" onSubmit={submit} onKeyDown={onKeyDown}>
      <div class="row">
        <input
          ref={first}
          list={id}
          aria-label="Field"
          placeholder="value.amount"
          required
          spellcheck={false}
          autocomplete="off"
          value={draft.field}
          onInput={(event) => change({ field: event.currentTarget.value })}
        />
        <datalist id={id}>
          {suggestions.map((field) => (
            <option key={field} value={field} />
          ))}
        </datalist>
        <Select<string>
          label="Comparison"
          value={draft.operator}
          options={OPERATOR_OPTIONS}
          onChange={(operator) => change({ operator: operator as Operator })}
        />
        <input
          aria-label="Compared with"
          placeholder={draft.field === 'timestamp' ? `${now?.date} 12:00` : 'number or text'}
          disabled={!hasOperand(draft.operator)}
          spellcheck={false}
          autocomplete="off"
          value={hasOperand(draft.operator) ? draft.value : ''}
          onInput={(event) => change({ value: event.currentTarget.value })}
        />
        <Button type="submit" kind="primary">
          Apply
        </Button>
        <Button onClick={onClose}>Cancel</Button>
      </div>
      {invalid ? (
        <small class="invalid" role="alert">
          {visible(invalid)}
        </small>
      ) : (
        <small>
          For example <code>key</code>, <code>value.customer.id</code>,{' '}
          <code>value.items[*].price</code>, <code>header.source</code>, <code>offset</code> or{' '}
          <code>timestamp</code>. A record must match all filters.
        </small>
      )}
    </form>
  );
}

const CHIPS = { where: 'Filter', columns: 'Column', formats: 'Format' } as const;

export function Chips({ onEdit }: { onEdit: (condition: string) => void }) {
  const chips = (['where', 'columns', 'formats'] as const).flatMap((name) =>
    listOf(name).map((item, at, all) => {
      const text = visible(name === 'formats' ? item.replace(/:(.*)=/, ': $1 as ') : item);
      return (
        <span key={`${name} ${item}`} class="chip">
          <span class="muted">{CHIPS[name]}</span>
          {name === 'where' ? (
            <button type="button" class="preview" title="Change" onClick={() => onEdit(item)}>
              {text}
            </button>
          ) : (
            <span class="preview">{text}</span>
          )}
          <Button
            kind="quiet"
            icon="close"
            aria-label={`Remove the ${CHIPS[name].toLowerCase()} ${text}`}
            onClick={() => setList(name, all.toSpliced(at, 1))}
          />
        </span>
      );
    }),
  );
  return chips.length > 0 ? <div class="row chips">{chips}</div> : null;
}

/** Adds `FIELD = operand`. Shows nothing if that would be too long, or one filter too many. */
export function FilterButton(props: { field: Field; operand: string; label: string }) {
  const condition = `${fieldText(props.field)} = ${props.operand}`;
  const all = [...listOf('where'), condition];
  if (all.length > MAX_CONDITIONS || conditionError(condition)) return null;
  return (
    <Button icon="filter" onClick={() => setList('where', all)}>
      {props.label}
    </Button>
  );
}

/** What a click on the name of a field offers. `operand` is its value in JSON. */
export const FieldActions = ({ field, operand }: { field: Field; operand: string | undefined }) => (
  <div class="row field-actions">
    <Button icon="plus" onClick={() => addColumn(field)}>
      Show as column
    </Button>
    {operand && <FilterButton field={field} operand={operand} label="Filter by this value" />}
  </div>
);
