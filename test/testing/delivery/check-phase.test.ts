import type { Clock } from '../../../src/platform/platform';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
import { Produce } from '../../../src/protocol/apis/produce';
import { TxnOffsetCommit } from '../../../src/protocol/apis/txn-offset-commit';
import { CheckPhase } from '../../../src/testing/delivery/check/check-phase';
import type { ClientRequest } from '../../../src/testing/traffic/traffic';

type Options = ConstructorParameters<typeof CheckPhase>[0];

function createRequest(api: { name: string }, body: object, groups: string[] = []): ClientRequest {
  return {
    entry: { api: api.name, groups, transactionalId: 'billing-1' },
    request: { handler: { api }, apiVersion: 3, body },
    services: { image: () => undefined },
  } as unknown as ClientRequest;
}

function txnOffsetCommit(group: string, committedOffset: number): ClientRequest {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }];
  return createRequest(TxnOffsetCommit, { topics }, [group]);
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

test.each([
  ['commits', true],
  ['aborts', false],
])('the quiet period starts again when a slow transaction %s', async (_name, committed) => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs } as Clock;
  const options = { group: 'billing', outputs: ['invoices'], deadLetters: [] };
  const phase = new CheckPhase(options as unknown as Options, clock, new Map());
  const topicData = [{ name: 'invoices', partitionData: [{ index: 0, records: null }] }];
  await phase.handle(createRequest(Produce, { topicData, acks: -1 }), () => ({}));
  expect(phase.hasOpenTransaction).toBe(true);

  nowMs = 5000;
  const endTxn = createRequest(EndTxn, { transactionalId: 'billing-1', committed });
  await phase.handle(endTxn, () => ({ errorCode: 0 }));
  expect(phase.hasOpenTransaction).toBe(false);
  expect(phase.isQuiet(1000)).toBe(false);
  nowMs += 1000;
  expect(phase.isQuiet(1000)).toBe(true);
});
