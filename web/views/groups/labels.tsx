/** What the list and the detail of groups show in the same way. */
import type { GroupDetail } from '../../../src/tools/console/groups/detail';
import type { Summary } from '../../../src/tools/console/groups/summary';
import type { Json } from '../../lib/api';
import { visible } from '../../lib/format';
import { Amount, None, ottlaCommand, TopicLink } from '../../ui';

export type Group = Json<GroupDetail>;

/** Members choose the name of their protocol, such as `connect`. */
export function kindOf({ type, protocol }: { type: string; protocol: string }): string {
  if (type !== 'classic' || protocol === 'consumer') return type;
  return protocol === '' ? 'offsets only' : visible(protocol.slice(0, 40));
}

export function Unread({ summary }: { summary: Summary | undefined }) {
  if (summary?.topicCount === 0) return <None />;
  return <Amount value={summary?.unread} why="The count is unknown for at least one partition." />;
}

export const PartitionName = ({ topic, partition }: { topic: string; partition: number }) => (
  <span class="cell">
    <TopicLink topic={topic} />
    <span class="number">{partition}</span>
  </span>
);

/** Undefined if the command would take the name for an option. */
export const groupCommand = (verb: string, group: string, ...options: string[]) =>
  group.startsWith('-') ? undefined : ottlaCommand(['groups', verb, group, ...options]);
