/**
 * Finds the groups that a wait for idle has to watch. These are the groups that the user has named,
 * or else all that are running, may still rejoin, or have stopped during the wait.
 */
import { invariant } from '../../base/invariant';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { fetchGroupOffsets, type GroupOffset } from '../../tools/admin/group-offsets';
import { findMatchingTopics } from '../../tools/admin/unread-messages';
import type { TestCluster } from '../cluster';
import type { Nodes } from '../helpers/nodes';
import { formatList, NotReadyError } from '../helpers/wait';
import {
  type CoordinatedGroup,
  listCoordinatedGroups,
  listGroupsWithMembers,
} from '../state/coordinated-groups';
import type { RunningNodes } from '../state/running-nodes';
import { findManualAssignments, type InputPartition, listInputTopics } from './inputs';
import { createMatcher, isPattern, type Scope } from './scope';

/**
 * How long a group may be disconnected before it counts as stopped. A client that has exited looks
 * like one that is about to rejoin, and some back off for 5 s before they do, such as kafka-go.
 */
export const REJOIN_TIMEOUT_MS = 7000;

export interface WatchedGroup {
  readonly groupId: string;
  /** Undefined for a group that only uses `assign()`, which does not exist until it commits. */
  readonly coordinated: CoordinatedGroup | undefined;
  readonly isConnected: boolean;
  /** Whether its time to rejoin has ended. The group then only owes the records it has received. */
  readonly hasStopped: boolean;
  /** The topics that it reads, which need not exist. */
  readonly topics: readonly string[];
  /** Undefined unless it uses `assign()`. */
  readonly manualAssignment: readonly InputPartition[] | undefined;
  /** The start offsets of a share group, by `toPartitionName`. Undefined for other groups. */
  readonly shareOffsets: ReadonlyMap<string, GroupOffset> | undefined;
}

/** What one poll of a wait looks at. */
export interface PollContext {
  readonly cluster: TestCluster;
  readonly nodes: Nodes;
  readonly client: ClusterClient;
  /** The nodes whose coordinators are loaded and up to date. */
  readonly coordinators: RunningNodes;
  readonly scope: Scope;
}

/**
 * Describes the groups in the scope. `previousGroups` is the result of the wait's last poll. Except
 * in a reset, throws NotReadyError if a named group or all of its topics do not exist, or if a
 * pattern matches no group.
 */
export async function findWatchedGroups(
  context: PollContext,
  previousGroups: readonly WatchedGroup[],
): Promise<WatchedGroup[]> {
  const { cluster, coordinators, scope } = context;
  const manualAssignments = findManualAssignments(cluster.traffic);
  const previousIds = new Set(previousGroups.map(({ groupId }) => groupId));
  const listExistingIds = () => listExistingGroups(coordinators, manualAssignments.keys());
  const namedIds = scope.groups && expandPatterns(scope.groups, scope, listExistingIds);
  const requiredIds = requiresGroups(scope) ? namedIds : undefined;
  // These groups are expected back if they are disconnected. A required one has no time limit.
  const expectedIds = new Set(requiredIds ?? listRecentGroups(context));
  const candidateIds =
    namedIds ??
    listCandidates(context, [...manualAssignments.keys(), ...expectedIds, ...previousIds]);

  const coordinatedGroups = listCoordinatedGroups(coordinators, cluster, candidateIds);
  const groupsById = new Map(coordinatedGroups.map((group) => [group.groupId, group]));
  const exists = (groupId: string) => groupsById.has(groupId) || manualAssignments.has(groupId);
  const missingId = requiredIds?.find((groupId) => !exists(groupId));
  if (missingId !== undefined) throw createMissingGroupError(missingId, listExistingIds());

  const groups: WatchedGroup[] = [];
  for (const groupId of candidateIds.filter(exists)) {
    const coordinated = groupsById.get(groupId);
    const hasMembers = coordinated?.hasRunningMembers === true;
    const manualAssignment = hasMembers ? undefined : manualAssignments.get(groupId);
    const isConnected = hasMembers || manualAssignment !== undefined;
    const hasStopped = !isConnected && !expectedIds.has(groupId);
    // Skip a group that had stopped before this wait, so that one crash does not fail every test.
    if (hasStopped && (scope.isReset || !previousIds.has(groupId))) continue;

    groups.push(
      await resolveInputs(context, {
        groupId,
        coordinated,
        isConnected,
        hasStopped,
        manualAssignment,
      }),
    );
  }
  return groups;
}

/** A pattern without a match stays in the result, where it counts as a group that is missing. */
function expandPatterns(
  names: readonly string[],
  scope: Scope,
  listExistingIds: () => string[],
): string[] {
  const groupIds = names.flatMap((name) => {
    if (!isPattern(name)) return name;
    const matches = listExistingIds()
      .filter(createMatcher([name]))
      .filter((groupId) => !scope.ignoresGroup(groupId));
    return matches.length > 0 ? matches : name;
  });
  return [...new Set(groupIds)];
}

/** Lists the groups whose last request is so recent that they may rejoin if they are gone. */
function listRecentGroups({ cluster, scope }: PollContext): string[] {
  const nowMs = cluster.platform.clock.monotonicMs();
  const groupIds: string[] = [];
  for (const [groupId, { timeMs, connection }] of cluster.traffic.lastMemberRequests) {
    // A reset does not wait for a client to reconnect.
    if (scope.isReset && !connection.isOpen) continue;
    if (nowMs - timeMs < REJOIN_TIMEOUT_MS) groupIds.push(groupId);
  }
  return groupIds;
}

/** Lists the groups with members and those of `otherIds`, unless the scope ignores them. */
function listCandidates(
  { coordinators, scope }: PollContext,
  otherIds: readonly string[],
): string[] {
  const groupIds = new Set([...listGroupsWithMembers(coordinators), ...otherIds]);
  return [...groupIds].filter((groupId) => !scope.ignoresGroup(groupId)).sort();
}

/** Adds what the group reads. Throws NotReadyError if a required group has no existing topic. */
async function resolveInputs(
  context: PollContext,
  group: Omit<WatchedGroup, 'topics' | 'shareOffsets'>,
): Promise<WatchedGroup> {
  const { cluster, client, coordinators, scope } = context;
  const { groupId, coordinated, manualAssignment } = group;
  let topics: string[];
  if (manualAssignment === undefined) {
    invariant(
      coordinated !== undefined,
      'a watched group has a coordinator or a manual assignment',
    );
    const namedTopics = listInputTopics(coordinated, cluster.traffic, coordinators.image);
    const patternTopics = await findMatchingTopics(client, coordinated.patterns);
    topics = [...namedTopics, ...patternTopics];
  } else {
    topics = manualAssignment.map(({ topic }) => topic);
  }

  if (requiresGroups(scope) && !topics.some((topic) => coordinators.image.topicByName(topic))) {
    const names = formatList(topics) || 'none';
    throw new NotReadyError(`group ${groupId} reads no topic that exists (its topics: ${names})`);
  }

  if (coordinated?.type !== 'share') return { ...group, topics, shareOffsets: undefined };
  const shareOffsets = await fetchGroupOffsets(client, { group: groupId, type: 'share' });
  return { ...group, topics, shareOffsets };
}

/**
 * Whether the named groups must exist, so that a mistyped name cannot turn a wait off. A reset is
 * exempt, because it often runs before the service starts.
 */
function requiresGroups({ groups, isReset }: Scope): boolean {
  return groups !== undefined && !isReset;
}

function listExistingGroups(coordinators: RunningNodes, manualIds: Iterable<string>): string[] {
  const storedIds = coordinators.groupCoordinators.flatMap(({ decider }) => [
    ...decider.state.groupIds(),
  ]);
  return [...new Set([...storedIds, ...manualIds])].sort();
}

function createMissingGroupError(groupId: string, existingIds: readonly string[]): Error {
  const names = formatList(existingIds) || 'none';
  return new NotReadyError(
    `group ${groupId} does not exist (existing groups: ${names}). Check its name, and that it ` +
      'has started. If this test does not need it, pass the option groups without it',
  );
}
