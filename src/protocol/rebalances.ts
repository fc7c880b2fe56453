/** The timeline of a group's rebalances, as its coordinator reports it. */

/** A small, fixed set, so that a metric can use it as a label. */
export const CAUSE_KINDS = [
  'member_joined',
  'member_left',
  'member_timed_out',
  'member_changed',
  'topics_changed',
  'other',
] as const;
export type CauseKind = (typeof CAUSE_KINDS)[number];

export type MemberName = Readonly<Record<'memberId' | 'clientId' | 'clientHost', string>>;

/** The first few members, and how many there are in all. */
export interface MemberSample {
  readonly count: number;
  readonly first: readonly MemberName[];
}

/** What a member must do before the others can continue. A classic group's leader assigns. */
export type AwaitedStep = 'rejoin' | 'assign' | 'revoke';

/** Times are milliseconds since 1970. Long strings are truncated. */
export interface Rebalance {
  readonly startMs: number;
  /** Null while it runs. */
  readonly endMs: number | null;
  /** The next rebalance started before this one was complete. */
  readonly isInterrupted: boolean;
  readonly kind: CauseKind;
  readonly reason: string;
  /** The reason that the member gave for joining or leaving (KIP-800), if any. */
  readonly clientReason: string | null;
  /** The timeout that expired. Null unless `kind` is `member_timed_out`. */
  readonly timeout: 'session' | 'rebalance' | null;
  /** Null if no member caused it. */
  readonly causedBy: MemberName | null;
  /** The generation or group epoch that it led to, and its members. Null unless it is complete. */
  readonly result: { readonly epoch: number; readonly members: number } | null;
  readonly joined: MemberSample;
  readonly left: MemberSample;
  /** The member for which the others waited longest. Null if nobody had to wait for another. */
  readonly waitedFor: (MemberName & { readonly step: AwaitedStep; readonly ms: number }) | null;
}

export interface RebalanceTimeline {
  /** The oldest comes first. */
  readonly rebalances: readonly Rebalance[];
  /** How many the coordinator has seen, including those that it has evicted. */
  readonly total: number;
  /** The members that hold up the running rebalance. Null if there are none. */
  readonly waitingFor: (MemberSample & { readonly step: AwaitedStep }) | null;
}

/** Returns the coordinator's reason, followed by the client's own if it gave one (KIP-800). */
export function formatRebalanceReason({
  reason,
  clientReason,
}: Pick<Rebalance, 'reason' | 'clientReason'>): string {
  return clientReason === null ? reason : `${reason}; client's reason: ${clientReason}`;
}
