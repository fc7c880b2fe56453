/**
 * Draws the diagram of the Cluster view. A ring around each node shows the states of its replicas,
 * and lines connect the nodes that replicate from each other. Lengths are in SVG user units.
 */
import type { ClusterNode, ClusterOverview } from '../../../../src/tools/console/cluster/overview';
import { formatNumber } from '../../../lib/format';
import { buildHrefWith } from '../../../lib/route';
import { layOutDiagram, type PlacedNode, type ReplicationLink } from './diagram-layout';
import {
  findActiveControllerId,
  formatRoles,
  isRunning,
  NODE_APPEARANCES,
  REPLICA_STATE_LABELS,
  REPLICA_STATES,
} from './node-labels';
import { ReplicaRing } from './replica-ring';

// A node consists of concentric circles. The halo lights up when the node is hovered or selected.
const RING_RADIUS = 36;
const CORE_RADIUS = RING_RADIUS - 7;
const HALO_RADIUS = RING_RADIUS + 9;
const CLICK_RADIUS = RING_RADIUS + 20;

// These vertical positions are relative to the centre of the node.
const ID_BASELINE_Y = 7;
const CAPTION_BASELINE_Y = RING_RADIUS + 24;
const ROLE_TAG_Y = -RING_RADIUS - 17;

// An SVG rectangle does not grow with its text, so each tag states its width.
const ACTIVE_CONTROLLER_TAG = { text: 'Active controller', width: 108 };
const CONTROLLER_TAG = { text: 'Controller', width: 72 };
const TAG_HEIGHT = 18;
const TAG_BASELINE_Y = 4;

interface DiagramProps {
  overview: ClusterOverview;
  /** The id of the node whose detail pane is open, as the URL spells it. */
  selectedNodeId: string | undefined;
}

/** Shows the diagram with its legend. Each node is a link to its detail pane. */
export function Diagram({ overview, selectedNodeId }: DiagramProps) {
  const { placedNodes, links, viewBox, maxHeightPx } = layOutDiagram(overview.nodes);

  return (
    <figure class="diagram">
      {/* biome-ignore lint/a11y/useSemanticElements: SVG has no fieldset */}
      <svg
        viewBox={viewBox}
        style={{ maxHeight: `${maxHeightPx}px` }}
        role="group"
        aria-label="Diagram of the nodes"
      >
        {links.map(({ from, to }) => (
          <ReplicationLine key={`${from.node.id} ${to.node.id}`} from={from} to={to} />
        ))}
        {placedNodes.map(({ node, x, y }) => (
          <DiagramNode
            key={node.id}
            node={node}
            x={x}
            y={y}
            overview={overview}
            isSelected={String(node.id) === selectedNodeId}
          />
        ))}
      </svg>
      <Legend />
    </figure>
  );
}

function Legend() {
  return (
    <figcaption>
      {REPLICA_STATES.map((state) => (
        <span key={state}>
          <i class={`diagram-key ${state}`} /> {REPLICA_STATE_LABELS[state]}
        </span>
      ))}
    </figcaption>
  );
}

function ReplicationLine({ from, to }: ReplicationLink) {
  const isIntact = isRunning(from.node) && isRunning(to.node);
  return (
    <path
      class={isIntact ? 'diagram-link' : 'diagram-link is-broken'}
      d={`M${from.x} ${from.y}L${to.x} ${to.y}`}
    />
  );
}

interface DiagramNodeProps extends PlacedNode {
  overview: ClusterOverview;
  isSelected: boolean;
}

function DiagramNode({ node, x, y, overview, isSelected }: DiagramNodeProps) {
  const { label, tone } = NODE_APPEARANCES[node.state];
  const isActiveController = node.id === findActiveControllerId(overview);
  const activeClass = isActiveController ? 'is-active' : '';

  return (
    <g class={`diagram-node ${tone} ${activeClass}`} transform={`translate(${x} ${y})`}>
      {/* biome-ignore lint/a11y/noAriaHiddenOnFocusable: the link below says the same */}
      <g aria-hidden="true">
        <circle class="diagram-halo" r={HALO_RADIUS} />
        <circle class="diagram-track" r={RING_RADIUS} />
        <ReplicaRing replicas={node.replicas} radius={RING_RADIUS} />
        <circle class="diagram-core" r={CORE_RADIUS} />
        <text class="diagram-id" y={ID_BASELINE_Y}>
          {node.id}
        </text>
        {(isActiveController || node.isVoter) && <ControllerTag isActive={isActiveController} />}
        <text class="diagram-caption" y={CAPTION_BASELINE_Y}>
          {formatCaption(node)}
        </text>
      </g>
      <a
        href={buildHrefWith({ node: node.id })}
        aria-label={`Node ${node.id}: ${label}, ${formatRoles(node, overview)}`}
        aria-current={isSelected}
      >
        <circle r={CLICK_RADIUS} fill="transparent" />
      </a>
    </g>
  );
}

function ControllerTag({ isActive }: { isActive: boolean }) {
  const { text, width } = isActive ? ACTIVE_CONTROLLER_TAG : CONTROLLER_TAG;
  return (
    <g class="diagram-role" transform={`translate(0 ${ROLE_TAG_Y})`}>
      <rect
        x={-width / 2}
        y={-TAG_HEIGHT / 2}
        width={width}
        height={TAG_HEIGHT}
        rx={TAG_HEIGHT / 2}
      />
      <text y={TAG_BASELINE_Y}>{text}</text>
    </g>
  );
}

/** Says what is wrong with a node, or else how many partitions it leads, if that is known. */
function formatCaption(node: ClusterNode): string {
  if (!isRunning(node)) return NODE_APPEARANCES[node.state].label;
  // A node that is only a controller has no replicas.
  if (!node.isBroker) return 'no partitions';
  if (node.replicas === null) return '';
  return `leads ${formatNumber(node.replicas.leading)}`;
}
