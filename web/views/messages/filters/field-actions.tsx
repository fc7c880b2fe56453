/** The buttons that turn a field of the open record into a column or a filter of the list. */
import { type Field, fieldText, MAX_CONDITIONS } from '../../../../src/base/record-filter';
import { Button } from '../../../ui';
import { addColumn, getListParam, setListParam } from '../query';
import { isValidCondition } from './condition';

interface FieldActionsProps {
  field: Field;
  /** The value of the field as JSON, or undefined if a filter cannot compare it. */
  operand: string | undefined;
}

/** The actions that appear after a click on a JSON key or on the name of a header. */
export function FieldActions({ field, operand }: FieldActionsProps) {
  return (
    <div class="row field-actions">
      <Button icon="plus" onClick={() => addColumn(field)}>
        Show as column
      </Button>
      {operand && <FilterButton field={field} operand={operand} label="Filter by this value" />}
    </div>
  );
}

interface FilterButtonProps {
  field: Field;
  /** The value to compare with, as JSON. */
  operand: string;
  label: string;
}

/**
 * Adds the filter `field = operand`. The button is hidden if the server would reject the condition,
 * or if the list already has the maximum number of filters.
 */
export function FilterButton({ field, operand, label }: FilterButtonProps) {
  const condition = `${fieldText(field)} = ${operand}`;
  const conditions = [...getListParam('where'), condition];
  if (conditions.length > MAX_CONDITIONS || !isValidCondition(condition)) return null;
  return (
    <Button icon="filter" onClick={() => setListParam('where', conditions)}>
      {label}
    </Button>
  );
}
