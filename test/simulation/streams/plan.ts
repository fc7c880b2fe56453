/** The plan for a streams group (KIP-1071), and its topology. */
import type { RandomStream } from '../engine/random-stream';
import { SESSION_TIMEOUT_MS } from '../groups/plan';

export interface StreamsPlan {
  /** The partition count of the source topic. Each of the two subtopologies has this many tasks. */
  readonly partitions: number;
  /** Each slot runs one process at a time. */
  readonly slots: readonly StreamsSlot[];
  readonly standbys: number;
  /** The mean time until a process leaves, crashes, freezes or falls behind. */
  readonly meanFaultGapMs: number;
  /** Settings of the brokers. */
  readonly settings: Readonly<Record<string, string>>;
}

export interface StreamsSlot {
  readonly name: string;
  readonly threads: number;
  readonly isStatic: boolean;
  /** Whether the process id survives a restart, as it does with persistent stores. */
  readonly keepsProcessId: boolean;
}

export const STREAMS_GROUP = 'counting';
export const SOURCE_TOPIC = 'words';
const REPARTITION_TOPIC = 'counting-repartition';

/** The topic that each subtopology reads, by its id. Only the second one has state. */
export const INPUTS: Readonly<Record<string, string>> = {
  split: SOURCE_TOPIC,
  count: REPARTITION_TOPIC,
};

const internal = (name: string) => ({
  name,
  partitions: 0,
  replicationFactor: 0,
  topicConfigs: [],
});
const NOTHING = {
  sourceTopics: [],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
};

export const TOPOLOGY = {
  epoch: 0,
  subtopologies: [
    {
      ...NOTHING,
      subtopologyId: 'split',
      sourceTopics: [SOURCE_TOPIC],
      repartitionSinkTopics: [REPARTITION_TOPIC],
    },
    {
      ...NOTHING,
      subtopologyId: 'count',
      repartitionSourceTopics: [internal(REPARTITION_TOPIC)],
      stateChangelogTopics: [internal('counting-changelog')],
    },
  ],
};

export function drawStreams(rng: RandomStream): StreamsPlan {
  const standbys = rng.pick([0, 1, 1, 2]);
  return {
    partitions: rng.between(1, 4),
    slots: Array.from({ length: rng.between(2, 3) }, (_, index) => ({
      name: `k${index}`,
      threads: rng.between(1, 3),
      isStatic: rng.chance(0.4),
      keepsProcessId: rng.chance(0.5),
    })),
    standbys,
    meanFaultGapMs: rng.pick([1500, 5000]),
    settings: {
      'group.streams.min.session.timeout.ms': '1000',
      'group.streams.session.timeout.ms': String(SESSION_TIMEOUT_MS),
      'group.streams.min.heartbeat.interval.ms': '500',
      'group.streams.heartbeat.interval.ms': '500',
      'group.streams.num.standby.replicas': String(standbys),
      'group.streams.assignment.interval.ms': rng.pick(['0', '1000']),
      'group.streams.initial.rebalance.delay.ms': rng.pick(['0', '1000']),
    },
  };
}
