/** What `inject` returns. */
import type { TestHelpers } from './types';

/** The promise has the methods too, so that they work with and without `await`. */
export function faultHandle(
  injected: Promise<{ readonly id: number }>,
  helpers: Pick<TestHelpers, 'removeFaults' | 'faultHits'>,
): ReturnType<TestHelpers['inject']> {
  const remove = async (): Promise<void> => helpers.removeFaults((await handle).id);
  const hits = async (): Promise<number> => helpers.faultHits((await handle).id);
  const handle = injected.then(({ id }) => ({ id, remove, hits }));
  return Object.assign(handle, { remove, hits });
}
