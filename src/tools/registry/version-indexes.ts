/** The two kinds of collections with which the registry's state finds versions quickly. */
import { invariant } from '../../base/invariant';
import type { SubjectVersion, Version } from './model';

/** Maps each key to a set of versions, in the order of their addition. No set is empty. */
export class VersionIndex<Key> extends Map<Key, Set<Version>> {
  /** Adds a version to the set of a key. */
  add(key: Key, version: Version): void {
    const versions = this.get(key) ?? new Set();
    versions.add(version);
    this.set(key, versions);
  }

  /** Removes a version from the set of a key, and removes the key with its last version. */
  remove(key: Key, version: Version): void {
    const versions = this.get(key);
    versions?.delete(version);
    if (versions?.size === 0) this.delete(key);
  }

  /** Returns the version of a key that was added first. */
  getFirst(key: Key): Version | undefined {
    return this.get(key)?.values().next().value;
  }
}

/** Maps each subject to its versions, sorted by their numbers. No list is empty. */
export class VersionLists extends Map<string, Version[]> {
  /** Finds the version of a subject that has exactly this number. */
  find({ subject, version }: SubjectVersion): Version | undefined {
    const versions = this.get(subject) ?? [];
    const candidate = versions[findPosition(versions, version)];
    return candidate?.version === version ? candidate : undefined;
  }

  /** Inserts a version, or replaces the one with the same number. */
  put(newVersion: Version): void {
    const versions = this.get(newVersion.subject) ?? [];
    const position = findPosition(versions, newVersion.version);
    if (versions[position]?.version === newVersion.version) versions[position] = newVersion;
    else versions.splice(position, 0, newVersion);
    this.set(newVersion.subject, versions);
  }

  /** Removes a version if it is present. */
  remove({ subject, version }: SubjectVersion): void {
    this.removeRange(subject, version, version);
  }

  /** Removes and returns the versions with the numbers from `first` to `last`, inclusive. */
  removeRange(subject: string, first: number, last: number): Version[] {
    const versions = this.get(subject) ?? [];
    const start = findPosition(versions, first);
    const end = findPosition(versions, last + 1);
    const removedVersions = versions.splice(start, end - start);
    if (versions.length === 0) this.delete(subject);
    return removedVersions;
  }
}

/** Finds, by binary search, the index at which a version is or would be inserted. */
function findPosition(versions: readonly Version[], number: number): number {
  let low = 0;
  let high = versions.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const candidate = versions[middle];
    invariant(candidate !== undefined, 'a binary search stays within its list');
    if (candidate.version < number) low = middle + 1;
    else high = middle;
  }
  return low;
}
