/** Waits in real time for a condition that may throw until it holds. */
import { untilNoError } from '../../compat-tests/support/until';

/**
 * Waits until `condition` returns a value other than false, null and undefined, and returns the
 * value. After a timeout, rejects with the reason why the last attempt has failed.
 */
export function eventually<Value>(
  condition: () => Value | Promise<Value>,
): Promise<NonNullable<Value>> {
  return untilNoError(async () => {
    const value = await condition();
    if (value !== undefined && value !== null && (value as unknown) !== false) return value;
    throw new Error(`timed out waiting for ${condition}`);
  });
}
