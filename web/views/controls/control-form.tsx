/**
 * Calls the broker's test controls, which inject faults, stop nodes and move the clock. Every form
 * of the Controls view is a `ControlForm`.
 */
import type { ComponentProps } from 'preact';
import type { ControlMethod } from '../../../src/tools/console/controls';
import { post } from '../../lib/api';
import { shellCommand } from '../../lib/format';
import { announce, Form } from '../../ui';

interface ControlFormProps extends Omit<ComponentProps<typeof Form>, 'onSubmit' | 'command'> {
  method: ControlMethod;
  /** The named arguments of the method, which the form sends as JSON. */
  args: object;
  /** Turns the method's result into the sentence that confirms the action. */
  formatConfirmation: (result: unknown) => string;
}

/**
 * A form that calls one method of the test controls, and offers the equivalent `curl` command.
 * After a successful call it closes itself through `onCancel`, if it has that prop.
 */
export function ControlForm({ method, args, formatConfirmation, ...formProps }: ControlFormProps) {
  const handleSubmit = async () => {
    const result = await callControl(method, args);
    announce(formatConfirmation(result));
    formProps.onCancel?.();
  };

  return <Form {...formProps} command={buildCurlCommand(method, args)} onSubmit={handleSubmit} />;
}

/** Calls a method of the test controls and returns its result. Rejects if the request fails. */
export function callControl(method: ControlMethod, args: object): Promise<unknown> {
  return post('/controls/run', { method, args });
}

function buildCurlCommand(method: ControlMethod, args: object): string {
  // Only the body is escaped, because the user's shell must expand the two variables.
  const bodyOption = shellCommand(['-d', JSON.stringify(args)]);
  return `curl -H "Authorization: Bearer $OTTLA_TOKEN" "$OTTLA_URL/${method}" ${bodyOption}`;
}
