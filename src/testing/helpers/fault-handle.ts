/** What `inject` and `hold` return. */
import type { Hold } from '../delivery/types';
import type { Plumbing } from '../plumbing';
import type { TestHelpers } from './types';

type Helpers = Plumbing & Pick<TestHelpers, 'removeFaults'>;

/** A preset sets this global, so that it can check a test's faults on any broker. */
export const afterTest = (run: () => unknown): void =>
  Reflect.get(globalThis, Symbol.for('ottla.checkAfterTest'))?.(run);

/** The promise has the methods too, so that they work with and without `await`. */
export function faultHandle(
  injected: Promise<{ readonly id: number }>,
  helpers: Helpers,
): ReturnType<TestHelpers['inject']> {
  const remove = async (): Promise<void> => helpers.removeFaults((await handle).id);
  const hits = async (): Promise<number> => helpers.faultHits((await handle).id);
  const handle = injected.then(({ id }) => ({ id, remove, hits }));
  afterTest(() =>
    injected.then(
      ({ id }) => helpers.checkFaults(id),
      () => undefined,
    ),
  );
  return Object.assign(handle, { remove, hits });
}

export async function holdHandle(
  held: Promise<{ readonly id: number }>,
  helpers: Helpers,
): Promise<Hold> {
  const { id } = await faultHandle(held, helpers);
  // If the test fails before its release(), its clients could not even stop.
  afterTest(() => helpers.removeFaults(id));
  return {
    id,
    waitForRequests: (count, options) => helpers.waitForHeld(id, count, options),
    release: () => helpers.release(id),
    drop: () => helpers.release(id, { drop: true }),
  };
}
