/** The names of the groups' timers. They are JSON, so that tests and logs can show them. */
import type { TimerName } from '../state-machine/machine';

export type GroupTimer =
  /** The member has not sent a heartbeat in time. */
  | { readonly kind: 'session'; readonly groupId: string; readonly memberId: string }
  /** A member of a consumer group has not done its step of a rebalance in time. */
  | { readonly kind: 'rebalance'; readonly groupId: string; readonly memberId: string }
  /** The search for the topics of a regular expression continues. */
  | { readonly kind: 'regex'; readonly groupId: string; readonly regex: string }
  /** The time for members to rejoin is over. */
  | { readonly kind: 'join'; readonly groupId: string }
  /** The time for members to send SyncGroup is over. */
  | { readonly kind: 'sync'; readonly groupId: string };

export const sessionTimer = (groupId: string, memberId: string): TimerName =>
  JSON.stringify(['session', groupId, memberId]);
export const rebalanceTimer = (groupId: string, memberId: string): TimerName =>
  JSON.stringify(['rebalance', groupId, memberId]);
export const regexTimer = (groupId: string, regex: string): TimerName =>
  JSON.stringify(['regex', groupId, regex]);
export const joinTimer = (groupId: string): TimerName => JSON.stringify(['join', groupId]);
export const syncTimer = (groupId: string): TimerName => JSON.stringify(['sync', groupId]);

/** Starts the next search for expired offsets. Belongs to no group. */
export const EXPIRATION_TIMER: TimerName = JSON.stringify(['expiration']);

export function parseGroupTimer(name: TimerName): GroupTimer {
  const [kind, groupId, subject] = JSON.parse(name);
  return kind === 'regex'
    ? { kind, groupId, regex: subject }
    : { kind, groupId, memberId: subject };
}
