/** Forms and their labelled fields. Forms appear inside the page, never in pop-ups. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { useAction } from '../lib/hooks';
import { createEscapeHandler, saveFocus } from '../lib/keyboard';
import { Button } from './controls';
import { CopyCommand } from './copy';
import { ErrorBox, Notice } from './feedback';

/**
 * The controls that can get the focus when a form opens. The submit button is not among them, so
 * that pressing Enter twice cannot delete anything.
 */
const INITIAL_FOCUS_SELECTOR = 'input, select, textarea, [name=cancel]';

export interface FormProps {
  /** The text of the submit button, for example `Create topic`. It also names the form. */
  submitLabel: string;
  /** Runs the action. If it throws or rejects, the form shows the error. */
  onSubmit: () => unknown;
  /** Adds a Cancel button. The form then takes the focus when it opens, and Escape cancels it. */
  onCancel?: (() => void) | undefined;
  /** What will happen, for example `Moves 3 partitions back by 1,204 records.` */
  effect?: ComponentChildren;
  /** Marks an action that cannot be undone. Its `effect` then appears as a warning. */
  isDestructive?: boolean;
  /** Disables the submit button. */
  isDisabled?: boolean;
  /** The equivalent command line, which the user can copy. */
  command?: string | undefined;
  children?: ComponentChildren;
}

/** A form for one action. Below the fields, it shows the effect, any error and the buttons. */
export function Form({
  submitLabel,
  onSubmit,
  onCancel,
  effect,
  isDestructive,
  isDisabled,
  command,
  children,
}: FormProps) {
  const action = useAction(onSubmit);
  const formRef = useRef<HTMLFormElement>(null);
  const buttonRowRef = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    if (onCancel === undefined) return undefined;
    const restoreFocus = saveFocus();
    formRef.current?.querySelector<HTMLElement>(INITIAL_FOCUS_SELECTOR)?.focus();
    formRef.current?.scrollIntoView({ block: 'nearest' });
    return restoreFocus;
  }, []);

  // An error pushes the buttons down, possibly out of sight.
  useLayoutEffect(() => {
    if (action.error) buttonRowRef.current?.scrollIntoView({ block: 'nearest' });
  }, [action.error]);

  const handleSubmit = (event: Event) => {
    event.preventDefault();
    void action.run();
  };

  return (
    <form
      ref={formRef}
      class="form"
      aria-label={submitLabel}
      onSubmit={handleSubmit}
      onInput={action.clearError}
      onKeyDown={onCancel && createEscapeHandler(onCancel)}
    >
      {children}
      {effect && <Notice tone={isDestructive ? 'warning' : 'neutral'}>{effect}</Notice>}
      <ErrorBox error={action.error} />
      <div ref={buttonRowRef} class="row">
        <Button
          type="submit"
          kind={isDestructive ? 'danger' : 'primary'}
          disabled={isDisabled}
          aria-busy={action.isBusy}
        >
          {submitLabel}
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

interface FieldProps {
  label: string;
  children: ComponentChildren;
}

/** Gives a label to the control inside it. */
export function Field({ label, children }: FieldProps) {
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: the control is the child
    <label class="field">
      <span>{label}</span>
      {children}
    </label>
  );
}

interface TextFieldProps {
  label: string;
  value: string;
  onInput: (value: string) => void;
  /** An explanation below the input. */
  hint?: ComponentChildren;
  placeholder?: string | undefined;
  isRequired?: boolean;
  /** Makes the field accept only integers, with this minimum. */
  min?: number;
  /** Makes the field a text area with this many lines. It takes precedence over `min`. */
  rows?: number | undefined;
}

/** A labelled input for a line of text, several lines, or an integer. */
export function TextField({
  label,
  value,
  onInput,
  hint,
  placeholder,
  isRequired,
  min,
  rows,
}: TextFieldProps) {
  const id = useId();
  const hintId = `${id}-hint`;
  const attributes = {
    id,
    value,
    placeholder,
    required: isRequired,
    spellcheck: false,
    autocomplete: 'off',
    'aria-describedby': hint ? hintId : undefined,
    onInput: (event: { currentTarget: { value: string } }) => onInput(event.currentTarget.value),
  };

  const renderControl = () => {
    if (rows !== undefined) return <textarea rows={rows} {...attributes} />;
    if (min !== undefined) return <input type="number" min={min} {...attributes} />;
    return <input {...attributes} />;
  };

  // Inside the label of a `Field`, the hint would become part of the accessible name.
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {renderControl()}
      {hint && <small id={hintId}>{hint}</small>}
    </div>
  );
}
