/** Scripted faults for a single node. */
import { strictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { OffsetCommit } from '../../../src/protocol/apis/offset-commit';
import type { LocalCluster } from '../../support/local-cluster';
import { RECOVERY_TIMEOUT_MS } from './cluster';
import { TOPICS } from './records/clients';
import type { RecordsWorkload } from './records/workload';
import type { RunContext } from './run';
import { committedOffsets } from './transactions/queries';

export const KILLS = 8;
/** Longer than the session timeout of the member. */
export const FREEZE_MS = 10_000;
const SESSION_TIMEOUT_MS = 6_000;
const GROUP = 'committers';
const [TOPIC] = TOPICS;

/**
 * Kills the node right after it has acknowledged a commit, and restarts it at once. The groups of
 * the workload could hide a lost commit behind their next one.
 */
export async function killAfterCommits(
  { cluster, report }: RunContext,
  { ledger, clients }: RecordsWorkload,
): Promise<void> {
  const waitForRecords = (count: number): Promise<boolean> => {
    const target = ledger.acknowledged + count;
    return report.expectWithin(RECOVERY_TIMEOUT_MS, () =>
      ledger.acknowledged < target ? 'too few records were acknowledged' : undefined,
    );
  };
  for (let kill = 1; kill <= KILLS; kill++) {
    await waitForRecords(40);
    await commit(cluster, kill);
    await cluster.killNode(1);
    await cluster.startNode(1);
    const [offset] = await committedOffsets(cluster, GROUP, TOPIC, 1);
    strictEqual(offset, kill, `the commit before kill ${kill} is lost`);
  }
  await waitForRecords(40);
  await clients.stopProducers();
  strictEqual(ledger.unknown, 0, 'a producer gave up on a record');
  await clients.startGroup('audit', 1);
}

async function commit(cluster: LocalCluster, offset: number): Promise<void> {
  // This creates the offsets topic.
  await cluster.request(FindCoordinator, 4, { coordinatorKeys: [GROUP] });
  const partition = { partitionIndex: 0, committedOffset: BigInt(offset), committedMetadata: '' };
  const { topics } = await cluster.request(OffsetCommit, 8, {
    groupId: GROUP,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    topics: [{ name: TOPIC, partitions: [partition] }],
  });
  strictEqual(topics[0]?.partitions[0]?.errorCode, 0);
}

/** Freezes the node for longer than the session timeout of a member, which must not rejoin. */
export async function freezeCoordinator(cluster: LocalCluster): Promise<void> {
  const consumer = new Kafka({
    brokers: [cluster.bootstrapServers],
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, maxRetryTime: 200, retries: 200 },
  }).consumer({
    groupId: 'frozen',
    sessionTimeout: SESSION_TIMEOUT_MS,
    heartbeatInterval: 500,
    maxWaitTimeInMs: 100,
  });
  let joins = 0;
  consumer.on(consumer.events.GROUP_JOIN, () => joins++);
  let onHeartbeat = (): void => undefined;
  consumer.on(consumer.events.HEARTBEAT, () => onHeartbeat());
  const nextHeartbeat = (): Promise<void> =>
    new Promise((resolve) => {
      onHeartbeat = resolve;
    });
  await consumer.connect();
  await consumer.subscribe({ topic: 'frozen', fromBeginning: true });
  await consumer.run({ eachMessage: async () => undefined });
  await nextHeartbeat();
  cluster.server(1).signal('SIGSTOP');
  await sleep(FREEZE_MS);
  cluster.server(1).signal('SIGCONT');
  for (let count = 0; count < 4; count++) await nextHeartbeat();
  await consumer.disconnect();
  strictEqual(joins, 1, `the member joined ${joins} times`);
}
