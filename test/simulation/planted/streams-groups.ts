/** Bugs in the coordinator of streams groups. */
import type { GroupRecord } from '../../../src/group/records';
import { StreamsGroupUpdate } from '../../../src/group/streams/update';
import { type PlantedBug, patch } from './planted-bug';

const ON_ONE_NODE = { nodes: 1, maxSeeds: 20, focus: 'streams' } as const;

const corruptRecords = (spoil: (record: GroupRecord) => void) => () =>
  patch(
    StreamsGroupUpdate.prototype,
    'write',
    (write) =>
      function (this: StreamsGroupUpdate, record) {
        spoil(record);
        write.call(this, record);
      },
  );

/** It gives an active task to its new owner while the old one is still revoking it. */
export const movesRunningTasks: PlantedBug = {
  ...ON_ONE_NODE,
  name: 'moves-running-tasks',
  failure: /is active on two current members/,
  plant: corruptRecords(({ type, value }) => {
    if (type !== 'StreamsGroupCurrentMemberAssignment' || value === null) return;
    Object.assign(value, { activeTasksPendingRevocation: [] });
  }),
};

/** It treats each thread as a process, and so puts a standby next to its active task. */
export const ignoresProcesses: PlantedBug = {
  ...ON_ONE_NODE,
  name: 'ignores-processes',
  failure: /holds task .* twice/,
  plant: corruptRecords(({ type, key, value }) => {
    if (type !== 'StreamsGroupMemberMetadata' || value === null) return;
    Object.assign(value, { processId: key.memberId });
  }),
};
