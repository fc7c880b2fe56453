/**
 * The names of the timers, and of the markers that are sent. They are JSON, so that tests and logs
 * can show them.
 */
import type { TopicPartition } from '../base/ids';
import type { SendId, TimerName } from '../state-machine/machine';

export type TransactionTimer =
  /** Check for open transactions that have timed out. */
  | { readonly kind: 'timeouts' }
  /** Check for transactional ids that have expired. */
  | { readonly kind: 'expiration' }
  /** Send the markers again that failed. */
  | { readonly kind: 'markers'; readonly transactionalId: string };

export const TIMEOUT_CHECK_TIMER: TimerName = JSON.stringify(['timeouts']);
export const EXPIRATION_TIMER: TimerName = JSON.stringify(['expiration']);
export const markersTimer = (transactionalId: string): TimerName =>
  JSON.stringify(['markers', transactionalId]);

export function parseTimer(name: TimerName): TransactionTimer {
  const [kind, transactionalId] = JSON.parse(name);
  return { kind, transactionalId };
}

/** Identifies the marker that was sent to a partition. */
export const markerId = (transactionalId: string, { topic, partition }: TopicPartition): SendId =>
  JSON.stringify([transactionalId, topic, partition]);

export function parseMarkerId(id: SendId): TopicPartition & { readonly transactionalId: string } {
  const [transactionalId, topic, partition] = JSON.parse(id);
  return { transactionalId, topic, partition };
}
