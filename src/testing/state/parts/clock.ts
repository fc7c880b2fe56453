/** The wall time of the brokers. */
import { isInternalTopic } from '../../../base/ids';
import type { TestCluster } from '../../cluster';
import { REAL_TIME, type TimeState } from '../broker-time';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';

export const clockPart = (nodes: RunningNodes, { time }: TestCluster): StatePart<TimeState> => ({
  initial: REAL_TIME,
  save: () => time.state,
  restore(saved) {
    time.state = saved;
  },
  advance(stepMs) {
    // Retention deletes only whole segments. So old and new records must not share a segment.
    for (const { topic, log } of nodes.replicas) if (!isInternalTopic(topic)) log?.roll();
    time.jump(stepMs, nodes.leaderLogs);
  },
});
