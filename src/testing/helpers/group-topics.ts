/** Names the topics that groups read. A group with a misspelt topic otherwise looks healthy. */
import type { TestCluster } from '../cluster';
import { findManualAssignments } from '../idle/inputs';
import { listCoordinatedGroups } from '../state/coordinated-groups';
import { RunningNodes } from '../state/running-nodes';
import { formatList } from './wait';

const MAX_SHOWN_ITEMS = 20;

/** Returns a sentence for each running group, or only for those of `groupIds`. */
export function describeGroupTopics(cluster: TestCluster, groupIds?: readonly string[]): string[] {
  if (cluster.runningBrokers.length === 0) return [];
  const topicsByGroup = new Map<string, string[]>();
  for (const [groupId, partitions] of findManualAssignments(cluster.traffic)) {
    if (groupIds !== undefined && !groupIds.includes(groupId)) continue;
    topicsByGroup.set(groupId, [...new Set(partitions.map(({ topic }) => topic))]);
  }
  const nodes = new RunningNodes(() => cluster.runningBrokers, cluster.platform.clock);
  for (const group of listCoordinatedGroups(nodes, cluster, groupIds)) {
    if (!group.hasRunningMembers) continue;
    const patterns = group.patterns.map((pattern) => `/${pattern}/`);
    topicsByGroup.set(group.groupId, [...group.subscribedTopics, ...patterns]);
  }

  const sentences = Array.from(topicsByGroup, ([groupId, topics]) => {
    const names = formatList(topics.sort(), ', ', MAX_SHOWN_ITEMS) || 'no topic';
    return `Group ${groupId} reads ${names}.`;
  });
  return sentences.sort().slice(0, MAX_SHOWN_ITEMS);
}
