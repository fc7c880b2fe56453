/** The first tab of the Cluster view: the cluster's health, its nodes and its partitions. */
import { useRef } from 'preact/hooks';
import { MAX_TOPIC_LENGTH } from '../../../../src/base/ids';
import type { ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { type ReadState, useRead } from '../../../lib/hooks';
import { getServerInfo } from '../../../lib/info';
import { getParam, isFlagSet } from '../../../lib/route';
import { Loaded } from '../../../ui';
import { ClusterPage } from '../page';
import { Diagram } from './diagram';
import { ClusterFacts, HealthBadges, OutageNotices } from './health';
import { NodeDetail } from './node-detail';
import { NodeTable } from './node-table';
import { PartitionSection } from './partition-section';

// A console that runs inside a broker polls more often than one that connects from outside.
const IN_BROKER_POLL_INTERVAL_MS = 1000;
const STANDALONE_POLL_INTERVAL_MS = 2000;

/** Shows the overview of the cluster, and the detail pane of the node that the URL selects. */
export function NodesTab() {
  const read = useClusterOverview();
  const selectedNodeId = getParam('node');
  const selectedNode = read.data?.nodes.find(({ id }) => String(id) === selectedNodeId);
  const detail = read.data && selectedNode && (
    <NodeDetail key={selectedNode.id} node={selectedNode} overview={read.data} />
  );

  return (
    <ClusterPage toolbar={read.data && <HealthBadges overview={read.data} />} detail={detail}>
      <Loaded read={read}>
        {(overview) => (
          <>
            <div class="cluster-top">
              <Diagram overview={overview} selectedNodeId={selectedNodeId} />
              <div class="stack">
                <ClusterFacts overview={overview} />
                <OutageNotices overview={overview} />
                <NodeTable overview={overview} selectedNodeId={selectedNodeId} />
              </div>
            </div>
            {overview.partitions && <PartitionSection partitions={overview.partitions} />}
          </>
        )}
      </Loaded>
    </ClusterPage>
  );
}

/**
 * Polls the overview with the URL's filter for partitions. The previous response remains while a
 * new filter loads. Otherwise the diagram and the search box would vanish on each keystroke.
 */
function useClusterOverview(): ReadState<ClusterOverview> {
  const query = {
    // The server rejects a search that is longer than a topic name can be.
    topic: getParam('topic')?.slice(0, MAX_TOPIC_LENGTH),
    internal: isFlagSet('internal'),
  };
  const intervalMs = getServerInfo().isInBroker
    ? IN_BROKER_POLL_INTERVAL_MS
    : STANDALONE_POLL_INTERVAL_MS;
  const { data, error } = useRead<ClusterOverview>('/cluster', query, intervalMs);

  const latestOverview = useRef(data);
  if (data !== undefined) latestOverview.current = data;
  return { data: latestOverview.current, error };
}
