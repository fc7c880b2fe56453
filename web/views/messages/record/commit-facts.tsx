/** Tells, for the record pane, which consumer groups have committed past a record. */
import type { ComponentChildren } from 'preact';
import type { commits } from '../../../../src/tools/console/messages';
import type { ResponseOf } from '../../../lib/api';
import { formatNumber, pluralize } from '../../../lib/format';
import { type ReadState, useRead } from '../../../lib/hooks';
import { GroupLink, Unknown } from '../../../ui';
import type { Row } from '../types';

/** The committed offset of each group in a partition, and how many groups were not checked. */
type Commits = ResponseOf<typeof commits>;

const POLL_INTERVAL_MS = 5000;
const MAX_LISTED_GROUPS = 20;

/** Polls the committed offsets of the record's partition, and returns entries for `Facts`. */
export function useCommitFacts({
  topic,
  partition,
  offset,
}: Row): Record<string, ComponentChildren> {
  const read = useRead<Commits>('/messages/commits', { topic, partition }, POLL_INTERVAL_MS);
  const uncheckedCount = read.data?.uncheckedCount ?? 0;
  // After an error, the earlier offsets may be out of date.
  const groups = read.data && !read.error ? read.data.groups : [];
  // A committed offset is that of the next record to read.
  const groupsAhead = groups.filter(({ committed }) => committed > offset);
  const groupsBehind = groups.filter(({ committed }) => committed <= offset);
  // Beside a list of the groups that have not committed, "no group" would only repeat it.
  const noCommitsLabel = groupsBehind.length === 0 && <NoCommitsLabel read={read} />;

  return {
    'Committed by': groupsAhead.length > 0 ? <GroupLinks groups={groupsAhead} /> : noCommitsLabel,
    'Not committed by': groupsBehind.length > 0 && <GroupLinks groups={groupsBehind} />,
    'Not checked': uncheckedCount > 0 && pluralize(uncheckedCount, 'group'),
  };
}

function GroupLinks({ groups }: Pick<Commits, 'groups'>) {
  const omittedCount = groups.length - MAX_LISTED_GROUPS;
  return (
    <span class="row">
      {groups.slice(0, MAX_LISTED_GROUPS).map(({ group }) => (
        <GroupLink key={group} group={group} />
      ))}
      {omittedCount > 0 && `and ${formatNumber(omittedCount)} more`}
    </span>
  );
}

/** Stands in for an empty list. It says "no group" only if the server has checked every group. */
function NoCommitsLabel({ read }: { read: ReadState<Commits> }) {
  if (read.error) return <Unknown reason={read.error.message} />;
  if (read.data === undefined) return <span class="muted">…</span>;
  if (read.data.uncheckedCount > 0) return <Unknown />;
  return <span class="muted">no group</span>;
}
