/** All planted bugs, by name. */
import { acknowledgesBeforeReplication } from './acknowledges-before-replication';
import { acknowledgesBeforeWriting } from './acknowledges-before-writing';
import { assignsBeforeRevoking } from './assigns-before-revoking';
import { keepsEpochAfterTimeout } from './keeps-epoch-after-timeout';
import { marksBeforeDeciding } from './marks-before-deciding';
import type { PlantedBug } from './planted-bug';
import {
  releasesLocksOfOthers,
  skipsHoles,
  skipsLeadershipCheck,
  snapshotsOnlyTheStart,
} from './share-groups';
import { skipsTruncation } from './skips-truncation';
import { ignoresProcesses, movesRunningTasks } from './streams-groups';
import { votesTwice } from './votes-twice';
import { waitsForLostFollower } from './waits-for-lost-follower';

export const PLANTED_BUGS: readonly PlantedBug[] = [
  acknowledgesBeforeReplication,
  acknowledgesBeforeWriting,
  skipsTruncation,
  votesTwice,
  waitsForLostFollower,
  marksBeforeDeciding,
  keepsEpochAfterTimeout,
  assignsBeforeRevoking,
  releasesLocksOfOthers,
  snapshotsOnlyTheStart,
  skipsHoles,
  skipsLeadershipCheck,
  movesRunningTasks,
  ignoresProcesses,
];

export function plantedBugNamed(name: string): PlantedBug {
  const plant = PLANTED_BUGS.find((one) => one.name === name);
  if (plant !== undefined) return plant;
  throw new Error(`unknown bug ${name}; the bugs are ${PLANTED_BUGS.map((one) => one.name)}`);
}
