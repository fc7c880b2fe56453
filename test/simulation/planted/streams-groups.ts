/** Bugs in the coordinator of streams groups. */
import type { GroupRecord } from '../../../src/group/records';
import { StreamsGroupUpdate } from '../../../src/group/streams/update';
import { type Plant, patch } from './planted-bug';

const ON_ONE_NODE = { nodes: 1, maxSeeds: 20, focus: 'streams' } as const;

const spoilRecords = (spoil: (record: GroupRecord) => void) => () =>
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
export const movesRunningTasks: Plant = {
  ...ON_ONE_NODE,
  name: 'moves-running-tasks',
  failure: /is active on two current members/,
  plant: spoilRecords(({ type, value }) => {
    if (type !== 'StreamsGroupCurrentMemberAssignment' || value === null) return;
    Object.assign(value, { activeTasksPendingRevocation: [] });
  }),
};

/** It takes each thread for a process, and so puts a standby next to its active task. */
export const ignoresProcesses: Plant = {
  ...ON_ONE_NODE,
  name: 'ignores-processes',
  failure: /holds task .* twice/,
  plant: spoilRecords(({ type, key, value }) => {
    if (type !== 'StreamsGroupMemberMetadata' || value === null) return;
    Object.assign(value, { processId: key.memberId });
  }),
};
