/** The plan for a group whose members use the consumer protocol (KIP-848), or both protocols. */
import type { RandomStream } from '../engine/random-stream';

/** `eager` and `cooperative` are the two ways in which classic consumers rebalance. */
export type MemberKind = 'consumer' | 'eager' | 'cooperative';

export interface GroupPlan {
  readonly partitions: number;
  /** Each slot runs one member at a time. */
  readonly slots: readonly { readonly name: string; readonly isStatic: boolean }[];
  /** Each new member has one of these. So with several, the group migrates back and forth. */
  readonly kinds: readonly MemberKind[];
  /** The mean time until a member leaves, crashes, freezes or falls behind. */
  readonly meanFaultGapMs: number;
  /** Settings of the brokers. */
  readonly settings: Readonly<Record<string, string>>;
}

/** The name of the group and of its topic. */
export const GROUP = 'migrating';
export const SESSION_TIMEOUT_MS = 6000;
export const REBALANCE_TIMEOUT_MS = 4000;

export function drawGroup(rng: RandomStream): GroupPlan {
  return {
    partitions: rng.between(2, 6),
    slots: Array.from({ length: rng.between(2, 4) }, (_, index) => ({
      name: `g${index}`,
      isStatic: rng.chance(0.3),
    })),
    kinds: rng.pick<readonly MemberKind[]>([
      ['consumer'],
      ['consumer', 'eager'],
      ['consumer', 'eager', 'cooperative'],
      ['consumer', 'cooperative', 'cooperative'],
    ]),
    meanFaultGapMs: rng.pick([1500, 5000]),
    settings: {
      'group.consumer.session.timeout.ms': String(SESSION_TIMEOUT_MS),
      'group.consumer.assignment.interval.ms': rng.pick(['0', '1000']),
      'group.consumer.assignors': rng.pick(['uniform', 'range']),
      'group.consumer.migration.policy': rng.pick(['bidirectional', 'bidirectional', 'upgrade']),
    },
  };
}
