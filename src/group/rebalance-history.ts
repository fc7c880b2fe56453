/** The recent rebalances of the groups of one partition of `__consumer_offsets`, in memory. */
import type { LastRebalance } from '../protocol/last-rebalance';
import {
  type AwaitedStep,
  type CauseKind,
  formatRebalanceReason,
  type MemberName,
  type MemberSample,
  type Rebalance,
  type RebalanceTimeline,
} from '../protocol/rebalances';

/** Why a group rebalances. */
export interface RebalanceCause {
  readonly kind: CauseKind;
  readonly reason: string;
  readonly clientReason?: Rebalance['clientReason'];
  readonly timeout?: Rebalance['timeout'];
  /** Absent if no member caused it. */
  readonly member?: MemberName | undefined;
}

/** The members that hold up a rebalance. */
export interface AwaitedMembers {
  readonly step: AwaitedStep;
  readonly members: readonly MemberName[];
}

/** What one input adds to the running rebalance. If none runs and none starts, it is ignored. */
export interface RebalanceProgress {
  readonly cause?: RebalanceCause;
  readonly joined?: readonly MemberName[];
  readonly left?: readonly MemberName[];
  /** A wait is over. It began with the rebalance, unless there is `sinceMs`. */
  readonly waited?: (AwaitedMembers & { readonly sinceMs?: number }) | undefined;
  readonly result?: Rebalance['result'];
}

const MAX_PER_GROUP = 30;
/** For all groups together. Clients control the strings and the number of groups. */
const MAX_CHARACTERS = 256 * 1024;
const MAX_MEMBERS = 8;
const MAX_STRING_LENGTH = 200;
const NO_MEMBERS: MemberSample = { count: 0, first: [] };

type Entry = { -readonly [Key in keyof Rebalance]: Rebalance[Key] };

interface History {
  last: LastRebalance;
  readonly counts: Partial<Record<CauseKind, number>>;
  readonly entries: Entry[];
}

export class RebalanceHistory {
  readonly #groups = new Map<string, History>();
  /** The entries of all groups, the oldest first, each with the list that it is in. */
  readonly #all = new Map<Entry, Entry[]>();
  #characters = 0;

  apply(groupId: string, atMs: number, progress: RebalanceProgress): void {
    const { cause, joined = [], left = [], waited, result = null } = progress;
    if (cause !== undefined) this.#start(groupId, atMs, cause);
    const entry = this.#groups.get(groupId)?.entries.at(-1);
    if (entry === undefined || entry.endMs !== null) return;
    this.#characters -= sizeOf(entry);
    entry.joined = withMembers(entry.joined, joined);
    entry.left = withMembers(entry.left, left);
    const ms = atMs - (waited?.sinceMs ?? entry.startMs);
    if (waited?.members[0] !== undefined && ms > (entry.waitedFor?.ms ?? 0)) {
      entry.waitedFor = { ...nameOf(waited.members[0]), step: waited.step, ms };
    }
    if (result !== null) Object.assign(entry, { endMs: atMs, result });
    this.#characters += sizeOf(entry);
    for (const entries of this.#all.values()) {
      if (this.#characters <= MAX_CHARACTERS) break;
      this.#keepNewest(entries, entries.length - 1);
    }
  }
  remove(groupId: string): void {
    this.#keepNewest(this.#groups.get(groupId)?.entries ?? [], 0);
    this.#groups.delete(groupId);
  }

  /** Undefined if this coordinator has seen none. */
  lastOf(groupId: string): LastRebalance | undefined {
    return this.#groups.get(groupId)?.last;
  }

  /** How often the group has rebalanced since this node became its coordinator. */
  countsOf(groupId: string): Readonly<Partial<Record<CauseKind, number>>> {
    return this.#groups.get(groupId)?.counts ?? {};
  }

  timelineOf(groupId: string, awaited: AwaitedMembers | undefined): RebalanceTimeline {
    return {
      rebalances: this.#groups.get(groupId)?.entries.map((entry) => ({ ...entry })) ?? [],
      total: Object.values(this.countsOf(groupId)).reduce((sum, count) => sum + count, 0),
      waitingFor: awaited?.members.length
        ? { ...withMembers(NO_MEMBERS, awaited.members), step: awaited.step }
        : null,
    };
  }

  #start(groupId: string, startMs: number, cause: RebalanceCause): void {
    const { kind, member, timeout = null } = cause;
    const reason = shortened(cause.reason);
    const clientReason = cause.clientReason ? shortened(cause.clientReason) : null;
    const causedBy = member === undefined ? null : nameOf(member);
    const { memberId = '', clientId = '', clientHost = '' } = causedBy ?? {};
    const summary = shortened(formatRebalanceReason({ reason, clientReason }));
    const last = { timestampMs: startMs, memberId, clientId, clientHost, reason: summary };
    const { counts = {}, entries = [] }: Partial<History> = this.#groups.get(groupId) ?? {};
    this.#groups.set(groupId, { last, counts, entries });
    counts[kind] = (counts[kind] ?? 0) + 1;
    const previous = entries.at(-1);
    if (previous?.endMs === null) Object.assign(previous, { endMs: startMs, isInterrupted: true });
    const entry: Entry = {
      startMs,
      endMs: null,
      isInterrupted: false,
      kind,
      reason,
      clientReason,
      timeout,
      causedBy,
      result: null,
      joined: NO_MEMBERS,
      left: NO_MEMBERS,
      waitedFor: null,
    };
    entries.push(entry);
    this.#all.set(entry, entries);
    this.#characters += sizeOf(entry);
    this.#keepNewest(entries, MAX_PER_GROUP);
  }

  #keepNewest(entries: Entry[], count: number): void {
    for (const entry of entries.splice(0, entries.length - count)) {
      this.#all.delete(entry);
      this.#characters -= sizeOf(entry);
    }
  }
}

/** The constants estimate the overhead of the objects that hold the strings. */
function sizeOf(rebalance: Rebalance): number {
  const { reason, clientReason, causedBy, waitedFor, joined, left } = rebalance;
  let size = 200 + reason.length + (clientReason?.length ?? 0);
  for (const member of [causedBy, waitedFor, ...joined.first, ...left.first]) {
    if (member !== null) size += 80 + member.memberId.length + member.clientId.length;
  }
  return size;
}

const withMembers = (some: MemberSample, added: readonly MemberName[]): MemberSample =>
  added.length === 0
    ? some
    : {
        count: some.count + added.length,
        first: [...some.first, ...added.slice(0, MAX_MEMBERS - some.first.length).map(nameOf)],
      };

/** The member itself also holds its subscription and assignment. */
const nameOf = ({ memberId, clientId, clientHost }: MemberName): MemberName => ({
  memberId: shortened(memberId),
  clientId: shortened(clientId),
  clientHost,
});

/** Ids differ at their end. `join` copies, whereas a slice would retain the whole string. */
const shortened = (text: string): string =>
  text.length <= MAX_STRING_LENGTH
    ? text
    : [text.slice(0, MAX_STRING_LENGTH - 41), text.slice(-40)].join('…');
