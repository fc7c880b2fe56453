/** All planted bugs, by name. */
import { acknowledgesBeforeReplication } from './acknowledges-before-replication';
import { acknowledgesBeforeWriting } from './acknowledges-before-writing';
import { assignsBeforeRevoking } from './assigns-before-revoking';
import { keepsEpochAfterTimeout } from './keeps-epoch-after-timeout';
import { marksBeforeDeciding } from './marks-before-deciding';
import type { Plant } from './planted-bug';
import {
  releasesLocksOfOthers,
  skipsHoles,
  snapshotsOnlyTheStart,
  trustsThatItLeads,
} from './share-groups';
import { keepsWhatItShouldCut } from './skips-truncation';
import { ignoresProcesses, movesRunningTasks } from './streams-groups';
import { votesTwice } from './votes-twice';

export const PLANTS: readonly Plant[] = [
  acknowledgesBeforeReplication,
  acknowledgesBeforeWriting,
  keepsWhatItShouldCut,
  votesTwice,
  marksBeforeDeciding,
  keepsEpochAfterTimeout,
  assignsBeforeRevoking,
  releasesLocksOfOthers,
  snapshotsOnlyTheStart,
  skipsHoles,
  trustsThatItLeads,
  movesRunningTasks,
  ignoresProcesses,
];

export function plantOf(name: string): Plant {
  const plant = PLANTS.find((one) => one.name === name);
  if (plant !== undefined) return plant;
  throw new Error(`no bug of the name ${name}; there are ${PLANTS.map((one) => one.name)}`);
}
