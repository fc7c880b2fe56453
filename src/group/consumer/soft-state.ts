/** The state of a consumer group that is only in memory. A crash loses it. */

import type { MonotonicMs } from '../../base/times';
import type { MetadataImage } from '../../metadata/image/image';
import type { Pattern } from '../../protocol/patterns';
import type { EpochSoftState } from '../epochs/soft-state';

export interface ConsumerSoftState extends EpochSoftState {
  /** The newest search for each regular expression. */
  readonly searches: ReadonlyMap<string, TopicSearch>;
  /** The ids of classic members that were told to rejoin. Their rebalance timers are running. */
  readonly rejoining: ReadonlySet<string>;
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
