/** A form that calls one method of the test controls. */
import type { ComponentProps } from 'preact';
import type { ControlMethod } from '../../../src/tools/console/controls';
import { post } from '../../lib/api';
import { shellCommand } from '../../lib/format';
import { announce, Form } from '../../ui';

export const run = <T,>(method: ControlMethod, args: object) =>
  post<T>('/controls/run', { method, args });

type Props = Omit<ComponentProps<typeof Form>, 'onSubmit' | 'command'> & {
  method: ControlMethod;
  args: object;
  /** The sentence that confirms it, for the result of the method. */
  done: (result: unknown) => string;
};

export function ControlForm({ method, args, done, ...form }: Props) {
  const data = shellCommand(['-d', JSON.stringify(args)]);
  const command = `curl -H "Authorization: Bearer $OTTLA_TOKEN" "$OTTLA_URL/${method}" ${data}`;
  const onSubmit = async () => {
    announce(done(await run(method, args)));
    form.onCancel?.();
  };
  return <Form {...form} command={command} onSubmit={onSubmit} />;
}
