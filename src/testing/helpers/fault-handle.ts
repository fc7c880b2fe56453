/** What `inject` returns. */
import type { TestHelpers } from './types';

/** The promise has `remove` too, so that it works with and without `await`. */
export function faultHandle(
  injected: Promise<{ readonly id: number }>,
  helpers: Pick<TestHelpers, 'removeFaults'>,
): ReturnType<TestHelpers['inject']> {
  const remove = async (): Promise<void> => helpers.removeFaults((await handle).id);
  const handle = injected.then(({ id }) => ({ id, remove }));
  return Object.assign(handle, { remove });
}
