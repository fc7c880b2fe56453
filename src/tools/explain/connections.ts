/**
 * Merges the traces of all brokers, and finds those that belong together. A trace is a broker's
 * record of what one connection has done. A consumer usually has several connections, and only the
 * one to its coordinator names its group.
 */
import { toHostKey } from '../../base/addresses';
import type { TopicPartition } from '../../base/ids';
import { type ClusterClient, toPartitionName } from '../admin/cluster-client';
import type { Member } from '../admin/groups';
import { inspectAll } from '../admin/inspect';
import {
  type FetchTrace,
  MAX_TRACED_ID_LENGTH,
  type PartitionTrace,
  RECENT_MS,
  type Trace,
  type TracesQuery,
} from '../observer/reports/consumer-traces';
import type { ClientName } from '../observer/reports/evidence';
import { removeFinalPeriod } from './sentence';

/** A query names at most this many clients, which keeps it cheap for the brokers. */
const MAX_CLIENT_IDS = 200;
/** The default client ids of ottla's and Kafka's tools, which also look up groups and topics. */
const TOOL_CLIENT_ID_PATTERN = /^(ottla-(cli|console)$|adminclient-\d)/;

/** A client that uses a group id without joining, as a consumer with `assign()` does. */
interface ManualConsumer {
  readonly coordinatorTrace: Trace;
  readonly fetchedPartitions: readonly FetchedPartition[];
}

type FetchedPartition = PartitionTrace & { readonly fetch: FetchTrace };

/** A snapshot of the open and recently closed connections that match a query. */
export class Connections {
  readonly #tracesByMemberId = new Map<string, Trace>();
  /** Each trace's partitions by name. An entry is built on first use. */
  readonly #partitionIndexes = new Map<Trace, Map<string, PartitionTrace>>();

  private constructor(
    /** Open connections come first, and then the newest. */
    readonly traces: readonly Trace[],
    /** The time of the brokers, in milliseconds since 1970. */
    readonly nowMs: number,
    /** Why connections may be missing. Undefined if all brokers returned complete reports. */
    readonly whyIncomplete: string | undefined,
  ) {
    // If a member has reconnected, the connection that comes first in `traces` wins.
    for (const trace of [...traces].reverse()) {
      if (trace.memberId !== null) this.#tracesByMemberId.set(trace.memberId, trace);
    }
  }

  /**
   * Asks all brokers for their traces, and drops those of admin tools. A broker that fails makes
   * the result incomplete. Each entry of `query.clientIds` counts towards `MAX_CLIENT_IDS`.
   */
  static async query(client: ClusterClient, query: TracesQuery): Promise<Connections> {
    const clientIds = [...new Set(query.clientIds.slice(0, MAX_CLIENT_IDS).map(truncateId))];
    const { reports, failures } = await inspectAll(client, {
      ...query,
      kind: 'consumers',
      clientIds,
    });
    const traces = reports
      .flatMap(({ report }) => report.traces)
      .filter(
        ({ memberId, clientId }) => memberId !== null || !TOOL_CLIENT_ID_PATTERN.test(clientId),
      )
      .sort(compareOpenAndNewestFirst);

    // The reason becomes part of a sentence, so one failure stands for all.
    const [failure] = failures;
    const isTruncated =
      query.clientIds.length > MAX_CLIENT_IDS || reports.some(({ report }) => !report.isComplete);
    let whyIncomplete: string | undefined;
    if (failure !== undefined) {
      whyIncomplete = removeFinalPeriod(failure.message);
    } else if (reports.length === 0) {
      whyIncomplete = 'only ottla reports what clients request and receive';
    } else if (isTruncated) {
      whyIncomplete = 'there are too many consumers';
    }

    // A test can move the brokers' time, so the local clock is only a fallback.
    const nowMs = reports[0]?.report.nowMs ?? client.platform.clock.wallMs();
    return new Connections(traces, nowMs, whyIncomplete);
  }

  /** If this is false, the absence of a connection or a fetch proves nothing. */
  get isComplete(): boolean {
    return this.whyIncomplete === undefined;
  }

  /**
   * One connection to a coordinator for each member of any group. Members that have a closed
   * connection come first, and then the others, from the oldest to the newest.
   */
  get memberTraces(): Iterable<Trace> {
    return this.#tracesByMemberId.values();
  }

  /** Finds the connection of a member to its coordinator. */
  findCoordinatorTrace({ memberId }: Pick<Member, 'memberId'>): Trace | undefined {
    return this.#tracesByMemberId.get(truncateId(memberId));
  }

  /** Lists the connections that have tried to join a group, or have looked up its coordinator. */
  listGroupTraces(group: string): Trace[] {
    return this.traces.filter((trace) => trace.consumerGroup === group);
  }

  /** Lists a connection, and then those of the same client that have not joined another group. */
  listClientTraces(trace: Trace): Trace[] {
    const siblings = this.traces
      .filter((sibling) => sibling !== trace && isSameClient(sibling, trace))
      .filter(
        (sibling) => sibling.memberId === null || sibling.consumerGroup === trace.consumerGroup,
      );
    return [trace, ...siblings];
  }

  /** Finds what a connection has done with a partition. */
  findPartitionTrace(trace: Trace, partition: TopicPartition): PartitionTrace | undefined {
    let index = this.#partitionIndexes.get(trace);
    if (index === undefined) {
      index = new Map(trace.partitions.map((entry) => [toPartitionName(entry), entry]));
      this.#partitionIndexes.set(trace, index);
    }
    return index.get(toPartitionName(partition));
  }

  /** Finds a connected client that fetches, and that uses the group id without joining. */
  findManualConsumer(group: string): ManualConsumer | undefined {
    for (const trace of this.traces) {
      if (!isOpen(trace) || trace.requestedGroup !== group || trace.memberId !== null) continue;
      const fetchedPartitions = this.#listManualFetches(trace, group);
      if (fetchedPartitions.length > 0) return { coordinatorTrace: trace, fetchedPartitions };
    }
    return undefined;
  }

  /** Lists the partitions that a client fetches, unless it may do so as the member of a group. */
  #listManualFetches(coordinatorTrace: Trace, group: string): FetchedPartition[] {
    const clientTraces = this.traces.filter((trace) => isSameClient(trace, coordinatorTrace));
    const openTraces = clientTraces.filter(isOpen);
    // A member id is empty until the coordinator assigns one.
    const isMember = openTraces.some(({ memberId }) => memberId !== null && memberId !== '');
    // The fetches can be those of a member of another group, unless this client commits too.
    if (isMember && !coordinatorTrace.hasCommitted) return [];

    // A member that has left keeps its other connections until it joins again. So only connections
    // that were opened afterwards count.
    const formerMembers = clientTraces.filter(
      (trace) => trace.consumerGroup === group && trace.memberId !== null,
    );
    return openTraces
      .filter(({ ageMs }) => formerMembers.every((member) => getLastSeenAgoMs(member) > ageMs))
      .flatMap(({ partitions }) => partitions)
      .filter((partition): partition is FetchedPartition => partition.fetch !== null);
  }
}

/** Whether the connection was open when its broker reported it. */
export function isOpen(trace: Trace): boolean {
  return trace.closedAgoMs === null;
}

/** Returns how long ago the connection was closed, or 0 if it is open. */
export function getLastSeenAgoMs(trace: Trace): number {
  return trace.closedAgoMs ?? 0;
}

/** Whether the connection is open, or was closed recently enough to be relevant. */
export function isRecent(trace: Trace): boolean {
  return getLastSeenAgoMs(trace) < RECENT_MS;
}

/** Whether two clients look the same, as two programs on one host with one client id can. */
export function isSameClient(a: ClientName, b: ClientName): boolean {
  const isSameHost = toHostKey(a.host) === toHostKey(b.host);
  return a.clientId === b.clientId && isSameHost && a.principal === b.principal;
}

/** Whether a connection has joined no group itself, but may belong to one of these members. */
export function mayBelongToMember(trace: Trace, memberTraces: readonly Trace[]): boolean {
  return trace.memberId === null && memberTraces.some((member) => isSameClient(trace, member));
}

/** Shortens a client id or member id as the brokers do in their traces. */
function truncateId(id: string): string {
  return id.slice(0, MAX_TRACED_ID_LENGTH);
}

function compareOpenAndNewestFirst(a: Trace, b: Trace): number {
  if (isOpen(a) === isOpen(b)) return a.ageMs - b.ageMs;
  return isOpen(a) ? -1 : 1;
}
