/** The buttons that turn a field of the open record into a column or a filter of the list. */
import { type Field, fieldText, MAX_CONDITIONS } from '../../../../src/base/record-filter';
import { Button } from '../../../ui';
import { addColumn, getList, setList } from '../query';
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

/** Adds the filter `field = operand`. Shows nothing if that is too long, or one filter too many. */
export function FilterButton({ field, operand, label }: FilterButtonProps) {
  const condition = `${fieldText(field)} = ${operand}`;
  const conditions = [...getList('where'), condition];
  if (conditions.length > MAX_CONDITIONS || !isValidCondition(condition)) return null;
  return (
    <Button icon="filter" onClick={() => setList('where', conditions)}>
      {label}
    </Button>
  );
}
