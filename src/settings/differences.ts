/**
 * Where ottla is more forgiving than Apache Kafka 4.4. `npm run docs` writes this table to
 * docs/differences.md. Whoever adds such a behaviour adds a row here.
 */

export interface Difference {
  /** What Apache Kafka 4.4 does. */
  readonly kafka: string;
  /** What ottla does instead. */
  readonly ottla: string;
}

/** `ottla.strict` turns these off. The code asks `settings.forgives(name)`. */
export const FORGIVEN = {
  'hidden-unknown-group': {
    kafka: 'A member of a KIP-848 group that no longer exists gets the fatal GROUP_ID_NOT_FOUND.',
    ottla: 'Brokers for tests tell the member to join again.',
  },
} as const satisfies Record<string, Difference>;

export type Forgiven = keyof typeof FORGIVEN;

/** These stay in a strict broker. `reason` says why. */
export const KEPT: readonly (Difference & { readonly reason: string })[] = [
  {
    kafka: 'There is no reset.',
    ottla: 'After `reset()` and `restore()`, commits of former members succeed without an effect.',
    reason: 'Running clients must survive a reset.',
  },
];
