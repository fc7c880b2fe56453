import type { Clock } from '../../../src/platform/platform';
import { TxnOffsetCommit } from '../../../src/protocol/apis/txn-offset-commit';
import { CheckPhase } from '../../../src/testing/delivery/check/check-phase';
import type { ClientRequest } from '../../../src/testing/traffic/traffic';

type Options = ConstructorParameters<typeof CheckPhase>[0];

function txnOffsetCommit(group: string, committedOffset: number): ClientRequest {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }];
  return {
    entry: { api: 'TxnOffsetCommit', groups: [group], transactionalId: 'billing-1' },
    request: { handler: { api: TxnOffsetCommit }, apiVersion: 3, body: { topics } },
    services: { image: () => undefined },
  } as unknown as ClientRequest;
}

test.each([
  ['a service that keeps adding new offsets to a transaction is not quiet', 'billing', 6, false],
  ['a service that only repeats its committed offsets is quiet', 'billing', 5, true],
  ["a service is quiet despite another group's transaction", 'audit', 6, true],
])('%s', async (_name, group, offset, isQuiet) => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs } as Clock;
  const phase = new CheckPhase({ group: 'billing' } as Options, clock, new Map([['orders-0', 5]]));
  for (; nowMs < 60_000; nowMs += 1000) {
    await phase.handle(txnOffsetCommit(group, offset), () => ({ topics: [] }));
  }
  expect(phase.isQuiet(12_000)).toBe(isQuiet);
});
