/** The traces of all brokers, and which of them belong to a member. */
import type { TopicPartition } from '../../base/ids';
import { type ClusterClient, partitionName } from '../admin/cluster-client';
import type { Member } from '../admin/groups';
import { inspectAll } from '../admin/inspect';
import {
  type FetchTrace,
  MAX_TRACED_ID,
  type PartitionTrace,
  type Trace,
  type TracesQuery,
} from '../observer/reports/consumer-traces';
import type { ClientName } from '../observer/reports/evidence';
import { groupsOfSender, hasSender, type Sender } from '../observer/reports/fetch-senders';

/** How a member reads one partition. */
export interface Read extends FetchTrace {
  readonly connection: Trace;
  /** It had no committed offset, requested the latest one, and started there. */
  readonly isFromLatest: boolean;
  /** It started at the offset that its request for the latest one returned. */
  readonly isAtLatest: boolean;
  /** The connection may belong to another consumer with the same client id. */
  readonly isAmbiguous: boolean;
}

/** The reports of two brokers are not from the same moment. */
const SKEW_MS = 50;
/** The default client ids of tools. They look up groups and topics too. */
const TOOL_CLIENT_IDS = /^(ottla-(cli|console)$|adminclient-\d)/;

const TOO_MANY = 'there are too many consumers';

export const isOpen = (trace: Trace): boolean => trace.closedAgoMs === null;

/** Several programs on one host can look the same, especially with a default client id. */
export const isSameClient = (one: ClientName, other: ClientName): boolean =>
  one.clientId === other.clientId && one.host === other.host && one.principal === other.principal;

export class Connections {
  readonly #byMemberId = new Map<string, Trace>();
  readonly #partitions = new Map<Trace, Map<string, PartitionTrace>>();

  private constructor(
    /** Open ones come first, and then the newest. */
    readonly all: readonly Trace[],
    /** The time of the brokers, in milliseconds since 1970. */
    readonly nowMs: number,
    /** Why connections may be missing. Undefined if all brokers returned complete reports. */
    readonly whyIncomplete: string | undefined,
  ) {
    for (const one of [...all].reverse()) {
      if (one.memberId !== null) this.#byMemberId.set(one.memberId, one);
    }
  }

  static async query(client: ClusterClient, query: TracesQuery): Promise<Connections> {
    const clientIds = [...new Set(query.clientIds.map((id) => id.slice(0, MAX_TRACED_ID)))];
    const { reports, failures } = await inspectAll(client, {
      ...query,
      kind: 'consumers',
      clientIds,
    });
    const traces = reports
      .flatMap(({ report }) => report.traces)
      .filter((one) => one.memberId !== null || !TOOL_CLIENT_IDS.test(one.clientId))
      .sort((one, other) => +isOpen(other) - +isOpen(one) || one.ageMs - other.ageMs);
    let gap = failures[0]?.message.replace(/\.$/, '');
    if (reports.length === 0) gap ??= 'only ottla reports what clients request and receive';
    if (reports.some(({ report }) => !report.isComplete)) gap ??= TOO_MANY;
    const nowMs = reports[0]?.report.nowMs ?? client.platform.clock.wallMs();
    return new Connections(traces, nowMs, gap);
  }

  /** The same, for a query that had to leave out some client ids. */
  asIncomplete(): Connections {
    return new Connections(this.all, this.nowMs, this.whyIncomplete ?? TOO_MANY);
  }

  /** Whether the connection may belong to the same client as one of the others. */
  mayBeSameClient(trace: Trace, others: readonly Trace[]): boolean {
    return trace.memberId === null && others.some((other) => isSameClient(trace, other));
  }

  /** The connection of a member to its coordinator. */
  of({ memberId }: Pick<Member, 'memberId'>): Trace | undefined {
    return this.#byMemberId.get(memberId.slice(0, MAX_TRACED_ID));
  }

  /** A connection itself, and those of the same client that do not belong to another group. */
  ofSameClient(own: Trace): Trace[] {
    const others = this.all.filter(
      (one) =>
        one !== own && isSameClient(one, own) && (one.memberId === null || one.group === own.group),
    );
    return [own, ...others];
  }

  /** A client that uses the group id without joining, as with `assign()`, and what it fetches. */
  manualConsumer(group: string): { own: Trace; fetched: PartitionTrace[] } | undefined {
    const open = this.all.filter(isOpen);
    for (const own of open) {
      if (own.namedGroup !== group || own.memberId !== null) continue;
      const same = open.filter((trace) => isSameClient(trace, own));
      // The fetches can be those of a member of another group, unless this client commits too.
      if (!own.hasCommitted && same.some(({ memberId }) => memberId)) continue;
      // A member that has left keeps its other connections until it joins again.
      const members = this.all.filter(
        (trace) => trace.group === group && trace.memberId !== null && isSameClient(trace, own),
      );
      const fetched = same
        .filter(({ ageMs }) => members.every(({ closedAgoMs }) => (closedAgoMs ?? 0) > ageMs))
        .flatMap(({ partitions }) => partitions.filter(({ fetch }) => fetch));
      if (fetched.length > 0) return { own, fetched };
    }
    return undefined;
  }

  partitionOf(trace: Trace, wanted: TopicPartition): PartitionTrace | undefined {
    const byName =
      this.#partitions.get(trace) ?? new Map(trace.partitions.map((p) => [partitionName(p), p]));
    this.#partitions.set(trace, byName);
    return byName.get(partitionName(wanted));
  }

  /** `related` is `this.ofSameClient(own)`. `fetch-senders.ts` decides which may be fetching. */
  readOf(
    related: readonly Trace[],
    wanted: TopicPartition,
    hasCommitted: boolean,
  ): Read | undefined {
    const traced = related.map((trace) => ({ trace, at: this.partitionOf(trace, wanted) }));
    const [first] = traced;
    if (first === undefined) return undefined;
    const { trace: member, at: own } = first;
    const fetching = traced
      .flatMap(({ trace, at }) => (at?.fetch && isOpen(trace) ? { ...at.fetch, trace } : []))
      .sort((one, other) => other.firstAgoMs - one.firstAgoMs);
    const owner = ownerOf(member, own);
    const owners = [owner, ...this.#otherOwners(member, wanted)];
    const senders = fetching.map((fetch) => {
      const present = owners.filter(
        ({ offsetRequestedAgoMs }) => fetch.firstAgoMs <= offsetRequestedAgoMs + SKEW_MS,
      );
      const sender = { fetch, groups: groupsOfSender(fetch.first, present) };
      for (const other of present)
        if (sender.groups.includes(other.group)) other.senders.push(sender);
      return sender;
    });
    // A member that has reconnected to its coordinator keeps fetching on an older connection.
    const candidates = senders
      .filter(({ groups }) =>
        owner.senders.length > 0 ? groups.includes(owner.group) : groups.length === 0,
      )
      .map(({ fetch }) => fetch);
    const chosen =
      candidates.find(({ hasReceived }) => hasReceived === hasCommitted) ?? candidates[0];
    if (chosen === undefined) return undefined;
    const { trace, ...best } = chosen;
    // An earlier member of the group may have committed the latest offset without reading anything.
    const hasReadBefore = traced.some(({ at }) => at?.fetch && at.fetch.first < best.first);
    const hasStartedThere = traced.some(
      ({ trace, at }) => !isOpen(trace) && at?.fetch?.first === best.first,
    );
    const hadNoOffset =
      own?.hadNoOffset ||
      (hasStartedThere && !hasReadBefore && traced.some(({ at }) => at?.hadNoOffset));
    const isAtLatest = traced.some(({ at }) => at?.latest === best.first);
    return {
      ...best,
      connection: trace,
      isFromLatest: hadNoOffset && isAtLatest,
      isAtLatest,
      isAmbiguous:
        !hasSender(owner, owners) ||
        candidates.some(
          (one) =>
            one.first !== best.first ||
            one.offset !== best.offset ||
            one.trace.isReadCommitted !== trace.isReadCommitted,
        ),
    };
  }

  /** For each other group, the newest member of this client that looked up the partition. */
  #otherOwners(member: Trace, wanted: TopicPartition) {
    const byGroup = new Map<string | null, ReturnType<typeof ownerOf>>();
    for (const other of this.#byMemberId.values()) {
      if (other.group === member.group || !isOpen(other) || !isSameClient(other, member)) continue;
      const at = this.partitionOf(other, wanted);
      if (at && (at.offsetRequestedAgoMs ?? at.lookedUp) !== null)
        byGroup.set(other.group, ownerOf(other, at));
    }
    return byGroup.values();
  }
}

/** A member requests its offset when it gets the partition, and before it fetches. */
const ownerOf = ({ group }: Trace, at: PartitionTrace | undefined) => ({
  group: group ?? '',
  offsetRequestedAgoMs: at?.offsetRequestedAgoMs ?? Infinity,
  lookedUp: at?.lookedUp ?? null,
  committed: null,
  senders: [] as Sender[],
});
