/**
 * The donut chart around a node in the cluster diagram. Each arc is a full SVG circle of which a
 * dash pattern reveals one part, because CSS can animate changes of that pattern.
 */
import { sum } from '../../../../src/base/sum';
import type { ClusterNode } from '../../../../src/tools/console/cluster/overview';
import { REPLICA_STATES, type ReplicaState } from './node-labels';

/** The circles declare this as their length, which makes all lengths along them percentages. */
const CIRCUMFERENCE = 100;
const GAP_BETWEEN_ARCS = 1.2;
/** A state counts as at least this share of all replicas, so that one among thousands shows. */
const MIN_SHARE = 1 / 30;

interface Arc {
  readonly state: ReplicaState;
  /** The distance from the top of the ring, clockwise. */
  readonly start: number;
  readonly length: number;
}

interface ReplicaRingProps {
  /** The number of replicas in each state. Null leaves the ring empty. */
  replicas: ClusterNode['replicas'];
  /** The radius in SVG user units. */
  radius: number;
}

/** Shows which shares of a broker's replicas lead, follow, and are out of sync. */
export function ReplicaRing({ replicas, radius }: ReplicaRingProps) {
  // The stroke of an SVG circle starts on the right. The rotation moves the start to the top.
  return (
    <g transform="rotate(-90)">
      {computeArcs(replicas).map(({ state, start, length }) => (
        <circle
          key={state}
          class={`diagram-arc ${state}`}
          r={radius}
          pathLength={CIRCUMFERENCE}
          stroke-dasharray={`${length} ${CIRCUMFERENCE}`}
          stroke-dashoffset={-start}
        />
      ))}
    </g>
  );
}

/** Returns an arc for every state, even an empty one, so that CSS can animate its growth. */
function computeArcs(replicas: ClusterNode['replicas']): Arc[] {
  const countReplicas = (state: ReplicaState) => replicas?.[state] ?? 0;
  const presentStates = REPLICA_STATES.filter((state) => countReplicas(state) > 0);
  const gap = presentStates.length > 1 ? GAP_BETWEEN_ARCS : 0;

  const minWeight = MIN_SHARE * sum(presentStates.map(countReplicas));
  const getWeight = (state: ReplicaState) => Math.max(countReplicas(state), minWeight);
  const totalWeight = sum(presentStates.map(getWeight));

  const arcs: Arc[] = [];
  let start = 0;
  for (const state of REPLICA_STATES) {
    const share = presentStates.includes(state) ? getWeight(state) / totalWeight : 0;
    const lengthWithGap = share * CIRCUMFERENCE;
    arcs.push({ state, start, length: Math.max(0, lengthWithGap - gap) });
    start += lengthWithGap;
  }
  return arcs;
}
