/**
 * The voter sets and kraft.version levels in the log, by offset. They apply as soon as they are
 * appended, committed or not, and no longer when the log is truncated below them (KIP-853).
 */
import type { Offset } from '../../base/ids';
import { invariant } from '../../base/invariant';
import type { VoterSet } from './voter-set';

/** The voters and the kraft.version that one batch, or one snapshot, contains. */
export interface QuorumRecords {
  readonly kraftVersion?: { readonly offset: Offset; readonly level: number };
  readonly voters?: { readonly offset: Offset; readonly set: VoterSet };
}

export interface VotersAt {
  readonly offset: Offset;
  readonly voters: VoterSet;
}

export class VoterSetHistory {
  readonly #voters: { offset: Offset; value: VoterSet }[] = [];
  readonly #kraftVersions: { offset: Offset; value: number }[] = [];

  /** `staticVoters` apply as long as the log contains no voters. */
  constructor(readonly staticVoters: VoterSet) {}

  add(records: QuorumRecords): void {
    if (records.kraftVersion !== undefined) {
      push(this.#kraftVersions, records.kraftVersion.offset, records.kraftVersion.level);
    }
    if (records.voters !== undefined) push(this.#voters, records.voters.offset, records.voters.set);
  }

  get lastVoters(): VoterSet {
    return this.#voters.at(-1)?.value ?? this.staticVoters;
  }

  /** Undefined for static voters. The offset is -1 for voters from the bootstrap snapshot. */
  get lastVotersInLog(): VotersAt | undefined {
    const last = this.#voters.at(-1);
    return last && { offset: last.offset, voters: last.value };
  }

  /** 0 as long as the log contains no kraft.version. */
  get lastKraftVersion(): number {
    return this.#kraftVersions.at(-1)?.value ?? 0;
  }

  /** The voters as of this offset (inclusive). */
  votersAt(offset: Offset): VoterSet | undefined {
    return lastAt(this.#voters, offset);
  }

  kraftVersionAt(offset: Offset): number {
    return lastAt(this.#kraftVersions, offset) ?? 0;
  }

  /** The log was truncated and ends at `endOffset` (exclusive). */
  truncateTo(endOffset: Offset): void {
    for (const entries of [this.#voters, this.#kraftVersions]) {
      while ((entries.at(-1)?.offset ?? -1) >= endOffset) entries.pop();
    }
  }

  /** A snapshot covers everything before `startOffset`. Keeps the last values before it. */
  truncateBefore(startOffset: Offset): void {
    for (const entries of [this.#voters, this.#kraftVersions]) {
      while (entries.length > 1 && (entries[1]?.offset ?? startOffset) < startOffset)
        entries.shift();
    }
  }

  /** A snapshot replaced the whole log. */
  reset(records: QuorumRecords): void {
    this.#voters.length = 0;
    this.#kraftVersions.length = 0;
    this.add(records);
  }
}

function lastAt<T>(
  entries: readonly { offset: Offset; value: T }[],
  offset: Offset,
): T | undefined {
  let found: T | undefined;
  for (const entry of entries) if (entry.offset <= offset) found = entry.value;
  return found;
}

function push<T>(entries: { offset: Offset; value: T }[], offset: Offset, value: T): void {
  const last = entries.at(-1);
  invariant(last === undefined || last.offset <= offset, 'control records must come in order');
  entries.push({ offset, value });
}
