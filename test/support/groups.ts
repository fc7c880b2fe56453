/** Helpers that wait for a group and return its state. */
import type { Group, TestHelpers } from '../../src';
import { eventually } from './eventually';

const LONG_TIMEOUT = { timeout: 120_000 };

/** The first description of the group in which the number of unread records is known. */
export async function groupOf(broker: TestHelpers, groupId: string): Promise<Group> {
  let group: Group | undefined;
  await eventually(async () => {
    group = (await broker.groups(LONG_TIMEOUT)).find((one) => one.groupId === groupId);
    return group !== undefined && group.unread !== null;
  });
  return group as Group;
}

export async function groupWhenIdle(broker: TestHelpers, groupId: string): Promise<Group> {
  await broker.waitForIdle(groupId, LONG_TIMEOUT);
  return await groupOf(broker, groupId);
}
