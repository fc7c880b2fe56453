/** Buttons, the search box, and other controls outside of forms. */
import type { ButtonHTMLAttributes, ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { shellCommand } from '../lib/format';
import { useKey } from '../lib/hooks';
import { info } from '../lib/info';

const ICONS = {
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
type IconName = keyof typeof ICONS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
    <path d={ICONS[name]} />
  </svg>
);

type ButtonProps = ButtonHTMLAttributes<HTMLButtonElement> & {
  kind?: 'primary' | 'danger' | 'quiet' | undefined;
  /** A button with only an icon needs an `aria-label`. */
  icon?: IconName;
};

export const Button = ({ kind, icon, children, ...rest }: ButtonProps) => (
  <button type="button" class={`button ${kind ?? ''}`} {...rest}>
    {icon && <Icon name={icon} />}
    {children}
  </button>
);

/** Shows its children unless the console is read-only. Put every action inside one. */
export const IfWritable = ({ children }: { children: ComponentChildren }) =>
  info().isReadOnly ? null : children;

async function copy(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  // A page from another machine has no clipboard object without TLS.
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill, { once: true });
  if (!document.execCommand('copy')) throw new Error('the browser did not allow copying');
}

interface CopyProps {
  text: string;
  /** For example `Copy the address`. */
  label: string;
  /** Shows the label next to the icon. */
  hasText?: boolean;
  icon?: IconName;
}

export function CopyButton({ text, label, hasText, icon = 'copy' }: CopyProps) {
  const [result, setResult] = useState<'Copied' | 'Could not copy'>();
  useEffect(() => {
    const timer = result && setTimeout(() => setResult(undefined), 1500);
    return () => clearTimeout(timer);
  }, [result]);
  const onClick = () =>
    copy(text).then(
      () => setResult('Copied'),
      () => setResult('Could not copy'),
    );
  const shown = result === undefined ? icon : result === 'Copied' ? 'check' : 'close';
  return (
    <Button kind="quiet" icon={shown} aria-label={label} title={label} onClick={onClick}>
      {hasText && label}
      <span class="unseen" aria-live="polite">
        {result}
      </span>
    </Button>
  );
}

/** Without an address, a command of ottla would act on whatever runs on localhost:9092. */
export const withBootstrapServers = (command: string): string =>
  `${command} ${shellCommand(['-b', info().bootstrapServers])}`;

/** The command line for the arguments after `ottla`, with the address of this cluster. */
export const ottlaCommand = (args: readonly (string | number)[]): string =>
  withBootstrapServers(shellCommand(['ottla', ...args]));

export const CopyCommand = ({ command }: { command: string }) => (
  <CopyButton text={command} label="Copy as command" icon="terminal" hasText />
);

/** Lines to copy, such as a command. */
export const Code = ({ text, label = 'Copy' }: { text: string; label?: string }) => (
  <div class="code">
    <pre>{text}</pre>
    <CopyButton text={text} label={label} />
  </div>
);

interface SearchProps {
  label: string;
  value: string;
  onInput: (value: string) => void;
  onEnter?: () => void;
}

/** The `/` key focuses the page's first search box, and the Down key moves on to the list. */
export function Search({ label, value, onInput, onEnter }: SearchProps) {
  const input = useRef<HTMLInputElement>(null);
  useKey('/', () => {
    const all = [...document.querySelectorAll<HTMLInputElement>('.search input')];
    all.find((one) => one.offsetParent !== null)?.select();
  });
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Enter') onEnter?.();
    else if (event.key === 'Escape' && value !== '') onInput('');
    else if (event.key !== 'ArrowDown') return;
    else
      input.current
        ?.closest('.section, .detail, .page')
        ?.querySelector<HTMLElement>('table')
        ?.focus();
    event.preventDefault();
  };
  return (
    <div class="search">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label={label}
        placeholder={label}
        spellcheck={false}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
        onKeyDown={onKeyDown}
      />
      <kbd>/</kbd>
    </div>
  );
}

export function Checkbox(props: { label: string; value: boolean; onChange(on: boolean): void }) {
  return (
    <label class="checkbox">
      <input
        type="checkbox"
        checked={props.value}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      {props.label}
    </label>
  );
}

interface SelectProps<T extends string> {
  /** Not needed inside a `Field`. */
  label?: string;
  value: T;
  /** The text for each value. */
  options: Readonly<Record<T, string>>;
  onChange: (value: T) => void;
}

export const Select = <T extends string>({ label, value, options, onChange }: SelectProps<T>) => (
  <select
    aria-label={label}
    value={value}
    onChange={(event) => onChange(event.currentTarget.value as T)}
  >
    {Object.entries<string>(options).map(([one, text]) => (
      <option key={one} value={one}>
        {text}
      </option>
    ))}
  </select>
);
