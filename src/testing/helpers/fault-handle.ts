/**
 * Creates the handles that `inject` and `hold` return. A handle only passes the id of its fault to
 * other helpers, so it works for a broker in this process and in another.
 */
import type { Hold } from '../delivery/types';
import type { Plumbing } from '../plumbing';
import type { FaultHandle, FaultId, TestHelpers } from './types';

type Helpers = Plumbing & Pick<TestHelpers, 'removeFaults'>;
type AfterTestHook = (callback: () => unknown) => void;

/** The presets for test runners set this global, so that they can check faults on any broker. */
const AFTER_TEST_HOOK = Symbol.for('ottla.checkAfterTest');

/**
 * Creates the handle of a fault, and checks after the test that the fault has hit a request.
 * The promise has the handle's methods too, so that they work with and without `await`.
 */
export function createFaultHandle(
  injection: Promise<FaultId>,
  helpers: Helpers,
): Promise<FaultHandle> & Omit<FaultHandle, 'id'> {
  // These chain on `handle`, so that awaiting only a method leaves no rejection unhandled.
  const methods: Omit<FaultHandle, 'id'> = {
    remove: () => handle.then(({ id }) => helpers.removeFaults(id)),
    hits: () => handle.then(({ id }) => helpers.faultHits(id)),
  };
  const handle = injection.then(({ id }) => ({ id, ...methods }));

  runAfterTest(() =>
    injection.then(
      ({ id }) => helpers.checkFaults(id),
      // The test has received this error through the handle, and there is no fault to check.
      () => undefined,
    ),
  );
  return Object.assign(handle, methods);
}

/** Creates the handle of a hold. After the test, the hold is checked like a fault, and ends. */
export async function createHoldHandle(
  injection: Promise<FaultId>,
  helpers: Helpers,
): Promise<Hold> {
  const { id } = await createFaultHandle(injection, helpers);
  // If the test fails before its release(), its clients could not even stop.
  runAfterTest(() => helpers.removeFaults(id));
  return {
    id,
    waitForRequests: (count, options) => helpers.waitForHeld(id, count, options),
    release: () => helpers.release(id),
    drop: () => helpers.release(id, { drop: true }),
  };
}

/** Runs `callback` when the current test ends. Does nothing unless a preset has set the hook. */
export function runAfterTest(callback: () => unknown): void {
  const register: AfterTestHook | undefined = Reflect.get(globalThis, AFTER_TEST_HOOK);
  register?.(callback);
}
