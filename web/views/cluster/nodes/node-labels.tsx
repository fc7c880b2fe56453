/** How the Cluster and Controls views present the state, the roles and the replicas of a node. */
import type { ClusterNode, ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { Badge, Name, None, Num, type Tone, Unknown } from '../../../ui';

/** The states of a replica in the order of display. Each is also the CSS class for its colour. */
export const REPLICA_STATES = ['leading', 'following', 'outOfSync'] as const;

/** Whether a replica is the leader, an in-sync follower, or out of sync. */
export type ReplicaState = (typeof REPLICA_STATES)[number];

/** The words that the page uses for the states of a replica. */
export const REPLICA_STATE_LABELS: Readonly<Record<ReplicaState, string>> = {
  leading: 'Leader',
  following: 'In sync',
  outOfSync: 'Out of sync',
};

interface StateAppearance {
  readonly label: string;
  readonly tone: Tone;
  /** A sentence that explains the state, for a tooltip or a notice. */
  readonly hint: string;
}

/** How the page displays each state of a node. */
export const NODE_APPEARANCES: Readonly<Record<ClusterNode['state'], StateAppearance>> = {
  running: { label: 'Running', tone: 'neutral', hint: 'It is responding.' },
  unreachable: { label: 'Unreachable', tone: 'danger', hint: 'It is not responding.' },
  fenced: {
    label: 'Fenced',
    tone: 'danger',
    hint: 'It is down or still starting, so the controller does not send clients to it.',
  },
  stopped: { label: 'Stopped', tone: 'danger', hint: 'It was killed or stopped.' },
  paused: {
    label: 'Paused',
    tone: 'warning',
    hint: 'Its connections stay open, but it does not respond.',
  },
  unknown: {
    label: 'Unknown',
    tone: 'warning',
    hint: 'Its state is unknown without an active controller.',
  },
};

/** Tells whether the node is known to respond. */
export function isRunning(node: ClusterNode): boolean {
  return node.state === 'running';
}

/** Returns the id of the node that leads the controller quorum, or undefined if none is known. */
export function findActiveControllerId({ quorum }: ClusterOverview): number | undefined {
  return quorum.state === 'active' ? quorum.leaderId : undefined;
}

/** Lists the roles of a node, for example `broker, active controller`. */
export function formatRoles(node: ClusterNode, overview: ClusterOverview): string {
  const roles: string[] = [];
  if (node.isBroker) roles.push('broker');
  if (node.isVoter) {
    const isActive = node.id === findActiveControllerId(overview);
    roles.push(isActive ? 'active controller' : 'controller');
  }
  return roles.join(', ');
}

/** Shows the state of a node, and explains it in a tooltip. */
export function NodeStateBadge({ state }: Pick<ClusterNode, 'state'>) {
  const { label, tone, hint } = NODE_APPEARANCES[state];
  return (
    <Badge tone={tone} title={hint}>
      {label}
    </Badge>
  );
}

/** Shows the address of a node, or marks it as unknown. */
export function NodeAddress({ address }: Pick<ClusterNode, 'address'>) {
  return address === null ? <Unknown /> : <Name text={address} />;
}

/** Shows how many replicas of a node are in this state. Only brokers have replicas. */
export function ReplicaCount({ node, state }: { node: ClusterNode; state: ReplicaState }) {
  return node.isBroker ? <Num value={node.replicas?.[state]} /> : <None />;
}
