/**
 * Calls the broker's test controls, which inject faults, stop nodes and move the clock. Every form
 * of the Controls view is a `ControlForm`.
 */
import type { ControlMethod } from '../../../src/tools/console/controls';
import { post } from '../../lib/api';
import { shellCommand } from '../../lib/format';
import { announce, Form, type FormProps } from '../../ui';

/** The named arguments of a method, which the page sends as JSON. */
type ControlArgs = Readonly<Record<string, unknown>>;

interface ControlFormProps extends Omit<FormProps, 'onSubmit' | 'onCancel' | 'command'> {
  method: ControlMethod;
  args: ControlArgs;
  /** Turns the method's result into the sentence that confirms the action. */
  formatConfirmation: (result: unknown) => string;
  /** Adds a Cancel button. Runs when the call has succeeded, or the user has cancelled. */
  onClose?: () => void;
}

/** A form that calls one method of the test controls, and offers the equivalent `curl` command. */
export function ControlForm({
  method,
  args,
  formatConfirmation,
  onClose,
  ...formProps
}: ControlFormProps) {
  const handleSubmit = async () => {
    const result = await callControl(method, args);
    announce(formatConfirmation(result));
    onClose?.();
  };

  return (
    <Form
      {...formProps}
      command={buildCurlCommand(method, args)}
      onSubmit={handleSubmit}
      onCancel={onClose}
    />
  );
}

/** Calls a method of the test controls and returns its result. Rejects if the request fails. */
export function callControl(method: ControlMethod, args: ControlArgs): Promise<unknown> {
  return post('/controls/run', { method, args });
}

function buildCurlCommand(method: ControlMethod, args: ControlArgs): string {
  // Only the body is escaped, because the user's shell must expand the two variables.
  const bodyOption = shellCommand(['-d', JSON.stringify(args)]);
  return `curl -H "Authorization: Bearer $OTTLA_TOKEN" "$OTTLA_URL/${method}" ${bodyOption}`;
}
