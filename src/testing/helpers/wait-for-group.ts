/**
 * The wait behind the helper `waitForGroup`. A stable group is not enough: a consumer that starts
 * at the latest offset would miss what the test produces next, unless it has fetched already.
 */
import type { GroupReads } from '../../tools/observer/group-reads';
import type { GroupReader } from './groups';
import type { Group, WaitForGroupOptions } from './types';
import { formatList, NotReadyError, summarizeGroup, type Wait, waitFor } from './wait';

/** A Fetch names no group. One that could be another group's counts only after this time. */
const AMBIGUOUS_FETCH_WAIT_MS = 1000;

/**
 * Waits until the group is stable with the expected members, or empty for `members: 0`, and
 * otherwise rejects with TimeoutError. It then waits for their first fetches, but succeeds even if
 * those do not come.
 */
export function waitForGroup(
  groups: GroupReader,
  reads: GroupReads,
  groupId: string,
  wait: Wait & WaitForGroupOptions,
): Promise<Group> {
  // A paused consumer never fetches, so the wait for the first fetches gets only half of the time.
  const fetchTimeoutMs = wait.timeout / 2;
  let stableSinceMs: number | undefined;

  return waitFor(wait, async (isLastAttempt) => {
    const [group] = await groups.describe(groupId);
    if (group === undefined) {
      // Only the error of the last attempt is shown, so the others skip this work.
      const existingGroups = isLastAttempt ? await groups.describe() : [];
      throw new NotReadyError(describeMissingGroup(groupId, existingGroups));
    }
    if (wait.members === 0 && group.members.length === 0) return group;
    if (!isStable(group, wait.members)) {
      stableSinceMs = undefined;
      throw new NotReadyError(summarizeGroup(group));
    }

    const nowMs = wait.clock.monotonicMs();
    stableSinceMs ??= nowMs;
    const stableForMs = nowMs - stableSinceMs;
    const acceptsAmbiguousFetch = stableForMs >= AMBIGUOUS_FETCH_WAIT_MS;
    const isReading =
      reads.haveAllFetched(groupId, { acceptsAmbiguousFetch }) && group.unread !== null;
    if (isReading || isLastAttempt || stableForMs >= fetchTimeoutMs) return group;
    throw new NotReadyError(summarizeGroup(group));
  });
}

function isStable({ state, members }: Group, memberCount: number | undefined): boolean {
  return state === 'Stable' && (memberCount === undefined || members.length === memberCount);
}

function describeMissingGroup(groupId: string, existingGroups: readonly Group[]): string {
  const ids = formatList(existingGroups.map((group) => group.groupId)) || 'none';
  return `group ${groupId} does not exist (existing groups: ${ids})`;
}
