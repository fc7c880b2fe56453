import { RandomStream } from './engine/random-stream';
import { defaultLayout, type NodeRoles } from './world/cluster-layout';
import { findDispensableNodes } from './world/lost-node';
import { DEFAULT_LIMITS, drawScenario } from './world/scenario';

const BOTH = 'broker,controller';

test.each<[NodeRoles[], number, number, boolean, number[]]>([
  [[BOTH, BOTH, BOTH], 3, 2, true, [1, 2, 3]],
  [[BOTH, BOTH, BOTH], 1, 1, false, []],
  [[BOTH, BOTH, 'controller'], 2, 1, false, [1, 2, 3]],
  [[BOTH, BOTH, 'controller'], 2, 2, false, [3]],
  [[BOTH, BOTH, 'controller'], 2, 1, true, [3]],
  [[BOTH, BOTH, 'broker'], 3, 2, false, [3]],
])(
  'with %j, %i replicas, a minimum ISR of %i and transactions %s, the nodes %j can be lost',
  (roles, replicationFactor, minInsyncReplicas, hasTransactions, nodes) => {
    const layout = { ...defaultLayout(3), roles, replicationFactor, minInsyncReplicas };
    expect(findDispensableNodes(layout, hasTransactions)).toEqual(nodes);
  },
);

describe('if each scenario must lose a node', () => {
  const draw = (seed: number, nodes: number) =>
    drawScenario(new RandomStream(seed, 'scenario'), {
      ...DEFAULT_LIMITS,
      nodes,
      lostNodeProbability: 1,
    });

  test('each one does, and all kinds of losses occur', () => {
    const kinds = Array.from({ length: 50 }, (_, seed) => draw(seed, 3).lostNode?.kind);
    expect([...new Set(kinds)].sort()).toEqual(['cut', 'pause', 'power-loss', 'process-crash']);
  });

  test('a cluster that is too small is refused', () => {
    expect(() => draw(1, 2)).toThrow('at least three nodes');
  });
});
