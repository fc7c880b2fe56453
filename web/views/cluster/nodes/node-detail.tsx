/** The detail pane of the Cluster view that opens when the user selects a node. */
import type { ClusterNode, ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { pluralize } from '../../../lib/format';
import { getServerInfo } from '../../../lib/info';
import { setParams } from '../../../lib/route';
import { Detail, Facts, Name, Notice } from '../../../ui';
import { NodeActions } from '../../controls/node-actions';
import { BrokerSettings } from './broker-settings';
import {
  formatRoles,
  isRunning,
  NODE_APPEARANCES,
  NodeAddress,
  NodeStateBadge,
  ReplicaCount,
} from './node-labels';

interface NodeDetailProps {
  node: ClusterNode;
  overview: ClusterOverview;
}

/** Shows a node's facts, its test controls if they are on, and the settings of a running broker. */
export function NodeDetail({ node, overview }: NodeDetailProps) {
  const { id, state, isBroker, rack, metadataLag } = node;
  const { tone, hint } = NODE_APPEARANCES[state];
  const title = (
    <>
      Node {id} <NodeStateBadge state={state} />
    </>
  );

  return (
    <Detail label="Node" title={title} onClose={closeNodeDetail}>
      {!isRunning(node) && <Notice tone={tone}>{hint}</Notice>}
      <Facts
        facts={{
          Roles: formatRoles(node, overview),
          Address: <NodeAddress address={node.address} />,
          Rack: rack !== null && <Name text={rack} />,
          Leads: isBroker && <ReplicaCount node={node} state="leading" />,
          Follows: isBroker && <ReplicaCount node={node} state="following" />,
          'Out of sync': isBroker && <ReplicaCount node={node} state="outOfSync" />,
          'Metadata lag': metadataLag !== null && pluralize(metadataLag, 'record'),
        }}
      />
      {getServerInfo().hasControls && <NodeActions node={node} overview={overview} />}
      {isBroker && isRunning(node) && <BrokerSettings nodeId={id} />}
    </Detail>
  );
}

/** Closes the pane, and also removes the filters of its settings table from the URL. */
function closeNodeDetail(): void {
  setParams({ node: undefined, setting: undefined, defaults: undefined });
}
