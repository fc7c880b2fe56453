/** The basic controls, such as buttons and inputs, and `IfWritable`, which hides actions. */
import type {
  ButtonHTMLAttributes,
  ComponentChildren,
  InputHTMLAttributes,
  TargetedKeyboardEvent,
} from 'preact';
import { useId } from 'preact/hooks';
import { getServerInfo } from '../lib/info';
import { useShortcut } from '../lib/keyboard';

/** SVG path data on a grid of 16 by 16 units. */
const ICON_PATHS = {
  check: 'M3 8.5l3.5 3.5L13 4.5',
  chevron: 'M4 6l4 4 4-4',
  close: 'M4 4l8 8M12 4l-8 8',
  copy: 'M5.5 5.5h8v8h-8zM10.5 3V2.5h-8v8H3',
  down: 'M8 3v10M4 9l4 4 4-4',
  filter: 'M2.5 4h11M4.5 8h7M6.5 12h3',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  play: 'M5 3l8 5-8 5z',
  plus: 'M8 3v10M3 8h10',
  search: 'M10.5 10.5L14 14M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9z',
  terminal: 'M3 4.5L6.5 8 3 11.5M8.5 12H13',
  up: 'M8 13V3M4 7l4-4 4 4',
};

export type IconName = keyof typeof ICON_PATHS;

/** A decorative icon in the colour of the text. Screen readers skip it. */
export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={ICON_PATHS[name]} />
    </svg>
  );
}

type ButtonProps = Omit<ButtonHTMLAttributes<HTMLButtonElement>, 'class' | 'className'> & {
  /** `primary` and `danger` are filled, and `quiet` has no border. The default is outlined. */
  kind?: 'primary' | 'danger' | 'quiet' | undefined;
  /** A button with only an icon needs an `aria-label`. */
  icon?: IconName;
};

/** A styled button. Unlike the HTML element, it submits a form only with `type="submit"`. */
export function Button({ kind, icon, children, ...attributes }: ButtonProps) {
  return (
    <button type="button" class={`button ${kind ?? ''}`} {...attributes}>
      {icon && <Icon name={icon} />}
      {children}
    </button>
  );
}

/** Shows its children unless the console is read-only. Put every action inside one. */
export function IfWritable({ children }: { children: ComponentChildren }) {
  return getServerInfo().isReadOnly ? null : children;
}

interface SearchProps {
  /** The placeholder, which is also the accessible name. */
  label: string;
  value: string;
  onInput: (value: string) => void;
  onEnter?: () => void;
}

/**
 * A search box. The `/` key focuses the first one on the page, Escape clears it, and the Down key
 * moves on to the table that it filters.
 */
export function Search({ label, value, onInput, onEnter }: SearchProps) {
  useShortcut('/', selectFirstSearchBox);

  const handleKeyDown = (event: TargetedKeyboardEvent<HTMLInputElement>) => {
    if (event.key === 'Enter') {
      event.preventDefault();
      onEnter?.();
    } else if (event.key === 'Escape' && value !== '') {
      event.preventDefault();
      onInput('');
    } else if (event.key === 'ArrowDown') {
      event.preventDefault();
      // These are the classes of `Section`, `Detail` and `Page` in `layout.tsx`.
      const container = event.currentTarget.closest('.section, .detail, .page');
      container?.querySelector('table')?.focus();
    }
  };

  return (
    <div class="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        spellcheck={false}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
        onKeyDown={handleKeyDown}
      />
      <kbd>/</kbd>
    </div>
  );
}

function selectFirstSearchBox(): void {
  const inputs = [...document.querySelectorAll<HTMLInputElement>('.search input')];
  // A hidden element has no offset parent.
  const firstVisibleInput = inputs.find((input) => input.offsetParent !== null);
  firstVisibleInput?.select();
}

interface CheckboxProps {
  label: string;
  value: boolean;
  onChange: (isChecked: boolean) => void;
}

/** A checkbox with its label on the right. */
export function Checkbox({ label, value, onChange }: CheckboxProps) {
  return (
    <label class="checkbox">
      <input
        type="checkbox"
        checked={value}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      {label}
    </label>
  );
}

interface SelectProps<Value extends string> {
  /** The accessible name. A surrounding `Field` already provides one. */
  label?: string;
  value: Value;
  /** The values to offer, each with its text. To hide a value, omit its key. */
  options: Readonly<Partial<Record<Value, string>>>;
  onChange: (value: Value) => void;
}

/** A drop-down list in the order of `options`. JavaScript sorts integer keys to the front. */
export function Select<Value extends string>({
  label,
  value,
  options,
  onChange,
}: SelectProps<Value>) {
  return (
    <select
      aria-label={label}
      value={value}
      // The element can only report one of the keys of `options`.
      onChange={(event) => onChange(event.currentTarget.value as Value)}
    >
      {Object.entries<string | undefined>(options).map(([optionValue, text]) => (
        <option key={optionValue} value={optionValue}>
          {text}
        </option>
      ))}
    </select>
  );
}

interface ComboBoxProps
  extends Pick<
    InputHTMLAttributes,
    'class' | 'aria-label' | 'placeholder' | 'required' | 'maxLength' | 'onFocus' | 'onBlur'
  > {
  value: string;
  onInput: (value: string) => void;
  suggestions: readonly string[];
}

/** A text input for which the browser offers suggestions while the user types. */
export function ComboBox({ onInput, suggestions, ...attributes }: ComboBoxProps) {
  const listId = useId();
  return (
    <>
      <input
        {...attributes}
        list={listId}
        spellcheck={false}
        autocomplete="off"
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <Suggestions id={listId} values={suggestions} />
    </>
  );
}

interface SuggestionsProps {
  /** The `list` attribute of the input. */
  id: string;
  values: readonly string[];
}

/** The values that the browser suggests while the user types into an input. */
export function Suggestions({ id, values }: SuggestionsProps) {
  return (
    <datalist id={id}>
      {values.map((value) => (
        <option key={value} value={value} />
      ))}
    </datalist>
  );
}
