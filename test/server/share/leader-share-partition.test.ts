/** A leader that may have been deposed without knowing it. The test plays the share coordinator. */
import { deferred } from '../../../src/base/deferred';
import { invariant } from '../../../src/base/invariant';
import { Produce } from '../../../src/protocol/apis/produce';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  LeaderSharePartition,
  type SharePartitionContext,
} from '../../../src/server/share/leader-share-partition';
import type { Persisted } from '../../../src/share/persister';
import type { ShareRules } from '../../../src/share/rules';
import { DataBroker } from '../support/data-broker';

const RULES: ShareRules = {
  deliveryCountLimit: 5,
  hasDeadLetters: false,
  lockDurationMs: 30_000,
  windowSize: 100,
  mayRenew: true,
  isReadCommitted: false,
  offsetReset: 'earliest',
};

/**
 * The leader has just loaded its state, so it has no reason to confirm it. The log has two records.
 */
async function start() {
  const broker = await DataBroker.start([{ name: 't' }]);
  const records = buildBatch(new Array(2).fill({ timestamp: 0, value: null }));
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
  await broker.ask(await broker.connect(), Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
  const partition = broker.replicas.get('t', 0);
  invariant(partition !== undefined, 'the topic exists');
  let write = deferred<Persisted>();
  let tick = 0;
  const led = new LeaderSharePartition(
    { groupId: 'g', topicId: broker.idOf('t'), partition: 0 },
    partition,
    {
      ...broker.services,
      persister: {
        read: async () => ({ stateEpoch: 1, startOffset: 0, stateBatches: [] }),
        write: () => write.promise,
      },
      nextTick: () => ++tick,
      hasOtherBrokers: () => true,
      rulesOf: () => RULES,
      onClosed: () => undefined,
    } as unknown as SharePartitionContext,
  );
  led.use('a');
  await broker.world.settle();
  /** A fetch arrives. Each call of the result looks for one record, and returns its offset. */
  const fetch = () => {
    const limit = { tick: ++tick, maxBytes: 1000, atLeastOneBatch: true };
    const request = { memberId: 'a', maxRecords: 1, isExact: true, batchSize: 1 };
    return () => {
      led.availableBytes(limit.tick, { minBytes: 1, maxBytes: 1000 }, RULES);
      return led.acquire(request, limit, RULES)?.acquiredRecords[0]?.firstOffset;
    };
  };
  const endWrite = async (result: Persisted) => {
    write.resolve(result);
    write = deferred();
    await broker.world.settle();
  };
  return { led, fetch, endWrite };
}

test('a deposed leader delivers nothing, although its state was confirmed a moment ago', async () => {
  const { led, fetch, endWrite } = await start();
  const look = fetch();
  expect(look()).toBeUndefined();
  await endWrite({ errorCode: Errors.FENCED_LEADER_EPOCH, errorMessage: null });
  expect([look(), led.closedWith]).toEqual([undefined, Errors.NOT_LEADER_OR_FOLLOWER]);
});

test('a write proves the leadership only to fetches that have arrived before it', async () => {
  const { fetch, endWrite } = await start();
  const early = fetch();
  expect(early()).toBeUndefined();
  const late = fetch();
  await endWrite({ isStored: true });
  expect([late(), early()]).toEqual([undefined, 0]);
  await endWrite({ isStored: true });
  expect(late()).toBe(1);
});
