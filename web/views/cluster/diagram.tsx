/** The diagram of the nodes. Rings show the replicas of brokers, and lines show replication. */
import type { ClusterNode, ClusterOverview } from '../../../src/tools/console/cluster/overview';
import { formatNumber } from '../../lib/format';
import { hrefWith } from '../../lib/route';
import { activeControllerOf, rolesOf, STATES } from './nodes';

/** The room for one node with its labels, in the units of the diagram. */
const CELL = 150;
const RING = 36;
/** More nodes are laid out in rows, without lines, which would be unreadable. */
const MAX_IN_CIRCLE = 8;
const KINDS = { leading: 'Leader', following: 'In sync', outOfSync: 'Out of sync' } as const;

interface Place {
  readonly node: ClusterNode;
  readonly x: number;
  readonly y: number;
}

function placesOf(nodes: readonly ClusterNode[]): Place[] {
  const { length } = nodes;
  const columns = Math.ceil(Math.sqrt(1.5 * length));
  const radius = length === 1 ? 0 : (0.62 * CELL) / Math.sin(Math.PI / length);
  return nodes.map((node, at) => {
    if (length > MAX_IN_CIRCLE) {
      return { node, x: (at % columns) * CELL, y: Math.floor(at / columns) * CELL };
    }
    const angle = (2 * Math.PI * (length % 2 === 0 ? at - 0.5 : at)) / length;
    return { node, x: 1.6 * radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
}

export function Diagram({
  overview,
  selected,
}: {
  overview: ClusterOverview;
  selected: string | undefined;
}) {
  const places = placesOf(overview.nodes);
  const [xs, ys] = [places.map(({ x }) => x), places.map(({ y }) => y)];
  const width = Math.max(Math.max(...xs) - Math.min(...xs) + CELL, 2 * CELL);
  const height = Math.max(...ys) - Math.min(...ys) + CELL;
  const left = (Math.min(...xs) + Math.max(...xs) - width) / 2;
  const linked = places.length > MAX_IN_CIRCLE ? [] : places;
  const copies = (one: Place, other: Place) => one.node.followers.includes(other.node.id);
  const isUp = ({ node }: Place) => node.state === 'running';
  const links = linked.flatMap((from, at) =>
    linked
      .slice(at + 1)
      .filter((to) => copies(from, to) || copies(to, from))
      .map((to) => ({ from, to })),
  );
  return (
    <figure class="diagram">
      {/* biome-ignore lint/a11y/useSemanticElements: SVG has no fieldset */}
      <svg
        viewBox={`${left} ${Math.min(...ys) - 0.47 * CELL} ${width} ${height}`}
        style={{
          maxHeight: `${Math.round(Math.max(Math.min(310, 1.1 * height), 0.85 * height))}px`,
        }}
        role="group"
        aria-label="Diagram of the nodes"
      >
        {links.map(({ from, to }) => (
          <path
            key={`${from.node.id} ${to.node.id}`}
            class={`diagram-link ${isUp(from) && isUp(to) ? '' : 'is-broken'}`}
            d={`M${from.x} ${from.y}L${to.x} ${to.y}`}
          />
        ))}
        {places.map((place) => (
          <Node key={place.node.id} {...place} overview={overview} selected={selected} />
        ))}
      </svg>
      <figcaption>
        {Object.entries(KINDS).map(([kind, label]) => (
          <span key={kind}>
            <i class={`diagram-key ${kind}`} /> {label}
          </span>
        ))}
      </figcaption>
    </figure>
  );
}

function Node(props: Place & { overview: ClusterOverview; selected: string | undefined }) {
  const { node, x, y, overview } = props;
  const { label, tone } = STATES[node.state];
  const isActive = node.id === activeControllerOf(overview);
  const role = isActive ? 'Active controller' : node.isVoter ? 'Controller' : undefined;
  const leads = node.replicas && `leads ${formatNumber(node.replicas.leading)}`;
  const work = node.isBroker ? (leads ?? '') : 'no partitions';
  const caption = node.state === 'running' ? work : label;
  return (
    <g
      class={`diagram-node ${tone} ${isActive ? 'is-active' : ''}`}
      transform={`translate(${x} ${y})`}
    >
      {/* biome-ignore lint/a11y/noAriaHiddenOnFocusable: the link below says the same */}
      <g aria-hidden="true">
        <circle class="diagram-halo" r={RING + 9} />
        <circle class="diagram-track" r={RING} />
        <Ring replicas={node.replicas} />
        <circle class="diagram-core" r={RING - 7} />
        <text class="diagram-id" y="7">
          {node.id}
        </text>
        {role && (
          <g class="diagram-role" transform={`translate(0 ${-RING - 17})`}>
            <rect x={isActive ? -54 : -36} y="-9" width={isActive ? 108 : 72} height="18" rx="9" />
            <text y="4">{role}</text>
          </g>
        )}
        <text class="diagram-caption" y={RING + 24}>
          {caption}
        </text>
      </g>
      <a
        href={hrefWith({ node: node.id })}
        aria-label={`Node ${node.id}: ${label}, ${rolesOf(node, overview)}`}
        aria-current={props.selected === String(node.id)}
      >
        <circle r={RING + 20} fill="transparent" />
      </a>
    </g>
  );
}

function Ring({ replicas }: Pick<ClusterNode, 'replicas'>) {
  const kinds = Object.keys(KINDS) as (keyof typeof KINDS)[];
  const counts = kinds.map((kind) => replicas?.[kind] ?? 0);
  const sum = (some: number[]) => some.reduce((all, one) => all + one, 0);
  // One replica among thousands must still show.
  const sizes = counts.map((count) => count && Math.max(count, sum(counts) / 30));
  const share = (some: number[]) => (100 * sum(some)) / (sum(sizes) || 1);
  const gap = counts.filter(Boolean).length > 1 ? 1.2 : 0;
  return (
    <g transform="rotate(-90)">
      {kinds.map((kind, at) => (
        <circle
          key={kind}
          class={`diagram-arc ${kind}`}
          r={RING}
          pathLength={100}
          stroke-dasharray={`${Math.max(0, share(sizes.slice(at, at + 1)) - gap)} 100`}
          stroke-dashoffset={-share(sizes.slice(0, at))}
        />
      ))}
    </g>
  );
}
