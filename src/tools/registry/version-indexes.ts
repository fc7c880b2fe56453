/** The two kinds of collections with which the registry's state finds versions quickly. */
import { invariant } from '../../base/invariant';
import type { SubjectVersion, Version } from './model';

/** Maps each key to a set of versions, in the order of their addition. No set is empty. */
export class VersionIndex<Key> {
  readonly #map = new Map<Key, Set<Version>>();
  readonly byKey: ReadonlyMap<Key, ReadonlySet<Version>> = this.#map;

  add(key: Key, version: Version): void {
    const versions = this.#map.get(key) ?? new Set();
    versions.add(version);
    this.#map.set(key, versions);
  }

  /** Removes a version from the set of a key, and removes the key with its last version. */
  remove(key: Key, version: Version): void {
    const versions = this.#map.get(key);
    versions?.delete(version);
    if (versions?.size === 0) this.#map.delete(key);
  }

  /** Returns the version of a key that was added first. */
  getFirst(key: Key): Version | undefined {
    return this.#map.get(key)?.values().next().value;
  }
}

/** Maps each subject to its versions, sorted by their numbers. No list is empty. */
export class VersionLists {
  readonly #map = new Map<string, Version[]>();
  readonly bySubject: ReadonlyMap<string, readonly Version[]> = this.#map;

  /** Finds the version of a subject that has exactly this number. */
  find({ subject, version }: SubjectVersion): Version | undefined {
    const versions = this.#map.get(subject) ?? [];
    const candidate = versions[findPosition(versions, version)];
    return candidate?.version === version ? candidate : undefined;
  }

  /** Inserts a version, or replaces the one with the same number. */
  put(newVersion: Version): void {
    const versions = this.#map.get(newVersion.subject) ?? [];
    const position = findPosition(versions, newVersion.version);
    if (versions[position]?.version === newVersion.version) versions[position] = newVersion;
    else versions.splice(position, 0, newVersion);
    this.#map.set(newVersion.subject, versions);
  }

  /** Removes a version if it is present. */
  remove({ subject, version }: SubjectVersion): void {
    this.removeRange(subject, version, version);
  }

  /** Removes and returns the versions from `firstNumber` to `lastNumber`, inclusive. */
  removeRange(subject: string, firstNumber: number, lastNumber: number): Version[] {
    const versions = this.#map.get(subject) ?? [];
    const start = findPosition(versions, firstNumber);
    const end = findPosition(versions, lastNumber + 1);
    const removedVersions = versions.splice(start, end - start);
    if (versions.length === 0) this.#map.delete(subject);
    return removedVersions;
  }
}

/** Finds, by binary search, the index at which a version is or would be inserted. */
function findPosition(versions: readonly Version[], versionNumber: number): number {
  let low = 0;
  let high = versions.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const candidate = versions[middle];
    invariant(candidate !== undefined, 'a binary search stays within its list');
    if (candidate.version < versionNumber) low = middle + 1;
    else high = middle;
  }
  return low;
}
