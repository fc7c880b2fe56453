/** The state of a group that is only in memory. A crash loses it. */
import type { MetadataImage } from '../../metadata/image/image';

export interface EpochSoftState {
  /** The image that the group's `metadataHash` was last compared with. */
  readonly checkedImage: MetadataImage | undefined;
  /** The target assignment that the worker thread is computing. */
  readonly job: AssignmentJob | undefined;
}

export interface AssignmentJob {
  readonly id: string;
  readonly groupEpoch: number;
  /** Computes the assignment on the main thread if the worker fails. */
  readonly compute: () => NewTargets;
}

/** Only the members that are new or whose target has changed. */
export type NewTargets<Target = unknown> = readonly {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly target: Target;
}[];
