import { CreateTopics } from '../../src/protocol/apis/create-topics';
import { Metadata } from '../../src/protocol/apis/metadata';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { BrokerCluster } from '../support/broker-cluster';
import { sampleSeeds } from '../support/variants';

const THREE = ['broker,controller', 'broker,controller', 'broker,controller'] as const;
const TOPIC = 't';

/** The settings in `docs/fast-failover.properties`. */
const FAST = {
  'ottla.broker.lost.grace.ms': '100',
  'broker.heartbeat.interval.ms': '500',
  'broker.session.timeout.ms': '3000',
  'controller.quorum.fetch.timeout.ms': '1000',
  'controller.quorum.request.timeout.ms': '1000',
  'controller.quorum.election.timeout.ms': '500',
};

interface Case {
  readonly fault: 'kill' | 'pause' | 'stop';
  readonly isController: boolean;
  readonly settings?: Readonly<Record<string, string>>;
  readonly seed?: number;
}

/**
 * The time from the fault to the first write that the new partition leader acknowledges. For
 * `stop`, the longest time that any write takes while the node stops.
 */
async function failoverMs({ fault, isController, settings = {}, seed = 1 }: Case): Promise<number> {
  const cluster = await BrokerCluster.start({ roles: THREE, settings, seed });
  const controller = cluster.activeController.nodeId;
  const [other = 0] = cluster.ids.filter((id) => id !== controller);
  const victim = isController ? controller : other;
  const others = cluster.ids.filter((id) => id !== victim);
  const created = await cluster.ask(others[0] as number, CreateTopics, {
    topics: [
      {
        name: TOPIC,
        numPartitions: -1,
        replicationFactor: -1,
        assignments: [{ partitionIndex: 0, brokerIds: [victim, ...others] }],
        configs: [{ name: 'min.insync.replicas', value: '2' }],
      },
    ],
  });
  const topicId = created.topics[0]?.topicId ?? '';
  expect(await write(cluster, victim, topicId)).toBe(Errors.NONE);
  // Gives the timers a different phase for each seed.
  await cluster.advance(2_000 + 37 * seed);
  const client = { cluster, topicId, others };
  if (fault === 'kill') cluster.kill(victim);
  if (fault === 'pause') cluster.pause(victim);
  if (fault !== 'stop') return waitMs(client);
  let hasStopped = false;
  const stopping = cluster.broker(victim).stop();
  stopping.then(
    () => {
      hasStopped = true;
    },
    // `stopping` is awaited below.
    () => undefined,
  );
  let longestMs = 0;
  while (!hasStopped) {
    longestMs = Math.max(longestMs, await waitMs(client));
    await cluster.advance(20);
  }
  await stopping;
  return longestMs;
}

interface Client {
  readonly cluster: BrokerCluster;
  readonly topicId: string;
  /** The nodes without the fault. */
  readonly others: readonly number[];
}

/** The time until a leader acknowledges a write. */
async function waitMs({ cluster, topicId, others }: Client): Promise<number> {
  const startMs = cluster.simulation.nowMs;
  for (let attempt = 0; cluster.simulation.nowMs - startMs < 30_000; attempt += 1) {
    const at = others[attempt % others.length] as number;
    const { topics } = await cluster.ask(at, Metadata, { topics: [{ name: TOPIC }] });
    const leader = topics[0]?.partitions[0]?.leaderId ?? -1;
    const isAcknowledged = others.includes(leader) && (await write(cluster, leader, topicId)) === 0;
    if (isAcknowledged) return cluster.simulation.nowMs - startMs;
    await cluster.advance(5);
  }
  throw new Error('no leader accepted the write');
}

async function write(cluster: BrokerCluster, leader: number, topicId: string) {
  const records = buildBatch([{ timestamp: 1, value: 'a record' }]);
  const answer = await cluster.ask(leader, Produce, {
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name: TOPIC, topicId, partitionData: [{ index: 0, records }] }],
  });
  return answer.responses[0]?.partitionResponses[0]?.errorCode;
}

/** The slowest failover with different seeds. */
async function slowestMs(failover: Case, seeds: number): Promise<number> {
  let slowest = 0;
  for (const seed of sampleSeeds(seeds, 1)) {
    slowest = Math.max(slowest, await failoverMs({ ...failover, seed }));
  }
  return slowest;
}

describe('a partition whose leader', () => {
  test('is killed accepts writes again soon after the grace period', async () => {
    expect(await slowestMs({ fault: 'kill', isController: false }, 2)).toBeLessThan(600);
    const fast = { fault: 'kill', isController: false, settings: FAST } as const;
    expect(await slowestMs(fast, 2)).toBeLessThan(200);
  });

  test('is killed and was the active controller accepts writes again after the election, with any seed', async () => {
    expect(await slowestMs({ fault: 'kill', isController: true }, 3)).toBeLessThan(600);
    const fast = { fault: 'kill', isController: true, settings: FAST } as const;
    // With 80 seeds, most failovers took 140 ms, one in six more than 200, the slowest 320.
    expect(await slowestMs(fast, 3)).toBeLessThan(400);
  });

  test('stops has a new leader before the old one closes', async () => {
    for (const isController of [false, true]) {
      expect(await slowestMs({ fault: 'stop', isController }, 1)).toBeLessThan(150);
    }
  });

  test('is frozen accepts writes again when the session times out, even if it was the controller', async () => {
    for (const isController of [false, true]) {
      expect(await failoverMs({ fault: 'pause', isController })).toBeLessThan(9_500);
      const fast = { fault: 'pause', isController, settings: FAST } as const;
      expect(await failoverMs(fast)).toBeLessThan(3_500);
    }
  });
});
