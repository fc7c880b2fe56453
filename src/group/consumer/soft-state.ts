/** What the coordinator knows about a consumer group besides its records. A crash may lose it. */
import type { MonotonicMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { Pattern } from '../../protocol/patterns';
import type { AssignorInput } from './assignors/input';

export interface ConsumerSoftState {
  /** The image that the group's `metadataHash` was last compared with. */
  readonly checkedImage: MetadataImage | undefined;
  /** The target assignment that the worker thread is computing. */
  readonly job: AssignmentJob | undefined;
  /** The newest search for each regular expression. */
  readonly searches: ReadonlyMap<string, TopicSearch>;
  /** The ids of classic members that were told to rejoin. Their rebalance timers are running. */
  readonly rejoining: ReadonlySet<string>;
}

export interface AssignmentJob {
  readonly id: string;
  readonly groupEpoch: number;
  readonly input: AssignorInput;
}

/** A search for the topics that match a regular expression. */
export interface TopicSearch {
  readonly image: MetadataImage;
  readonly startedAtMs: MonotonicMs;
  /** Undefined once the search is complete. */
  readonly progress: SearchProgress | undefined;
}

interface SearchProgress {
  readonly pattern: Pattern;
  readonly mayDescribe: (topic: string) => boolean;
  readonly names: readonly string[];
  /** The index of the first name that has not been tested. */
  readonly next: number;
  readonly found: readonly string[];
}

export const NO_SOFT_STATE: ConsumerSoftState = {
  checkedImage: undefined,
  job: undefined,
  searches: new Map(),
  rejoining: new Set(),
};
