import { ModelCluster } from './model-cluster';

/** Runs one seed: first with faults, then without, when all nodes must agree again. */
function run(
  seed: number,
  shape: { nodes: number; voters: number; isDynamic: boolean },
): ModelCluster {
  const cluster = new ModelCluster({ seed, ...shape });
  for (let step = 0; step < 1500; step++) {
    cluster.step(50);
    if (cluster.below(6) === 0) cluster.disturb();
  }
  cluster.heal();
  for (let step = 0; step < 6000 && !cluster.isWhole(); step++) cluster.step(50);
  if (!cluster.isWhole()) throw new Error(`seed ${seed} does not recover:\n${cluster.describe()}`);
  return cluster;
}

const seeds = Array.from({ length: Number(process.env.RAFT_SEEDS ?? 25) }, (_, index) => index + 1);

describe('one leader per epoch, equal logs, no committed record lost, recovery after faults', () => {
  test.each([
    ['of one voter', { nodes: 1, voters: 1, isDynamic: false }],
    ['of three voters', { nodes: 3, voters: 3, isDynamic: false }],
    ['of three voters and an observer', { nodes: 4, voters: 3, isDynamic: false }],
    ['of five voters', { nodes: 5, voters: 5, isDynamic: false }],
    ['of one voter, dynamic', { nodes: 2, voters: 1, isDynamic: true }],
    ['with changing voters', { nodes: 5, voters: 3, isDynamic: true }],
  ])('quorum %s', (_, shape) => {
    let committed = 0;
    let leaders = 0;
    for (const seed of seeds) {
      const cluster = run(seed, shape);
      committed += cluster.committed.length;
      leaders += cluster.leaders;
    }
    // With too many faults, nothing would be committed and the test could not fail.
    expect(committed).toBeGreaterThan(seeds.length * 20);
    expect(leaders).toBeGreaterThan(seeds.length);
  });
});
