/** Adds partitions while one of their leaders runs slowly. */
import { deepStrictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { CreatePartitions } from '../../../src/protocol/apis/create-partitions';
import { Metadata } from '../../../src/protocol/apis/metadata';
import type { LocalCluster } from '../../support/local-cluster';
import type { Server } from '../../support/process';
import { until } from '../../support/until';

const TOPIC = 'growing';
const INITIAL_PARTITIONS = 3;
/** Each step is another chance for followers to fetch too early. */
const PARTITION_COUNTS = Array.from({ length: 18 }, (_, step) => 10 * step + 13);
const LAG_TIME_MAX_MS = 3_000;
/** In this time, leaders check twice for lagging replicas. The rest allows for a slow machine. */
const WATCHED_MS = 2 * LAG_TIME_MAX_MS;
/** The slow node runs for 2 of every 12 ms. */
const STOPPED_MS = 10;
const RUNNING_MS = 2;
const TIMEOUT_MS = 30_000;

export const SLOW_LEADER_SETTINGS = { 'replica.lag.time.max.ms': `${LAG_TIME_MAX_MS}` };

/**
 * Followers learn of the new partitions before the slow leader, and fetch too early. There are no
 * writes, so all replicas are complete and must stay in the ISR.
 */
export async function addPartitionsWhileLeaderIsSlow(cluster: LocalCluster): Promise<void> {
  const controller = await cluster.activeController();
  const slow = cluster.nodes.find(({ nodeId }) => nodeId !== controller)?.nodeId;
  if (controller === undefined || slow === undefined) throw new Error('no controller is active');
  await cluster.createTopic(TOPIC, INITIAL_PARTITIONS);
  // After this, the followers' fetches are waiting at their leaders.
  await sleep(1_000);
  const speedUp = slowDown(cluster.server(slow));
  try {
    for (const count of PARTITION_COUNTS) {
      await addPartitions(cluster, controller, count);
      // The slow node is also a follower. With a backlog of new partitions, it would really lag.
      await untilNodeHasPartitions(cluster, slow, count);
    }
    deepStrictEqual(await collectHealthProblems(cluster, controller), []);
  } finally {
    speedUp();
  }
}

async function addPartitions(cluster: LocalCluster, nodeId: number, count: number): Promise<void> {
  const topic = { name: TOPIC, count, assignments: null };
  const request = { topics: [topic], timeoutMs: TIMEOUT_MS, validateOnly: false };
  const { results } = await cluster.request(CreatePartitions, 3, request, nodeId);
  deepStrictEqual(results[0]?.errorCode, 0);
}

async function untilNodeHasPartitions(cluster: LocalCluster, nodeId: number, count: number) {
  const hasPartitions = async (): Promise<boolean> => {
    const { topics } = await cluster.request(Metadata, 12, { topics: null }, nodeId);
    return topics.find(({ name }) => name === TOPIC)?.partitions.length === count;
  };
  const describeTimeout = () => `node ${nodeId} does not have ${count} partitions`;
  await until(hasPartitions, { timeoutMs: TIMEOUT_MS, intervalMs: 50, describeTimeout });
}

async function collectHealthProblems(
  cluster: LocalCluster,
  nodeId: number,
): Promise<readonly string[]> {
  const problems = new Set<string>();
  const untilMs = Date.now() + WATCHED_MS;
  while (Date.now() < untilMs) {
    for (const problem of await cluster.healthProblems(nodeId)) problems.add(problem);
    await sleep(10);
  }
  return [...problems].sort();
}

/** Slows the process down. The returned function restores its speed. */
function slowDown(server: Server): () => void {
  let timer: NodeJS.Timeout;
  const stop = (): void => {
    server.signal('SIGSTOP');
    timer = setTimeout(run, STOPPED_MS);
  };
  const run = (): void => {
    server.signal('SIGCONT');
    timer = setTimeout(stop, RUNNING_MS);
  };
  stop();
  return () => {
    clearTimeout(timer);
    server.signal('SIGCONT');
  };
}
