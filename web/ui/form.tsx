/** Forms. They appear in the page, not in pop-ups. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { useAction } from '../lib/hooks';
import { Button, CopyCommand } from './controls';
import { ErrorBox, Notice } from './feedback';

interface FormProps {
  /** The text of the button, for example `Create topic`. It also names the form. */
  submit: string;
  /** If it throws or rejects, the form shows the error. */
  onSubmit: () => unknown;
  /** With this, the form takes the focus, and Escape closes it. */
  onCancel?: () => void;
  /** What will happen, for example `Moves 3 partitions back by 1,204 records.` */
  effect?: ComponentChildren;
  /** The action cannot be undone. Such a form needs an `effect`. */
  isDestructive?: boolean;
  isDisabled?: boolean;
  /** The command line that does the same. */
  command?: string | undefined;
  children?: ComponentChildren;
}

export function Form(props: FormProps) {
  const { submit, onCancel, effect, isDestructive, command } = props;
  const action = useAction(props.onSubmit);
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    if (onCancel === undefined) return undefined;
    const opener = document.activeElement as HTMLElement | null;
    // Never the button that submits: a second Enter must not delete anything.
    form.current?.querySelector<HTMLElement>('input, select, textarea, [name=cancel]')?.focus();
    form.current?.scrollIntoView({ block: 'nearest' });
    return () => opener?.focus();
  }, []);
  // The error pushes the buttons down, maybe out of sight.
  useLayoutEffect(() => {
    if (action.error) form.current?.lastElementChild?.scrollIntoView({ block: 'nearest' });
  }, [action.error]);
  return (
    <form
      ref={form}
      class="form"
      aria-label={submit}
      onSubmit={(event) => {
        event.preventDefault();
        void action.run();
      }}
      onInput={action.clearError}
      onKeyDown={(event) => {
        if (event.key !== 'Escape' || onCancel === undefined) return;
        event.preventDefault();
        onCancel();
      }}
    >
      {props.children}
      {effect && <Notice tone={isDestructive ? 'warning' : 'neutral'}>{effect}</Notice>}
      <ErrorBox error={action.error} />
      <div class="row">
        <Button
          type="submit"
          kind={isDestructive ? 'danger' : 'primary'}
          disabled={props.isDisabled}
          aria-busy={action.isBusy}
        >
          {submit}
        </Button>
        {onCancel && (
          <Button name="cancel" onClick={onCancel}>
            Cancel
          </Button>
        )}
        <span class="spacer" />
        {command && <CopyCommand command={command} />}
      </div>
    </form>
  );
}

/** Gives a label to the control inside it. */
export const Field = ({ label, children }: { label: string; children: ComponentChildren }) => (
  // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
  <label class="field">
    <span>{label}</span>
    {children}
  </label>
);

interface TextFieldProps {
  label: string;
  value: string;
  onInput: (value: string) => void;
  hint?: ComponentChildren;
  placeholder?: string;
  isRequired?: boolean;
  /** Accepts only integers, with this minimum. */
  min?: number;
  /** Makes it a text area with that many lines. */
  rows?: number;
}

export function TextField({ label, hint, min, rows, ...props }: TextFieldProps) {
  const id = useId();
  const common = {
    id,
    value: props.value,
    placeholder: props.placeholder,
    required: props.isRequired,
    spellcheck: false,
    autocomplete: 'off',
    'aria-describedby': hint ? `${id}-hint` : undefined,
    onInput: (event: Event) => props.onInput((event.target as HTMLInputElement).value),
  };
  const input =
    min === undefined ? <input {...common} /> : <input type="number" min={min} {...common} />;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {rows === undefined ? input : <textarea rows={rows} {...common} />}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}
