/** Offsets of a transaction that ends while the group coordinator is still loading. */
import { metadataRecord } from '../../../src/metadata/records/metadata-record';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import { DescribeProducers } from '../../../src/protocol/apis/describe-producers';
import { TxnOffsetCommit } from '../../../src/protocol/apis/txn-offset-commit';
import { WriteTxnMarkers } from '../../../src/protocol/apis/write-txn-markers';
import { Errors } from '../../../src/protocol/errors';
import type { TaskScheduler } from '../../../src/state-machine/runner';
import { idOf } from '../support/data-broker';
import { GroupBroker, OFFSETS_TOPIC } from '../support/group-broker';
import { storedOffset, TransactionClient } from '../support/transaction-client';

const TOPICS = [
  { name: 'read', partitions: 1, id: idOf(7) },
  { name: OFFSETS_TOPIC, partitions: 4, id: idOf(8) },
  { name: '__transaction_state', partitions: 4, id: idOf(9) },
];
const LONG_MS = 100;

/** Runs the tasks when the test calls `release`. */
class ManualScheduler implements TaskScheduler {
  readonly #tasks: (() => void)[] = [];

  run(work: Iterator<unknown>, done: () => void) {
    this.#tasks.push(() => {
      while (work.next().done !== true);
      done();
    });
    return { cancel: () => {} };
  }

  release(): void {
    for (const run of this.#tasks.splice(0)) run();
  }
}

async function start(disk: Disk, scheduler?: TaskScheduler) {
  const node = await GroupBroker.start(TOPICS, disk, scheduler);
  const feature = { name: 'transaction.version', featureLevel: 1 };
  await node.broker.publishImage([metadataRecord('FeatureLevelRecord', 0, feature)]);
  return node;
}

test.each([0, 3])(
  'TxnOffsetCommit %i is rejected after the transaction has ended',
  async (version) => {
    const disk = memoryDisk();
    const before = await start(disk);
    const client = new TransactionClient(before);
    await client.init();
    expect(await client.addOffsets(3, 'g')).toBe(0);
    expect(await client.commitOffset(version, 'g', 5n)).toBe(0);
    before.groups.close();
    before.transactions.close();
    await before.broker.world.outcome(before.broker.logs.close(11));

    const scheduler = new ManualScheduler();
    const after = await start(disk, scheduler);
    const index = after.groups.partitionFor('g') ?? -1;
    const ended = await after.broker.connect();
    ended.send(WriteTxnMarkers, 1, {
      markers: [
        {
          producerId: client.producerId,
          producerEpoch: client.producerEpoch,
          transactionResult: true,
          coordinatorEpoch: 0,
          topics: [{ name: OFFSETS_TOPIC, partitionIndexes: [index] }],
        },
      ],
    });
    await after.broker.world.advance(LONG_MS);
    const late = await after.broker.connect();
    const partition = { partitionIndex: 0, committedOffset: 9n, committedMetadata: null };
    late.send(TxnOffsetCommit, version, {
      ...client.identity,
      groupId: 'g',
      topics: [{ name: 'read', partitions: [partition] }],
    });
    await after.broker.world.advance(LONG_MS);
    expect([ended.responses(), late.responses()]).toEqual([[], []]);
    scheduler.release();
    await after.broker.world.advance(LONG_MS);

    expect(ended.response(WriteTxnMarkers, 1).markers[0]?.topics[0]?.partitions).toMatchObject([
      { errorCode: 0 },
    ]);
    expect(late.response(TxnOffsetCommit, version).topics[0]?.partitions).toMatchObject([
      { errorCode: Errors.INVALID_TXN_STATE },
    ]);
    expect(await storedOffset(after, 'g', true)).toBe(5n);
    const described = await after.ask(DescribeProducers, 0, {
      topics: [{ name: OFFSETS_TOPIC, partitionIndexes: [index] }],
    });
    expect(described.topics[0]?.partitions[0]?.activeProducers).toMatchObject([
      { currentTxnStartOffset: -1 },
    ]);
    expect(after.failures).toEqual([]);
  },
);
