/** How a handler closes the connection of its client. */
import type { LogFields } from '../platform/platform';

type CloseKind = 'closed' | 'unacknowledged';

/**
 * Closes the client's connection and logs why, with the `fields`. For requests that cannot get an
 * error response. With a `cause` it is logged as an error.
 */
export class CloseConnection extends Error {
  override readonly name = 'CloseConnection';
  readonly fields: LogFields;
  readonly kind: CloseKind;

  constructor(
    reason: string,
    options: { cause?: unknown; fields?: LogFields; kind?: CloseKind } = {},
  ) {
    super(reason, 'cause' in options ? { cause: options.cause } : {});
    this.fields = options.fields ?? {};
    this.kind = options.kind ?? 'closed';
  }
}
