/**
 * Runs registrations optimistically. Writes are serialized, and a compatibility check can take many
 * seconds. So the check runs before the write, and is repeated if its inputs change meanwhile.
 */
import { Mutex } from '../../base/mutex';
import type { NewVersion } from './model';
import { planNewVersion, planRegistration, type Registration } from './new-versions';
import type { State } from './state';
import type { Store } from './store';
import { resolveConfig, resolveMode } from './subjects';

/** Coordinates the concurrent registrations of one registry. */
export class Registrations {
  /** A subject's retries run one at a time, or N concurrent registrations would need N² checks. */
  readonly #retryMutexes = new Map<string, Mutex>();

  /**
   * Registers a schema. Resolves with its new version, or with the one that already has it. Rejects
   * with an HttpError or a SchemaError.
   */
  async register(store: Store, registration: Registration): Promise<NewVersion> {
    const version = await tryRegister(store, registration);
    if (version !== undefined) return version;

    const { subject } = registration;
    const mutex = this.#retryMutexes.get(subject) ?? new Mutex();
    this.#retryMutexes.set(subject, mutex);
    try {
      return await mutex.run(() => retryUntilRegistered(store, registration));
    } finally {
      if (!mutex.isLocked) this.#retryMutexes.delete(subject);
    }
  }
}

/**
 * The attempts have no limit, because only a concurrent change of the topic causes another one. A
 * timeout of the store, or its closing, ends the loop with an error.
 */
async function retryUntilRegistered(store: Store, registration: Registration): Promise<NewVersion> {
  for (;;) {
    const version = await tryRegister(store, registration);
    if (version !== undefined) return version;
  }
}

/** Resolves with undefined if the inputs of the check changed before the version was written. */
async function tryRegister(
  store: Store,
  registration: Registration,
): Promise<NewVersion | undefined> {
  const state = await store.read();
  const checkedInputs = listCheckInputs(state, registration);
  const plan = await planRegistration(state, registration);
  if (plan.changes.length === 0) return plan.result;

  return store.write<NewVersion | undefined>((currentState) => {
    const currentInputs = listCheckInputs(currentState, registration);
    if (!hasSameItems(checkedInputs, currentInputs)) return { changes: [], result: undefined };
    // The id depends on all other subjects, so it is chosen again.
    return planNewVersion(currentState, registration, plan.result);
  });
}

/**
 * Lists what `planRegistration` reads to check a schema. A change replaces at least one of these
 * items, so they can be compared by identity. Only `deleted` changes in place.
 */
function listCheckInputs(state: State, { subject, request }: Registration): unknown[] {
  const referencedVersions = request.references.map((reference) => state.find(reference));
  return [
    // A new replay of the topic replaces the whole state.
    state,
    resolveMode(state, subject),
    resolveConfig(state, subject),
    // The highest version decides the next number, even if it is soft-deleted.
    state.subjects.get(subject)?.at(-1),
    ...state.listVersions(subject),
    ...referencedVersions,
    ...referencedVersions.map((version) => version?.deleted),
  ];
}

function hasSameItems(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}
