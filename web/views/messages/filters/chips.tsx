/** The chips above the record list, one for each active filter, added column and chosen format. */
import { escapeInvisible } from '../../../lib/format';
import { Button } from '../../../ui';
import { getListParam, type ListParam, setListParam } from '../query';

interface ChipsProps {
  /** Runs when the user clicks the text of a filter. */
  onEditCondition: (condition: string) => void;
}

/** Shows the chips for the current URL, or nothing if there are none. */
export function Chips({ onEditCondition }: ChipsProps) {
  const conditions = getListParam('where');
  const columns = getListParam('columns');
  const formats = getListParam('formats');
  if (conditions.length + columns.length + formats.length === 0) return null;

  return (
    <div class="row chips">
      {conditions.map((condition, index) => (
        <Chip
          key={condition}
          kind="Filter"
          text={condition}
          onEdit={() => onEditCondition(condition)}
          onRemove={() => removeItem('where', index)}
        />
      ))}
      {columns.map((field, index) => (
        <Chip
          key={field}
          kind="Column"
          text={field}
          onRemove={() => removeItem('columns', index)}
        />
      ))}
      {formats.map((choice, index) => (
        <Chip
          key={choice}
          kind="Format"
          text={describeFormatChoice(choice)}
          onRemove={() => removeItem('formats', index)}
        />
      ))}
    </div>
  );
}

interface ChipProps {
  kind: 'Filter' | 'Column' | 'Format';
  text: string;
  /** Makes the text a button. */
  onEdit?: () => void;
  onRemove: () => void;
}

function Chip({ kind, text, onEdit, onRemove }: ChipProps) {
  const label = escapeInvisible(text);
  return (
    <span class="chip">
      <span class="muted">{kind}</span>
      {onEdit ? (
        <button type="button" class="preview" title="Change" onClick={onEdit}>
          {label}
        </button>
      ) : (
        <span class="preview">{label}</span>
      )}
      <Button
        kind="quiet"
        icon="close"
        aria-label={`Remove the ${kind.toLowerCase()} ${label}`}
        onClick={onRemove}
      />
    </span>
  );
}

function removeItem(listName: ListParam, index: number): void {
  setListParam(listName, getListParam(listName).toSpliced(index, 1));
}

/** Turns `orders:key=long` into `orders: key as long`. */
function describeFormatChoice(choice: string): string {
  return choice.replace(/:(?<field>.*)=/, ': $<field> as ');
}
