/**
 * Functions for errors of unknown origin. They do not use `instanceof Error`, because it is false
 * for Node's errors in Jest, which runs tests in a separate context.
 */

/** For example `ENOSPC`; undefined if the error does not come from a system call. */
export function systemErrorCode(error: unknown): string | undefined {
  const code: unknown = isObject(error) ? error.code : undefined;
  return typeof code === 'string' ? code : undefined;
}

/** Whether the process or the machine has too many open files. The disk itself is fine. */
export function isOutOfDescriptors(error: unknown): boolean {
  const code = systemErrorCode(error);
  return code === 'EMFILE' || code === 'ENFILE';
}

/** The message of an error, whatever was thrown. */
export function errorMessage(error: unknown): string {
  const { message, errors } = isObject(error) ? error : {};
  // If a host has several addresses, as `localhost` usually does, a failed connection is an
  // AggregateError without a message of its own.
  if (message === '' && Array.isArray(errors)) return errors.map(errorMessage).join(', ');
  return typeof message === 'string' ? message : String(error);
}

/** Converts whatever was thrown to an Error. */
export function asError(thrown: unknown): Error {
  const isError = isObject(thrown) && typeof thrown.message === 'string';
  return isError ? (thrown as Error) : new Error(String(thrown));
}

const isObject = (
  value: unknown,
): value is { readonly code?: unknown; readonly message?: unknown; readonly errors?: unknown } =>
  typeof value === 'object' && value !== null;
