/** The traces of all brokers, and which of them belong to a member. */
import type { TopicPartition } from '../../base/ids';
import {
  type FetchTrace,
  MAX_TRACED_ID,
  type PartitionTrace,
  type Trace,
  type Traces,
  type TracesQuery,
} from '../../protocol/consumer-traces';
import { type ClusterClient, partitionName } from '../cluster-client';
import type { Member } from '../groups';
import { inspectAll } from '../inspect';

/** How a member reads one partition. */
export interface Read extends FetchTrace {
  readonly connection: Trace;
  /** It had no committed offset, asked for the latest one, and began there. */
  readonly isFromLatest: boolean;
  /** Another connection with the same client id may be the member's, and it reads differently. */
  readonly isGuess: boolean;
}

/** A consumer fetches within this time after it has asked for its committed offsets. */
const START_MS = 1500;
/** The answers of two brokers are not from the same moment. */
const SKEW_MS = 50;
/** The default client ids of tools and producers. They look up groups and topics too. */
const NO_CONSUMER = /^(ottla-(cli|console)$|adminclient-\d|producer-\d|console-producer$)/;

const TOO_MANY = 'there are too many consumers';

export const isOpen = (trace: Trace): boolean => trace.closedAgoMs === null;

/** Several programs on one host can look the same, above all with a default client id. */
const isSameClient = (one: Trace, other: Trace): boolean =>
  one.clientId === other.clientId && one.host === other.host && one.principal === other.principal;

export class Connections {
  readonly #byMemberId = new Map<string | null, Trace>();
  readonly #partitions = new Map<Trace, Map<string, PartitionTrace>>();

  private constructor(
    /** Open ones come first, and then the newest. */
    readonly all: readonly Trace[],
    readonly failedLogins: Traces['failedLogins'],
    /** The time of the brokers, in milliseconds since 1970. */
    readonly nowMs: number,
    /** Why connections may be missing. Undefined if all brokers have told everything. */
    readonly gap: string | undefined,
  ) {
    for (const one of [...all].reverse()) this.#byMemberId.set(one.memberId, one);
  }

  static async ask(client: ClusterClient, query: TracesQuery): Promise<Connections> {
    const clientIds = [...new Set(query.clientIds.map((id) => id.slice(0, MAX_TRACED_ID)))];
    const { answers, failures } = await inspectAll(client, {
      ...query,
      kind: 'consumers',
      clientIds,
    });
    const traces = answers
      .flatMap(({ answer }) => answer.traces)
      .filter((one) => one.memberId !== null || !NO_CONSUMER.test(one.clientId))
      .sort((one, other) => +isOpen(other) - +isOpen(one) || one.ageMs - other.ageMs);
    let gap = failures[0]?.message.replace(/\.$/, '');
    if (answers.length === 0) gap ??= 'only ottla tells what a client asks for and gets';
    if (answers.some(({ answer }) => !answer.isComplete)) gap ??= TOO_MANY;
    const nowMs = answers[0]?.answer.nowMs ?? client.platform.clock.wallMs();
    const logins = answers.flatMap(({ answer }) => answer.failedLogins);
    return new Connections(traces, logins, nowMs, gap);
  }

  /** The same, for a query that had to leave out some client ids. */
  withGap(): Connections {
    return new Connections(this.all, this.failedLogins, this.nowMs, this.gap ?? TOO_MANY);
  }

  /** Whether the connection may belong to the same client as one of the others. */
  isNear(trace: Trace, others: readonly Trace[]): boolean {
    return trace.memberId === null && others.some((other) => isSameClient(trace, other));
  }

  /** The connection of a member to its coordinator. */
  of({ memberId }: Member): Trace | undefined {
    return this.#byMemberId.get(memberId.slice(0, MAX_TRACED_ID));
  }

  /** A connection itself, and those of the same client that do not belong to another group. */
  around(own: Trace): Trace[] {
    const others = this.all.filter(
      (one) =>
        one !== own && isSameClient(one, own) && (one.memberId === null || one.group === own.group),
    );
    return [own, ...others];
  }

  partitionOf(trace: Trace, wanted: TopicPartition): PartitionTrace | undefined {
    const byName =
      this.#partitions.get(trace) ?? new Map(trace.partitions.map((p) => [partitionName(p), p]));
    this.#partitions.set(trace, byName);
    return byName.get(partitionName(wanted));
  }

  /**
   * A Fetch names no member. So the member's connection is one of the same client that fetches the
   * partition. If consumers of several groups share a client id, it is the first that began after
   * the member had asked for its offset. `around` is `this.around(own)`.
   */
  readOf(
    around: readonly Trace[],
    wanted: TopicPartition,
    hasCommitted: boolean,
  ): Read | undefined {
    const notes = around.map((trace) => ({ trace, at: this.partitionOf(trace, wanted) }));
    const own = notes[0]?.at;
    const fetching = notes
      .flatMap(({ trace, at }) => (at?.fetch && isOpen(trace) ? { ...at.fetch, trace } : []))
      .sort((one, other) => other.firstAgoMs - one.firstAgoMs);
    const later = fetching.filter(
      ({ firstAgoMs }) => firstAgoMs <= (own?.askedAgoMs ?? Infinity) + SKEW_MS,
    );
    let candidates = later.length > 0 ? later : fetching;
    // KafkaJS asks for the latest offset on the member's own connection. That settles it.
    const exact = candidates.filter(({ first }) => first === own?.latest);
    if (own?.hadNoOffset && exact.length > 0) candidates = exact;
    const [earliest] = candidates;
    if (earliest === undefined) return undefined;
    const tied = candidates.filter((one) => earliest.firstAgoMs - one.firstAgoMs < START_MS);
    const { trace, ...best } = tied.find((one) => one.hasReceived === hasCommitted) ?? earliest;
    // An earlier member of the group may have committed the latest offset without reading anything.
    const hasReadBefore = notes.some(({ at }) => at?.fetch && at.fetch.first < best.first);
    const hadNoOffset =
      own?.hadNoOffset || (!hasReadBefore && notes.some(({ at }) => at?.hadNoOffset));
    return {
      ...best,
      connection: trace,
      isFromLatest: hadNoOffset && notes.some(({ at }) => at?.latest === best.first),
      isGuess: candidates.some(
        (one) =>
          one.first !== best.first ||
          one.offset !== best.offset ||
          one.trace.isCommitted !== trace.isCommitted,
      ),
    };
  }
}
