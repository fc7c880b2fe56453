/** The part of the state that is the wall time of the brokers. Only `advanceTime` shifts it. */
import { isInternalTopic } from '../../../base/ids';
import type { TestCluster } from '../../cluster';
import { REAL_TIME, type TimeState } from '../broker-time';
import type { StatePart } from '../part';
import type { RunningNodes } from '../running-nodes';

/** Saves, restores and moves the cluster's `BrokerTime`. A reset returns to the real time. */
export class ClockPart implements StatePart<TimeState> {
  readonly initial = REAL_TIME;

  constructor(
    private readonly nodes: RunningNodes,
    private readonly cluster: TestCluster,
  ) {}

  save(): TimeState {
    return this.cluster.time.save();
  }

  restore(state: TimeState): void {
    this.cluster.time.restore(state);
  }

  advance(stepMs: number): void {
    // Retention deletes only whole segments. So old and new records must not share a segment.
    for (const { topic, log } of this.nodes.replicas) {
      if (!isInternalTopic(topic)) log?.roll();
    }
    this.cluster.time.jump(stepMs, this.nodes.leaderLogs);
  }
}
