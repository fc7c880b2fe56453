/**
 * Computes where the cluster diagram draws its nodes and the lines between them. Lengths are in
 * SVG user units, unless their name says pixels. The y axis points down.
 */
import type { ClusterNode } from '../../../../src/tools/console/cluster/overview';
import { clamp } from '../../../lib/clamp';

/** The side of the square that one node needs together with its labels. */
const CELL_SIZE = 150;
/** A node sits slightly above the middle of its cell, which leaves room for the caption below. */
const SPACE_ABOVE_NODE = 0.47 * CELL_SIZE;
const MIN_WIDTH = 2 * CELL_SIZE;

/** A larger cluster is laid out in a grid and without lines, which would be unreadable. */
const MAX_NODES_ON_ELLIPSE = 8;
/** The distance between neighbours on the circle, before it is stretched to an ellipse. */
const NEIGHBOUR_DISTANCE = 1.24 * CELL_SIZE;

// Both layouts are wider than they are high by these factors, to suit a landscape screen.
const ELLIPSE_ASPECT_RATIO = 1.6;
const GRID_ASPECT_RATIO = 1.5;

/** The diagram scales towards this height, within limits that keep its text readable. */
const PREFERRED_HEIGHT_PX = 310;
const MIN_PIXELS_PER_UNIT = 0.85;
const MAX_PIXELS_PER_UNIT = 1.1;

/** A node with the coordinates of its centre. */
export interface PlacedNode {
  readonly node: ClusterNode;
  readonly x: number;
  readonly y: number;
}

/** Two nodes of which at least one replicates partitions from the other. */
export interface ReplicationLink {
  readonly from: PlacedNode;
  readonly to: PlacedNode;
}

interface DiagramLayout {
  readonly placedNodes: readonly PlacedNode[];
  readonly links: readonly ReplicationLink[];
  /** The SVG attribute that frames all nodes with their labels. */
  readonly viewBox: string;
  readonly maxHeightPx: number;
}

interface Bounds {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

/** Arranges the nodes in their given order: a few on an ellipse, and many in a grid. */
export function layOutDiagram(nodes: readonly ClusterNode[]): DiagramLayout {
  const fitsOnEllipse = nodes.length <= MAX_NODES_ON_ELLIPSE;
  const placedNodes = fitsOnEllipse ? placeOnEllipse(nodes) : placeInGrid(nodes);
  const { left, top, width, height } = measureBounds(placedNodes);
  const pixelsPerUnit = clamp(
    PREFERRED_HEIGHT_PX / height,
    MIN_PIXELS_PER_UNIT,
    MAX_PIXELS_PER_UNIT,
  );

  return {
    placedNodes,
    links: fitsOnEllipse ? findLinks(placedNodes) : [],
    viewBox: `${left} ${top} ${width} ${height}`,
    maxHeightPx: Math.round(height * pixelsPerUnit),
  };
}

/** Places the nodes clockwise from the top, at the corners of a stretched regular polygon. */
function placeOnEllipse(nodes: readonly ClusterNode[]): PlacedNode[] {
  const stepAngle = (2 * Math.PI) / nodes.length;
  // Neighbours are a chord apart, and a chord measures 2 * radius * sin(stepAngle / 2).
  const radius = nodes.length === 1 ? 0 : NEIGHBOUR_DISTANCE / (2 * Math.sin(stepAngle / 2));
  // An even number of nodes turns by half a step, so that two are side by side at the top.
  const startAngle = nodes.length % 2 === 0 ? -stepAngle / 2 : 0;

  return nodes.map((node, index) => {
    const angle = startAngle + index * stepAngle;
    return {
      node,
      x: ELLIPSE_ASPECT_RATIO * radius * Math.sin(angle),
      y: -radius * Math.cos(angle),
    };
  });
}

function placeInGrid(nodes: readonly ClusterNode[]): PlacedNode[] {
  const columnCount = Math.ceil(Math.sqrt(GRID_ASPECT_RATIO * nodes.length));
  return nodes.map((node, index) => ({
    node,
    x: (index % columnCount) * CELL_SIZE,
    y: Math.floor(index / columnCount) * CELL_SIZE,
  }));
}

/** Returns one link for each pair of nodes that replicate in either direction. */
function findLinks(placedNodes: readonly PlacedNode[]): ReplicationLink[] {
  const links: ReplicationLink[] = [];
  for (const [index, from] of placedNodes.entries()) {
    for (const to of placedNodes.slice(index + 1)) {
      const isLinked = hasFollower(from.node, to.node) || hasFollower(to.node, from.node);
      if (isLinked) links.push({ from, to });
    }
  }
  return links;
}

function hasFollower(leader: ClusterNode, follower: ClusterNode): boolean {
  return leader.followers.includes(follower.id);
}

function measureBounds(placedNodes: readonly PlacedNode[]): Bounds {
  const minX = Math.min(...placedNodes.map(({ x }) => x));
  const maxX = Math.max(...placedNodes.map(({ x }) => x));
  const minY = Math.min(...placedNodes.map(({ y }) => y));
  const maxY = Math.max(...placedNodes.map(({ y }) => y));

  const centreX = (minX + maxX) / 2;
  const width = Math.max(maxX - minX + CELL_SIZE, MIN_WIDTH);
  const height = maxY - minY + CELL_SIZE;
  return { left: centreX - width / 2, top: minY - SPACE_ABOVE_NODE, width, height };
}
