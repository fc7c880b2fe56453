/** Kills, restarts, pauses and resumes a node, after it has shown what that will do. */
import { useState } from 'preact/hooks';
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { plural } from '../../lib/format';
import { Button, IfWritable } from '../../ui';
import { activeControllerOf } from '../cluster/nodes';
import { ControlForm } from './control-form';

const ACTIONS = {
  kill: { verb: 'Kill', done: 'Killed', what: 'Kills the node immediately, like SIGKILL.' },
  pause: { verb: 'Pause', done: 'Paused', what: 'Freezes the node. Its connections stay open.' },
  resume: { verb: 'Resume', done: 'Resumed', what: 'Resumes the paused node.' },
  restart: { verb: 'Restart', done: 'Restarted', what: 'Starts the node again with its data.' },
};
type Method = keyof typeof ACTIONS;

function methodsFor({ state }: ClusterNode): Method[] {
  if (state === 'stopped') return ['restart'];
  return state === 'paused' ? ['resume', 'kill'] : ['kill', 'pause', 'restart'];
}

/** What the cluster loses while this node is down. */
function lossOf(node: ClusterNode, overview: ClusterOverview): string[] {
  const others = overview.nodes.filter(({ id, state }) => id !== node.id && state === 'running');
  if (others.length === 0)
    return ['No other node is running, so clients cannot connect meanwhile.'];
  const { leading = 0, irreplaceable = 0 } = node.replicas ?? {};
  const voters = (nodes: ClusterOverview['nodes']) => nodes.filter(({ isVoter }) => isVoter).length;
  if (overview.quorum.state !== 'active' || 2 * voters(others) <= voters(overview.nodes)) {
    const led = plural(leading, 'partition');
    return [`The controllers will have no quorum, so no other node can take over its ${led}.`];
  }
  const moving = leading - irreplaceable;
  return [
    moving > 0 && `Other nodes take over ${plural(moving, 'partition')}.`,
    irreplaceable > 0 && `${plural(irreplaceable, 'partition')} will have no leader.`,
    node.id === activeControllerOf(overview) && 'Another node becomes the active controller.',
  ].filter((sentence) => sentence !== false);
}

export function NodeActions({ node, overview }: { node: ClusterNode; overview: ClusterOverview }) {
  const [method, setMethod] = useState<Method>();
  const isUp = node.state !== 'stopped' && node.state !== 'paused';
  return (
    <IfWritable>
      <div class="row">
        {methodsFor(node).map((one) => (
          <Button
            key={one}
            aria-label={`${ACTIONS[one].verb} node ${node.id}…`}
            aria-pressed={one === method}
            onClick={() => setMethod(one)}
          >
            {ACTIONS[one].verb}…
          </Button>
        ))}
      </div>
      {method && (
        <ControlForm
          key={method}
          method={method}
          args={{ node: node.id }}
          submit={`${ACTIONS[method].verb} node ${node.id}`}
          effect={[ACTIONS[method].what, ...(isUp ? lossOf(node, overview) : [])].join(' ')}
          isDestructive={isUp}
          done={() => `${ACTIONS[method].done} node ${node.id}.`}
          onCancel={() => setMethod(undefined)}
        />
      )}
    </IfWritable>
  );
}
