/**
 * Registers schemas. Writes are serialized, and a compatibility check can take many seconds. So the
 * check runs before the write, and is retried if its inputs change meanwhile.
 */
import { Mutex } from '../../base/mutex';
import type { SchemaRequest } from './requests';
import { add, type Schemas } from './schemas';
import type { NewVersion, State } from './state';
import type { Store } from './store';
import { modeOf } from './subjects';

export class Registrations {
  /** By subject. Retries run one at a time, or N concurrent registrations would need N² checks. */
  readonly #retries = new Map<string, Mutex>();

  /** Resolves with the new version, or the one that has this schema. Rejects as `schemas` does. */
  async register(store: Store, schemas: Schemas, subject: string, request: SchemaRequest) {
    const attempt = () => this.#attempt(store, schemas, subject, request);
    return (await attempt()) ?? this.#retry(subject, attempt);
  }

  /** Resolves with undefined if the inputs of the decision changed before it was written. */
  async #attempt(store: Store, schemas: Schemas, subject: string, request: SchemaRequest) {
    const state = await store.current();
    const before = inputsOf(state, subject, request);
    const { changes, result } = await schemas.register(state, subject, request);
    if (changes.length === 0) return result;
    return store.write<NewVersion | undefined>((current) => {
      const now = inputsOf(current, subject, request);
      const isSame = now.length === before.length && now.every((item, at) => item === before[at]);
      // The id depends on all other subjects, so it is chosen again.
      return isSame ? add(current, subject, result, request) : { changes: [], result: undefined };
    });
  }

  #retry(subject: string, attempt: () => Promise<NewVersion | undefined>) {
    const untilDone = async (): Promise<NewVersion> => (await attempt()) ?? untilDone();
    const mutex = this.#retries.get(subject) ?? new Mutex();
    this.#retries.set(subject, mutex);
    return mutex.run(untilDone).finally(() => {
      if (!mutex.isLocked) this.#retries.delete(subject);
    });
  }
}

/** What `Schemas.register` reads to check a schema. After a change, at least one item differs. */
function inputsOf(state: State, subject: string, { references }: SchemaRequest): unknown[] {
  const referenced = references.map((reference) =>
    state.find(reference.subject, reference.version),
  );
  return [
    state,
    modeOf(state, subject),
    state.configs.get(subject) ?? state.configs.get(null),
    state.subjects.get(subject)?.at(-1),
    ...state.versions(subject),
    ...referenced.flatMap((stored) => [stored, stored?.deleted]),
  ];
}
