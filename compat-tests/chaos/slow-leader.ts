/** Adds partitions while one of their leaders runs slowly. */
import { deepStrictEqual } from 'node:assert';
import { CreatePartitions } from '../../src/protocol/apis/create-partitions';
import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { LocalCluster } from '../support/local-cluster';
import { temporaryDir } from '../support/ottla';
import type { Server } from '../support/process';
import { sleep } from './faults';

const TOPIC = 'growing';
const PARTITIONS_AT_FIRST = 3;
/** Each step is another chance for followers to fetch too early. */
const PARTITION_COUNTS = Array.from({ length: 18 }, (_, step) => 10 * step + 13);
const LAG_TIME_MAX_MS = 3_000;
/** In this time, leaders check twice for lagging replicas. The rest allows for a slow machine. */
const WATCHED_MS = 2 * LAG_TIME_MAX_MS;
/** The slow node runs for 2 of every 12 ms. */
const STOPPED_MS = 10;
const RUNNING_MS = 2;

/**
 * Followers learn of the new partitions before the slow leader, and fetch too early. There are no
 * writes, so all replicas are complete and must stay in the ISR.
 */
export async function addPartitionsWhileLeaderIsSlow(): Promise<void> {
  const dir = temporaryDir();
  const settings = { 'replica.lag.time.max.ms': `${LAG_TIME_MAX_MS}` };
  const cluster = await LocalCluster.start(dir.path, { nodes: 3, settings });
  try {
    const controller = await cluster.activeController();
    const slow = cluster.nodes.find(({ nodeId }) => nodeId !== controller)?.server;
    if (controller === undefined || slow === undefined) throw new Error('no controller is active');
    await createTopic(cluster, controller);
    const speedUp = slowDown(slow);
    try {
      await addPartitions(cluster, controller);
      deepStrictEqual(await partitionsThatLostReplicas(cluster, controller), []);
    } finally {
      speedUp();
    }
  } finally {
    await cluster.stop();
    dir.end();
  }
}

async function createTopic(cluster: LocalCluster, nodeId: number): Promise<void> {
  const shape = { numPartitions: PARTITIONS_AT_FIRST, replicationFactor: 3 };
  const topic = { name: TOPIC, ...shape, assignments: [], configs: [] };
  const { topics } = await cluster.ask(CreateTopics, 7, { topics: [topic] }, nodeId);
  deepStrictEqual(topics[0]?.errorCode, 0);
  // The followers' requests now wait on their leaders.
  await sleep(1_000);
}

async function addPartitions(cluster: LocalCluster, nodeId: number): Promise<void> {
  for (const count of PARTITION_COUNTS) {
    const topic = { name: TOPIC, count, assignments: null };
    const request = { topics: [topic], timeoutMs: 30_000, validateOnly: false };
    const { results } = await cluster.ask(CreatePartitions, 3, request, nodeId);
    deepStrictEqual(results[0]?.errorCode, 0);
  }
}

async function partitionsThatLostReplicas(
  cluster: LocalCluster,
  nodeId: number,
): Promise<readonly string[]> {
  const lost = new Set<string>();
  const untilMs = Date.now() + WATCHED_MS;
  while (Date.now() < untilMs) {
    for (const partition of await cluster.ailing(nodeId)) lost.add(partition);
    await sleep(10);
  }
  return [...lost].sort();
}

/** Slows the process down. The returned function ends that. */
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
