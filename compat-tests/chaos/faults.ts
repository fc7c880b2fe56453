/** Chooses faults with a seed, and applies them to the nodes. */
import { seededNumbers } from '../../test/support/seeded-numbers';
import type { StormNode } from './cluster';
import type { Links } from './network';
import { activeController } from './watch';

/**
 * `cut` disconnects a node from all others. `cut-out` blocks only data from it, `cut-in` only data
 * to it, and `cut-link` only the link to one other node.
 */
const KINDS = {
  kill: 4,
  freeze: 4,
  stop: 1,
  cut: 2,
  'cut-out': 1,
  'cut-in': 1,
  'cut-link': 1,
} as const;
type FaultKind = keyof typeof KINDS;

export interface Fault {
  readonly kind: FaultKind;
  /** Whether the fault affects the active controller, or any node. */
  readonly hasController: boolean;
  /** Selects the affected node, and for `cut-link` also the other node. */
  readonly choice: number;
  readonly lastsMs: number;
  /** The pause after the fault. */
  readonly restMs: number;
}

/** Generates endless random faults. The same seed gives the same faults. */
export function* drawFaults(seed: string, longestMs: number): Generator<Fault, never> {
  const below = seededNumbers(seed);
  const urn = Object.entries(KINDS).flatMap(([kind, share]) =>
    Array.from({ length: share }, () => kind as FaultKind),
  );
  for (;;) {
    const kind = urn[below(urn.length)] as FaultKind;
    const lastsMs = Math.min(longestMs, lengthOf(below));
    yield {
      kind,
      hasController: below(3) === 0,
      choice: below(1_000),
      lastsMs,
      restMs: below(3) === 0 ? below(300) : below(3_000),
    };
  }
}

/** Returns a short time, some seconds, or more than a session timeout. */
function lengthOf(below: (bound: number) => number): number {
  const sort = below(10);
  if (sort < 4) return 100 + below(1_900);
  if (sort < 8) return 2_000 + below(4_000);
  return 9_000 + below(6_000);
}

export interface Struck {
  readonly kind: FaultKind;
  readonly node: number;
  readonly isController: boolean;
}

/** Applies faults to nodes that have no other fault. */
export class Hand {
  readonly #ailing: Set<StormNode>;

  constructor(
    private readonly nodes: readonly StormNode[],
    private readonly links: Links,
    /** The nodes that have a fault now. All instances share this set. */
    ailing: Set<StormNode>,
  ) {
    this.#ailing = ailing;
  }

  /** Resolves when the fault is over. `struck` is called when it begins. */
  async strike(fault: Fault, struck: (what: Struck) => void): Promise<void> {
    const healthy = this.nodes.filter((node) => !this.#ailing.has(node));
    const controller = await activeController(healthy);
    const wanted = fault.hasController
      ? healthy.find(({ id }) => id === controller)
      : healthy[fault.choice % healthy.length];
    const victim = wanted ?? healthy[fault.choice % healthy.length];
    if (victim === undefined || this.#ailing.has(victim)) return;
    this.#ailing.add(victim);
    try {
      struck({ kind: fault.kind, node: victim.id, isController: victim.id === controller });
      await this.#do(fault, victim);
    } finally {
      this.#ailing.delete(victim);
    }
  }

  async #do({ kind, choice, lastsMs }: Fault, victim: StormNode): Promise<void> {
    const others = this.nodes.filter((node) => node !== victim);
    switch (kind) {
      case 'kill':
        await victim.kill();
        await sleep(lastsMs);
        await victim.start();
        return victim.serves();
      case 'stop':
        await victim.stop();
        await sleep(lastsMs);
        await victim.start();
        return victim.serves();
      case 'freeze': {
        const thaw = victim.freeze();
        await sleep(lastsMs);
        return thaw();
      }
      case 'cut':
        return this.#cut(
          others.flatMap((other) => bothWays(victim, other)),
          lastsMs,
        );
      case 'cut-out':
        return this.#cut(
          others.map((other) => [victim, other]),
          lastsMs,
        );
      case 'cut-in':
        return this.#cut(
          others.map((other) => [other, victim]),
          lastsMs,
        );
      case 'cut-link': {
        const other = others[Math.floor(choice / this.nodes.length) % others.length] as StormNode;
        return this.#cut(bothWays(victim, other), lastsMs);
      }
    }
  }

  async #cut(ways: readonly Way[], lastsMs: number): Promise<void> {
    for (const [from, to] of ways) this.links.cut(from.id, to.id);
    await sleep(lastsMs);
    for (const [from, to] of ways) this.links.mend(from.id, to.id);
  }
}

type Way = readonly [from: StormNode, to: StormNode];

const bothWays = (one: StormNode, other: StormNode): Way[] => [
  [one, other],
  [other, one],
];

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms));
