/** The requests of a producer. Unlike those of `produce()`, they count as a client's traffic. */
import type { Channel } from '../../../src/client/channel';
import type { Clock } from '../../../src/platform/platform';
import { AddPartitionsToTxn } from '../../../src/protocol/apis/add-partitions-to-txn';
import { EndTxn } from '../../../src/protocol/apis/end-txn';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { InitProducerId } from '../../../src/protocol/apis/init-producer-id';
import { Produce } from '../../../src/protocol/apis/produce';
import { type BatchOptions, buildBatch } from '../../../src/protocol/records/builder';

const transactionalId = 'tx';
const TRANSACTION_KEY_TYPE = 1;
const COORDINATOR_START_MS = 50;

/** Writes one record to partition 0. */
export async function sendRecord(
  channel: Channel,
  clock: Clock,
  topic: string,
  options: BatchOptions = {},
) {
  const records = buildBatch([{ timestamp: clock.wallMs(), key: 'k', value: 'a' }], options);
  const { responses } = await channel.request(Produce, 7, {
    transactionalId: options.isTransactional ? transactionalId : null,
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  });
  expect(responses).toMatchObject([{ partitionResponses: [{ errorCode: 0 }] }]);
}

/** Writes one record in a transaction with the id `tx`. The clock must be simulated. */
export async function openTransaction(channel: Channel, clock: Clock, topic: string) {
  await channel.request(FindCoordinator, 1, {
    key: transactionalId,
    keyType: TRANSACTION_KEY_TYPE,
  });
  await clock.sleep(COORDINATOR_START_MS);
  const { producerId, producerEpoch } = await channel.request(InitProducerId, 1, {
    transactionalId,
    transactionTimeoutMs: 60_000,
  });
  await channel.request(AddPartitionsToTxn, 1, {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: BigInt(producerId),
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [0] }],
  });
  const producer = { producerId: BigInt(producerId), producerEpoch };
  await sendRecord(channel, clock, topic, { ...producer, baseSequence: 0, isTransactional: true });
  const end = (committed: boolean) =>
    channel.request(EndTxn, 1, { transactionalId, ...producer, committed });
  return { channel, commit: () => end(true), abort: () => end(false) };
}
