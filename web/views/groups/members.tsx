/** The members of a group: who they are, their subscriptions, and their assignments. */
import type { ComponentChildren } from 'preact';
import { formatNumber, plural } from '../../lib/format';
import { Badge, ClientLink, Name, TopicLink } from '../../ui';
import type { Group } from './labels';

type Member = Group['members'][number];

export function Members({ group }: { group: Group }) {
  const { members, summary, protocol } = group;
  if (summary.members === 0) {
    const why =
      protocol === ''
        ? 'Its clients choose their partitions themselves, and only store offsets here.'
        : 'Members appear here when they join.';
    return <p class="muted">The group has no members. {why}</p>;
  }
  return (
    <>
      <ul class="group-members" aria-label="Members">
        {members.map((member) => (
          <MemberCard key={member.memberId} member={member} group={group} />
        ))}
      </ul>
      {members.length < summary.members && (
        <small>
          These are the first {formatNumber(members.length)} of {plural(summary.members, 'member')}.
        </small>
      )}
    </>
  );
}

function MemberCard({ member, group }: { member: Member; group: Group }) {
  const {
    assignment,
    targetAssignment: target,
    subscribedPattern,
    subscribedCount,
    instanceId,
    tasks,
    targetTasks,
  } = member;
  // Only the members of other protocols, such as Connect, understand what they are assigned.
  // A classic group does not report assignments during a rebalance.
  const isReadable =
    group.type !== 'classic' || (group.protocol === 'consumer' && group.state === 'Stable');
  const isIdle =
    group.protocol === 'consumer' && group.state === 'Stable' && assignment.partitionCount === 0;
  const isMoving = target !== undefined && JSON.stringify(target) !== JSON.stringify(assignment);
  return (
    <li class="card">
      <div class="cell">
        <ClientLink clientId={member.clientId} />
        <span class="muted">
          <Name text={member.host} />
        </span>
        <span class="spacer" />
        {isIdle && <Badge tone="warning">idle</Badge>}
        {member.isClassic && <Badge>classic protocol</Badge>}
        {member.epoch !== undefined && (
          <Badge>
            {member.epoch === AWAY_EPOCH ? 'left, may return' : `epoch ${member.epoch}`}
          </Badge>
        )}
      </div>
      <dl class="group-lines">
        <Line label="Member id">
          <Name text={member.memberId} />
        </Line>
        {instanceId !== null && (
          <Line label="Instance id">
            <Name text={instanceId} />
          </Line>
        )}
        {member.processId !== undefined && (
          <Line label="Process id">
            <Name text={member.processId} />
          </Line>
        )}
        {member.endpoint && (
          <Line label="Endpoint">
            <Name text={member.endpoint} />
          </Line>
        )}
        {tasks && <Tasks label="Active tasks" tasks={tasks.active} />}
        {tasks && <Tasks label="Standby tasks" tasks={tasks.standby} />}
        {targetTasks && JSON.stringify(targetTasks) !== JSON.stringify(tasks) && (
          <>
            <Tasks label="Next active" tasks={targetTasks.active} />
            <Tasks label="Next standby" tasks={targetTasks.standby} />
          </>
        )}
        {subscribedCount > 0 && !tasks && (
          <Line label="Subscription">
            {member.subscribedTopics.map((topic) => (
              <span key={topic} class="cell">
                <TopicLink topic={topic} />
                {group.missingTopics.includes(topic) && (
                  <Badge tone="warning">does not exist</Badge>
                )}
              </span>
            ))}
            <More count={subscribedCount - member.subscribedTopics.length} />
          </Line>
        )}
        {subscribedPattern !== null && (
          <Line label="Pattern">
            <Name text={subscribedPattern} />
          </Line>
        )}
        {isReadable && <Assignment label="Assignment" assignment={assignment} />}
        {isMoving && !tasks && <Assignment label="Target" assignment={target} />}
      </dl>
    </li>
  );
}

/** A static member has this epoch while it restarts (KIP-848). */
const AWAY_EPOCH = -2;

function Assignment({ label, assignment }: { label: string; assignment: Member['assignment'] }) {
  return (
    <Line label={label}>
      {assignment.topics.map(({ topic, partitions }) => (
        <span key={topic} class="group-partitions">
          <TopicLink topic={topic} /> {partitions}
        </span>
      ))}
      {assignment.topicCount === 0 && <span class="muted">no partitions</span>}
      <More count={assignment.topicCount - assignment.topics.length} />
    </Line>
  );
}

function Tasks({ label, tasks }: { label: string; tasks: NonNullable<Member['tasks']>['active'] }) {
  return (
    <Line label={label}>
      {tasks.names.map((name) => (
        <Name key={name} text={name} />
      ))}
      {tasks.count === 0 && <span class="muted">none</span>}
      <More count={tasks.count - tasks.names.length} />
    </Line>
  );
}

/** One entry of a `dl` with the class `group-lines`. */
export const Line = ({ label, children }: { label: string; children: ComponentChildren }) => (
  <>
    <dt>{label}</dt>
    <dd>{children}</dd>
  </>
);

export const More = ({ count }: { count: number }) =>
  count > 0 ? <span class="muted">and {formatNumber(count)} more</span> : null;
