/** The state of a streams group that is only in memory. A crash loses it. */
import type { EpochSoftState } from '../epochs/soft-state';
import type { Task } from './tasks';

export interface StreamsSoftState extends EpochSoftState {
  /** The first assignment still waits for `streams.initial.rebalance.delay.ms`. */
  readonly isDelayed: boolean;
  /** The id of the first member that has asked all others to shut down. */
  readonly shutdownRequester: string | undefined;
  /** A member with a different epoch gets the list of endpoints. */
  readonly endpointEpoch: number;
  /** By member id. */
  readonly reports: ReadonlyMap<string, TaskReport>;
}

/** What a member has reported about its tasks. */
export interface TaskReport {
  /** For each task, the sums of the offsets and of the end offsets of its changelogs. */
  readonly taskOffsets: ReadonlyMap<Task, TaskOffset>;
  readonly taskEndOffsets: ReadonlyMap<Task, TaskOffset>;
  /** The reported tasks differ from the assignment, which has not been resent yet. */
  readonly isOutOfDate: boolean;
}

interface TaskOffset {
  readonly subtopologyId: string;
  readonly partition: number;
  readonly offset: bigint;
}

export const NO_REPORT: TaskReport = {
  taskOffsets: new Map(),
  taskEndOffsets: new Map(),
  isOutOfDate: false,
};

export const NO_SOFT_STATE: StreamsSoftState = {
  checkedImage: undefined,
  job: undefined,
  isDelayed: false,
  shutdownRequester: undefined,
  endpointEpoch: 0,
  reports: new Map(),
};
