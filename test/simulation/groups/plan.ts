/** The plan for a group whose members use the consumer protocol (KIP-848), or both protocols. */
import type { Stream } from '../engine/random-stream';

/** `eager` and `cooperative` are the two ways in which classic consumers rebalance. */
export type MemberKind = 'consumer' | 'eager' | 'cooperative';

export interface GroupPlan {
  readonly partitions: number;
  /** Each slot runs one member at a time. */
  readonly slots: readonly { readonly name: string; readonly isStatic: boolean }[];
  /** Each new member has one of these. So with several, the group migrates back and forth. */
  readonly kinds: readonly MemberKind[];
  /** The mean time until a member leaves, crashes, freezes or falls behind. */
  readonly meanCalmMs: number;
  /** Settings of the brokers. */
  readonly settings: Readonly<Record<string, string>>;
}

/** The name of the group and of its topic. */
export const GROUP = 'migrating';
export const SESSION_TIMEOUT_MS = 6000;
export const REBALANCE_TIMEOUT_MS = 4000;

export function drawGroup(chance: Stream): GroupPlan {
  return {
    partitions: chance.between(2, 6),
    slots: Array.from({ length: chance.between(2, 4) }, (_, index) => ({
      name: `g${index}`,
      isStatic: chance.chance(0.3),
    })),
    kinds: chance.pick<readonly MemberKind[]>([
      ['consumer'],
      ['consumer', 'eager'],
      ['consumer', 'eager', 'cooperative'],
      ['consumer', 'cooperative', 'cooperative'],
    ]),
    meanCalmMs: chance.pick([1500, 5000]),
    settings: {
      'group.consumer.session.timeout.ms': String(SESSION_TIMEOUT_MS),
      'group.consumer.assignment.interval.ms': chance.pick(['0', '1000']),
      'group.consumer.assignors': chance.pick(['uniform', 'range']),
      'group.consumer.migration.policy': chance.pick(['bidirectional', 'bidirectional', 'upgrade']),
    },
  };
}
