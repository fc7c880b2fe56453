/** The notice below every view that lists the clients for which the server suspects a problem. */
import { useState } from 'preact/hooks';
import type { problems } from '../../src/tools/console/explain';
import type { ResponseOf } from '../lib/api';
import { pluralize } from '../lib/format';
import { useRead } from '../lib/hooks';
import { getServerInfo } from '../lib/info';
import { getParam, route } from '../lib/route';
import { Button, GroupLink, Sentence } from '../ui';

type ProblemReport = ResponseOf<typeof problems>;
type Problem = ProblemReport['problems'][number];

const IN_BROKER_POLL_INTERVAL_MS = 3000;
/** Each poll causes many Kafka requests, which go over the network to an external cluster. */
const EXTERNAL_POLL_INTERVAL_MS = 30_000;

/** Polls for problems, and shows those that the user has not dismissed. */
export function Problems() {
  const intervalMs = getServerInfo().isInBroker
    ? IN_BROKER_POLL_INTERVAL_MS
    : EXTERNAL_POLL_INTERVAL_MS;
  const { data: report, error } = useRead<ProblemReport>('/groups/problems', {}, intervalMs);
  const [isExpanded, setExpanded] = useState(false);
  const [dismissedKeys, setDismissedKeys] = useState<readonly string[]>([]);
  // If the cluster does not respond, the view already says so.
  if (report === undefined || error !== undefined) return null;

  // The detail pane of a group explains that group's problem itself. A problem without a group has
  // null, which never equals `openGroup`.
  const openGroup = route.value.view === 'groups' ? getParam('group') : undefined;
  const activeProblems = report.problems.filter(
    (problem) => problem.group !== openGroup && !dismissedKeys.includes(getProblemKey(problem)),
  );
  if (activeProblems.length === 0) return null;

  // While a group is open, the problems of others collapse to just the headline.
  const countWhenCollapsed = openGroup === undefined ? 1 : 0;
  const listedProblems = isExpanded ? activeProblems : activeProblems.slice(0, countWhenCollapsed);
  const canToggle = isExpanded || activeProblems.length > countWhenCollapsed;
  return (
    <section class="problems" aria-label="Clients with a problem">
      <div class="row">
        <strong>{formatHeadline(activeProblems, openGroup)}</strong>
        {canToggle && (
          <Button kind="quiet" aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
            {isExpanded ? 'Show less' : 'Show all'}
          </Button>
        )}
        <span class="spacer" />
        <Button
          kind="quiet"
          icon="close"
          aria-label="Hide this notice"
          title="Hide this notice"
          onClick={() => setDismissedKeys(report.problems.map(getProblemKey))}
        />
      </div>
      {listedProblems.length > 0 && (
        <ul>
          {listedProblems.map((problem) => (
            <ProblemItem key={getProblemKey(problem)} problem={problem} />
          ))}
          {isExpanded && report.unchecked > 0 && (
            <li>Not checked: {pluralize(report.unchecked, 'group')}. Open a group to check it.</li>
          )}
        </ul>
      )}
    </section>
  );
}

function ProblemItem({ problem }: { problem: Problem }) {
  const { parts, group } = problem;
  const mentionsGroup = parts.some((part) => typeof part !== 'string' && part.kind === 'group');
  return (
    <li class="sentence">
      <Sentence parts={parts} />
      {group !== null && !mentionsGroup && (
        <>
          {' '}
          Group: <GroupLink group={group} />
        </>
      )}
    </li>
  );
}

/** Identifies a problem across polls. Without a group, only its sentence tells clients apart. */
function getProblemKey({ cause, group, sentence }: Problem): string {
  return `${cause} ${group ?? sentence}`;
}

function formatHeadline(activeProblems: readonly Problem[], openGroup: string | undefined): string {
  // A client without a group can also be a producer or a tool.
  const noun = activeProblems.some(({ group }) => group === null) ? 'client' : 'consumer';
  const qualifiedNoun = openGroup === undefined ? noun : `other ${noun}`;
  return `${pluralize(activeProblems.length, qualifiedNoun)} may have a problem`;
}
