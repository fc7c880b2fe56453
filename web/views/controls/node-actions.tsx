/**
 * The buttons that kill, restart, pause and resume a node through the test controls. They appear
 * in the Controls view, and in the detail pane of a node in the Cluster view.
 */
import { useState } from 'preact/hooks';
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { pluralize } from '../../lib/format';
import { Button, IfWritable } from '../../ui';
import { findActiveControllerId, isRunning } from '../cluster/nodes/node-labels';
import { ControlForm } from './control-form';

type NodeAction = 'kill' | 'pause' | 'resume' | 'restart';

interface ActionTexts {
  readonly label: string;
  readonly description: string;
  readonly formatConfirmation: (nodeId: number) => string;
}

const ACTION_TEXTS: Record<NodeAction, ActionTexts> = {
  kill: {
    label: 'Kill',
    description: 'Kills the node immediately, like SIGKILL.',
    formatConfirmation: (nodeId) => `Killed node ${nodeId}.`,
  },
  pause: {
    label: 'Pause',
    description: 'Freezes the node. Its connections stay open.',
    formatConfirmation: (nodeId) => `Paused node ${nodeId}.`,
  },
  resume: {
    label: 'Resume',
    description: 'Resumes the paused node.',
    formatConfirmation: (nodeId) => `Resumed node ${nodeId}.`,
  },
  restart: {
    label: 'Restart',
    description: 'Starts the node again with its data.',
    formatConfirmation: (nodeId) => `Restarted node ${nodeId}.`,
  },
};

interface NodeActionsProps {
  node: ClusterNode;
  /** The whole cluster, from which the form predicts what happens while the node is down. */
  overview: ClusterOverview;
}

/** Offers the actions that fit the node's state. Each shows its effect before it runs. */
export function NodeActions({ node, overview }: NodeActionsProps) {
  // The form stays open if the node's state changes, because its own action changes that state.
  const [actionToConfirm, setActionToConfirm] = useState<NodeAction>();

  return (
    <IfWritable>
      <div class="row">
        {listAvailableActions(node).map((action) => (
          <Button
            key={action}
            aria-label={`${ACTION_TEXTS[action].label} node ${node.id}…`}
            aria-pressed={action === actionToConfirm}
            onClick={() => setActionToConfirm(action)}
          >
            {ACTION_TEXTS[action].label}…
          </Button>
        ))}
      </div>
      {actionToConfirm && (
        <ConfirmationForm
          key={actionToConfirm}
          action={actionToConfirm}
          node={node}
          overview={overview}
          onClose={() => setActionToConfirm(undefined)}
        />
      )}
    </IfWritable>
  );
}

function listAvailableActions({ state }: ClusterNode): NodeAction[] {
  if (state === 'stopped') return ['restart'];
  if (state === 'paused') return ['resume', 'kill'];
  return ['kill', 'pause', 'restart'];
}

interface ConfirmationFormProps extends NodeActionsProps {
  action: NodeAction;
  /** Runs when the action has succeeded, or the user has cancelled it. */
  onClose: () => void;
}

function ConfirmationForm({ action, node, overview, onClose }: ConfirmationFormProps) {
  const { label, description, formatConfirmation } = ACTION_TEXTS[action];
  // A stopped or paused node is already down. Each action offered for other nodes takes them down.
  const causesOutage = node.state !== 'stopped' && node.state !== 'paused';
  const consequences = causesOutage ? describeOutage(node, overview) : [];

  return (
    <ControlForm
      method={action}
      args={{ node: node.id }}
      submitLabel={`${label} node ${node.id}`}
      effect={[description, ...consequences].join(' ')}
      isDestructive={causesOutage}
      formatConfirmation={() => formatConfirmation(node.id)}
      onClose={onClose}
    />
  );
}

/** Returns sentences that say what happens to the cluster while `node` is down. */
function describeOutage(node: ClusterNode, overview: ClusterOverview): string[] {
  const remainingNodes = overview.nodes.filter(isRunning).filter(({ id }) => id !== node.id);
  if (remainingNodes.length === 0) {
    return ['No other node is running, so clients cannot connect meanwhile.'];
  }

  const ledPartitionCount = node.replicas?.leading ?? 0;
  if (!canKeepQuorum(remainingNodes, overview)) {
    const partitions = pluralize(ledPartitionCount, 'partition');
    return [
      `The controllers will have no quorum, so no other node can take over its ${partitions}.`,
    ];
  }

  // A leader is irreplaceable if no other in-sync replica can take over.
  const leaderlessCount = node.replicas?.irreplaceable ?? 0;
  const failoverCount = ledPartitionCount - leaderlessCount;
  const sentences: string[] = [];
  if (failoverCount > 0) {
    sentences.push(`Other nodes take over ${pluralize(failoverCount, 'partition')}.`);
  }
  if (leaderlessCount > 0) {
    sentences.push(`${pluralize(leaderlessCount, 'partition')} will have no leader.`);
  }
  if (node.id === findActiveControllerId(overview)) {
    sentences.push('Another node becomes the active controller.');
  }
  return sentences;
}

/** Tells whether the controllers have a quorum now, and a majority of them will remain. */
function canKeepQuorum(remainingNodes: readonly ClusterNode[], overview: ClusterOverview): boolean {
  const hasMajority = countVoters(remainingNodes) > countVoters(overview.nodes) / 2;
  return overview.quorum.state === 'active' && hasMajority;
}

function countVoters(nodes: readonly ClusterNode[]): number {
  return nodes.filter(({ isVoter }) => isVoter).length;
}
