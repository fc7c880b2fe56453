/** What the list and the detail of groups show in the same way. */
import type { GroupDetail } from '../../../src/console/groups/detail';
import type { Summary } from '../../../src/console/groups/summary';
import type { Json } from '../../lib/api';
import { visible } from '../../lib/format';
import { Badge, None, Num, ottlaCommand, TopicLink, Unknown } from '../../ui';

export type Group = Json<GroupDetail>;

/** Members choose the name of their protocol, such as `connect`. */
export function kindOf({ type, protocol }: { type: string; protocol: string }): string {
  if (type !== 'classic' || protocol === 'consumer') return type;
  return protocol === '' ? 'offsets only' : visible(protocol.slice(0, 40));
}

export const ONLY_MARKERS = 'Only transaction markers and aborted records are left.';

/** Kafka's number. If it is only markers, a word says so. */
export function Lag({ summary }: { summary: Summary | undefined }) {
  if (summary === undefined) return <Unknown />;
  const { lag, isCaughtUp, troubles } = summary;
  if (lag === null) return troubles.includes('partition unavailable') ? <Unknown /> : <None />;
  return (
    <span class="cell">
      {isCaughtUp && lag > 0 && <Badge title={ONLY_MARKERS}>caught up</Badge>}
      <Num value={lag} />
    </span>
  );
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
