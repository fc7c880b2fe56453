/** The rows for share groups (KIP-932): how fast they read, and how soon they start. */
import { setTimeout as sleep } from 'node:timers/promises';
import { AlterShareGroupOffsets } from '../src/protocol/apis/alter-share-group-offsets';
import { FindCoordinator } from '../src/protocol/apis/find-coordinator';
import { IncrementalAlterConfigs } from '../src/protocol/apis/incremental-alter-configs';
import { Metadata } from '../src/protocol/apis/metadata';
import { Produce } from '../src/protocol/apis/produce';
import { recordCount } from '../src/protocol/records/batch';
import { batchOf, produceErrorAt, produceFrame } from './frames';
import type { LoadProcess } from './load';
import { cpuSeconds } from './resource-usage';
import { type Figure, loadFigure, type Row } from './rows';
import { expectSuccess, MAX_RECORDS, retry, ShareMember, TIMEOUT_MS } from './share-consumers';
import type { Target } from './targets';
import { createTopic } from './topics';
import { WireClient } from './wire-client';

const BACKLOG = 'share-backlog';
/** 512 MiB. A round ends after `SECONDS`, or shortly before the end of these batches. */
const BACKLOG_BATCHES = 32_768;
/** If a fetch found no more records, it would wait and so delay the confirmation. */
const SPARE_BATCHES = 200;
const SECONDS = 1;
const WRITE_INTERVAL_MS = 2;
const GROUP_RESOURCE = 32;

const filled = new WeakSet<Target>();
let created = 0;

export const shareRows = (): readonly Row[] => [
  ...[1, 4, 16].map(
    (consumers): Row => ({
      name:
        `share group: ${consumers === 1 ? 'one consumer' : `${consumers} consumers`} on one ` +
        `partition, 100 B records in 16 KiB batches, MaxRecords ${MAX_RECORDS}`,
      run: (target, load) => measureRate(target, load, consumers),
    }),
  ),
  {
    name: 'share group: first record of a later group',
    run: measureFirstRecord,
    // Kafka would spend its warm-up waiting for heartbeats.
    noWarmUp: 'only the rows above, which start a new group in each round',
  },
];

/** Each round is a new group that reads the same records. */
async function measureRate(target: Target, load: LoadProcess, consumers: number) {
  const { port, pids } = target;
  const batch = batchOf(100, 16 * 1024);
  if (!filled.has(target)) await fillBacklog(target, load, batch);
  const groupId = `share-${created++}`;
  await prepareGroup(port, groupId);
  const untilOffset = (BACKLOG_BATCHES - SPARE_BATCHES) * recordCount(batch, 0);
  const job = { port, topic: BACKLOG, groupId, consumers, untilOffset, seconds: SECONDS };
  const before = cpuSeconds(pids);
  const report = await load.run(job);
  const nanos = ((cpuSeconds(pids) - before) * 1e9) / report.requests;
  return [
    { name: 'records', unit: '1/s', value: report.requests / report.seconds, isBetterWhen: 'more' },
    { name: 'CPU', unit: 'ns/record', value: nanos, isBetterWhen: 'less' },
    loadFigure(report),
  ] satisfies Figure[];
}

async function fillBacklog(target: Target, load: LoadProcess, batch: Buffer): Promise<void> {
  await createTopic(target, BACKLOG, 1);
  await load.run({
    ...{ port: target.port, connections: 1, depth: 8, seconds: 600, requests: BACKLOG_BATCHES },
    frames: [produceFrame(BACKLOG, 0, -1, batch)],
    errorAt: produceErrorAt(BACKLOG),
  });
  filled.add(target);
}

/** The group starts at offset 0, and its members need not wait for their assignments. */
async function prepareGroup(port: number, groupId: string): Promise<void> {
  const client = new WireClient([port], TIMEOUT_MS);
  const configs = [{ name: 'share.assignment.interval.ms', configOperation: 0, value: '0' }];
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configs }];
  const altered = await client.requestAny(IncrementalAlterConfigs, {
    resources,
    validateOnly: false,
  });
  expectSuccess(altered.responses[0]);
  const topics = [{ topicName: BACKLOG, partitions: [{ partitionIndex: 0, startOffset: 0n }] }];
  const { responses } = await retry(async () => {
    await client.requestAny(FindCoordinator, { coordinatorKeys: [groupId] });
    return client.requestAny(AlterShareGroupOffsets, { groupId, topics });
  });
  expectSuccess(responses[0]?.partitions[0]);
  client.close();
}

/**
 * The time from the first connection of a new group's member to its first record. By default, a
 * group starts at the end of the partition, so a producer writes all the time.
 */
export async function measureFirstRecord(target: Target): Promise<readonly Figure[]> {
  const name = `share-${created++}`;
  await createTopic(target, name, 1);
  const producer = new WireClient([target.port], TIMEOUT_MS);
  const { topics } = await producer.requestAny(Metadata, { topics: [{ name }] });
  const partitionData = [{ index: 0, records: batchOf(100, 1) }];
  const topicData = [{ topicId: expectSuccess(topics[0]).topicId, partitionData }];
  const write = async (): Promise<void> => {
    const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    expectSuccess(
      (await producer.requestAny(Produce, request)).responses[0]?.partitionResponses[0],
    );
  };
  await write();
  const member = new ShareMember({ port: target.port, groupId: name, topic: name });
  let value = Number.NaN;
  const read = async (): Promise<void> => {
    const startedAt = performance.now();
    await member.join();
    while ((await member.fetch()) === undefined);
    value = performance.now() - startedAt;
  };
  const keepWriting = async (): Promise<void> => {
    while (Number.isNaN(value)) await Promise.all([write(), sleep(WRITE_INTERVAL_MS)]);
  };
  await Promise.all([read(), keepWriting()]);
  await member.accept();
  await member.leave();
  producer.close();
  return [{ name: 'first record', unit: 'ms', value, isBetterWhen: 'less' }];
}
