import type { TestableNode } from '../../../src/broker/testable-node';
import { ClusterView } from '../../../src/testing/clients/cluster-view';

function createNode(leaderEpoch: number, offset: bigint): TestableNode {
  const decider = { state: { offsets: { get: () => ({ offset }) } } };
  const groups = { partitionFor: () => 0, terms: new Map([[0, { leaderEpoch, decider }]]) };
  return { brokerRole: { ensureGroups: () => groups } } as unknown as TestableNode;
}

test('the committed offset comes from the newest coordinator', () => {
  const view = new ClusterView(() => [createNode(1, 5n), createNode(2, 9n)]);
  expect(view.getCommittedOffset('billing', 'orders', 0)).toBe(9);
});
