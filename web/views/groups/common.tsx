/** The types, labels and small components that several parts of the Groups view share. */
import type { ComponentChildren } from 'preact';
import type { TopicPartition } from '../../../src/base/ids';
import type { GroupDetail } from '../../../src/tools/console/groups/detail';
import type { GroupRow } from '../../../src/tools/console/groups/list';
import type { GroupSummary } from '../../../src/tools/console/groups/summary';
import type { Json } from '../../lib/api';
import { escapeInvisible, formatNumber } from '../../lib/format';
import { buildHref } from '../../lib/route';
import { Amount, buildOttlaCommand, None, TopicLink } from '../../ui';

/** A group as the server sends it. Long lists are truncated, and come with their full count. */
export type Group = Json<GroupDetail>;
export type Member = Group['members'][number];

/** Clients choose the name of their protocol, so it can be very long. */
const MAX_PROTOCOL_LENGTH = 40;

/** Names a group's type or, for a classic group of non-consumers, its protocol (`connect`). */
export function formatGroupKind({ type, protocol }: Pick<GroupRow, 'type' | 'protocol'>): string {
  if (type !== 'classic' || protocol === 'consumer') return type;
  // A group has no protocol if its clients only commit offsets, and never join.
  return protocol === '' ? 'offsets only' : escapeInvisible(protocol.slice(0, MAX_PROTOCOL_LENGTH));
}

/** Builds an `ottla groups` command. Returns undefined if the id would be parsed as an option. */
export function buildGroupCommand(
  subcommand: string,
  groupId: string,
  options: readonly string[] = [],
): string | undefined {
  if (groupId.startsWith('-')) return undefined;
  return buildOttlaCommand(['groups', subcommand, groupId, ...options]);
}

/** The unread records of a whole group. Without a summary, the count is shown as unknown. */
export function UnreadCount({ summary }: { summary: GroupSummary | undefined }) {
  if (summary?.topicCount === 0) return <None />;
  return (
    <Amount value={summary?.unread} reason="The count is unknown for at least one partition." />
  );
}

/** A link to the topic, followed by the partition's number. */
export function PartitionName({ topic, partition }: TopicPartition) {
  return (
    <span class="cell">
      <TopicLink topic={topic} />
      <span class="number">{partition}</span>
    </span>
  );
}

interface OffsetLinkProps extends TopicPartition {
  /** A decimal string, because an offset can exceed the safe integers. */
  offset: string;
  children: ComponentChildren;
}

/** A link that opens the Messages view at an offset. */
export function OffsetLink({ topic, partition, offset, children }: OffsetLinkProps) {
  const link = buildHref('messages', { topic, partition, from: `offset:${offset}` });
  return (
    <a class="number" title="Show the records from here on" href={link}>
      {children}
    </a>
  );
}

interface LabeledLineProps {
  label: string;
  children: ComponentChildren;
}

/** One entry of a `dl` with the class `group-lines`. */
export function LabeledLine({ label, children }: LabeledLineProps) {
  return (
    <>
      <dt>{label}</dt>
      <dd>{children}</dd>
    </>
  );
}

/** Ends a truncated list with "and 3 more". Renders nothing if the list is complete. */
export function OmittedCount({ count }: { count: number }) {
  return count > 0 ? <span class="muted">and {formatNumber(count)} more</span> : null;
}
