/**
 * The faults of a simulation, as data: they are chosen by the seed, and can be printed and removed
 * one by one.
 */
import type { DiskErrorCode } from '../../../src/platform/disk/disk-error';
import type { RandomStream } from '../engine/random-stream';
import type { CrashKind, DiskOperation } from '../engine/simulated-disk';

interface At {
  /** Simulated milliseconds since the start of the faults. */
  readonly atMs: number;
}

interface OfNode extends At {
  readonly node: number;
}

export type Fault =
  /**
   * The process or machine dies: during the disk operation after `afterOperations` others, or soon
   * if there is none, or immediately.
   */
  | (OfNode & {
      readonly kind: 'crash';
      readonly crash: CrashKind;
      readonly afterOperations?: number;
      readonly downMs: number;
    })
  /** The process gets SIGSTOP and continues later. */
  | (OfNode & { readonly kind: 'pause'; readonly forMs: number })
  /** The node is stopped cleanly and restarted. */
  | (OfNode & { readonly kind: 'restart'; readonly downMs: number })
  /** A disk operation fails. The node stops itself, or is restarted later. */
  | (OfNode & {
      readonly kind: 'disk-failure';
      readonly operation: DiskOperation;
      readonly code: DiskErrorCode;
      readonly afterOperations: number;
      readonly restartAfterMs: number;
    })
  /** The disk is full for a while. Then the node is restarted. */
  | (OfNode & { readonly kind: 'disk-full'; readonly forMs: number })
  /** Connections of the node break on both sides. */
  | (OfNode & { readonly kind: 'reset'; readonly share: number; readonly seed: number })
  /** Connections of the node lose all data silently. */
  | (OfNode & { readonly kind: 'half-open'; readonly share: number; readonly seed: number })
  /** The node is disconnected from a part of the other machines. */
  | (OfNode & {
      readonly kind: 'cut';
      readonly share: number;
      readonly seed: number;
      readonly forMs: number;
      /** Blocks only what the node sends or receives. By default, both. */
      readonly isOneWay?: 'from' | 'to';
      /** Clients still reach the node. */
      readonly sparesClients?: true;
    })
  /** All fsyncs of the node take longer for a while. */
  | (OfNode & { readonly kind: 'slow-disk'; readonly factor: number; readonly forMs: number })
  /** The machine's wall clock changes to this difference. */
  | (OfNode & { readonly kind: 'clock-jump'; readonly skewMs: number })
  /** All network delays are longer for a while. */
  | (At & { readonly kind: 'slow'; readonly factor: number; readonly forMs: number });

export type FaultKind = Fault['kind'];

export interface FaultPlan {
  readonly nodes: number;
  readonly safetyMs: number;
  /** The allowed kinds of crashes. */
  readonly crashes: readonly CrashKind[];
  /** The mean time between two faults. */
  readonly meanGapMs: number;
}

/** The kinds of faults. More frequent ones appear more often. */
const KINDS: readonly FaultKind[] = [
  ...Array.from({ length: 8 }, () => 'crash' as const),
  'restart',
  'pause',
  'disk-failure',
  'disk-full',
  'reset',
  'half-open',
  'cut',
  'cut',
  'slow',
  'slow-disk',
  'clock-jump',
];

/** Returns the faults of a seed, ordered by time. */
export function drawFaults(rng: RandomStream, plan: FaultPlan): readonly Fault[] {
  const faults: Fault[] = [];
  let atMs = rng.between(0, plan.meanGapMs);
  while (atMs < plan.safetyMs) {
    faults.push(drawFault(rng, plan, atMs));
    atMs += rng.between(1, 2 * plan.meanGapMs);
  }
  return faults;
}

/**
 * Cuts one node after another off from all others, for so long that it is replaced as a leader and
 * as a coordinator. It does not learn that, and continues to serve clients.
 */
export function drawIsolations(
  rng: RandomStream,
  { nodes, safetyMs }: FaultPlan,
): readonly Fault[] {
  const faults: Fault[] = [];
  for (let atMs = rng.between(2000, 8000); nodes > 1 && atMs < safetyMs; ) {
    const [node, forMs] = [rng.between(1, nodes), rng.between(6000, 12_000)];
    faults.push({ atMs, node, kind: 'cut', share: 1, seed: 0, forMs, sparesClients: true });
    atMs += forMs + rng.between(2000, 8000);
  }
  return faults;
}

function drawFault(rng: RandomStream, plan: FaultPlan, atMs: number): Fault {
  const base = { atMs, node: rng.between(1, plan.nodes) };
  const share = rng.pick([0.3, 1]);
  const seed = rng.below(2 ** 31);
  const kind = rng.pick(KINDS);
  switch (kind) {
    case 'crash': {
      const crash = rng.pick(plan.crashes);
      const death = { ...base, kind, crash, downMs: rng.between(0, 3000) };
      const bound = rng.pick([0, 0, 20, 20, 200]);
      return bound === 0 ? death : { ...death, afterOperations: rng.below(bound) };
    }
    case 'pause':
      return { ...base, kind, forMs: rng.pick([100, 1000, 8000]) };
    case 'restart':
      return { ...base, kind, downMs: rng.between(0, 2000) };
    case 'disk-failure': {
      const operation = rng.pick<DiskOperation>(['write', 'sync', 'name', 'truncate']);
      const code = operation === 'sync' ? 'EIO' : rng.pick<DiskErrorCode>(['EIO', 'ENOSPC']);
      const afterOperations = rng.below(10);
      const restartAfterMs = rng.between(500, 5000);
      return { ...base, kind, operation, code, afterOperations, restartAfterMs };
    }
    case 'disk-full':
      return { ...base, kind, forMs: rng.between(500, 5000) };
    case 'reset':
    case 'half-open':
      return { ...base, kind, share, seed };
    case 'cut': {
      const cut = { ...base, kind, share, seed, forMs: rng.between(200, 8000) };
      const isOneWay = rng.pick([undefined, undefined, 'from', 'to'] as const);
      return isOneWay === undefined ? cut : { ...cut, isOneWay };
    }
    case 'slow-disk':
      return { ...base, kind, factor: rng.pick([20, 200]), forMs: rng.between(500, 8000) };
    case 'clock-jump':
      // Less than an hour, because the timestamps of a producer may not be further in the future.
      return { ...base, kind, skewMs: rng.between(-1_500_000, 1_500_000) };
    case 'slow':
      return { atMs, kind, factor: rng.pick([5, 50, 500]), forMs: rng.between(500, 5000) };
  }
}

/** Returns one line for the report. */
export function describeFault(fault: Fault): string {
  const { kind, atMs, ...details } = fault;
  const text = Object.entries(details).map(([name, value]) => `${name}=${value}`);
  return `${String(atMs).padStart(6)} ms  ${kind}  ${text.join(' ')}`;
}
