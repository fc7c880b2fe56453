/** The Members tab of a group: each member's identity, subscription and assignment. */
import { formatNumber, pluralize } from '../../lib/format';
import { Badge, ClientLink, Name, TopicLink } from '../../ui';
import { type Group, LabeledLine, type Member, OmittedCount } from './common';

/** A static member has this epoch while it restarts (KIP-848). */
const STATIC_LEAVE_EPOCH = -2;

/** One card for each member, or the reason why the group has none. */
export function Members({ group }: { group: Group }) {
  const { members, summary, protocol } = group;
  if (summary.members === 0) {
    // A group gets its protocol from the first member that joins.
    const hasNeverHadMembers = protocol === '';
    const reason = hasNeverHadMembers
      ? 'Its clients choose their partitions themselves, and only store offsets here.'
      : 'Members appear here when they join.';
    return <p class="muted">The group has no members. {reason}</p>;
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
          These are the first {formatNumber(members.length)} of{' '}
          {pluralize(summary.members, 'member')}.
        </small>
      )}
    </>
  );
}

interface MemberProps {
  member: Member;
  group: Group;
}

function MemberCard({ member, group }: MemberProps) {
  return (
    <li class="card">
      <MemberHeader member={member} group={group} />
      <dl class="group-lines">
        <Identity member={member} />
        <StreamsTasks member={member} />
        <Subscription member={member} group={group} />
        <Assignments member={member} group={group} />
      </dl>
    </li>
  );
}

function MemberHeader({ member, group }: MemberProps) {
  const { epoch } = member;
  const isIdle = isStableConsumerGroup(group) && member.assignment.partitionCount === 0;
  return (
    <div class="cell">
      <ClientLink clientId={member.clientId} />
      <span class="muted">
        <Name text={member.host} />
      </span>
      <span class="spacer" />
      {isIdle && <Badge tone="warning">idle</Badge>}
      {member.isClassic && <Badge>classic protocol</Badge>}
      {epoch !== undefined && (
        <Badge>{epoch === STATIC_LEAVE_EPOCH ? 'left, may return' : `epoch ${epoch}`}</Badge>
      )}
    </div>
  );
}

function Identity({ member }: { member: Member }) {
  const { memberId, instanceId, processId, endpoint } = member;
  return (
    <>
      <NameLine label="Member id" name={memberId} />
      {instanceId !== null && <NameLine label="Instance id" name={instanceId} />}
      {processId !== undefined && <NameLine label="Process id" name={processId} />}
      {endpoint && <NameLine label="Endpoint" name={endpoint} />}
    </>
  );
}

/** In a streams group, tasks take the place of the subscribed topics and the target assignment. */
function StreamsTasks({ member }: { member: Member }) {
  const { tasks, targetTasks } = member;
  return (
    <>
      {tasks && (
        <>
          <TaskLine label="Active tasks" tasks={tasks.active} />
          <TaskLine label="Standby tasks" tasks={tasks.standby} />
        </>
      )}
      {targetTasks && !isSameJson(targetTasks, tasks) && (
        <>
          <TaskLine label="Next active" tasks={targetTasks.active} />
          <TaskLine label="Next standby" tasks={targetTasks.standby} />
        </>
      )}
    </>
  );
}

function Subscription({ member, group }: MemberProps) {
  const { subscribedTopics, subscribedCount, subscribedPattern } = member;
  return (
    <>
      {subscribedCount > 0 && !isStreamsMember(member) && (
        <LabeledLine label="Subscription">
          {subscribedTopics.map((topic) => (
            <span key={topic} class="cell">
              <TopicLink topic={topic} />
              {group.missingTopics.includes(topic) && <Badge tone="warning">does not exist</Badge>}
            </span>
          ))}
          <OmittedCount count={subscribedCount - subscribedTopics.length} />
        </LabeledLine>
      )}
      {subscribedPattern !== null && <NameLine label="Pattern" name={subscribedPattern} />}
    </>
  );
}

function Assignments({ member, group }: MemberProps) {
  const { assignment, targetAssignment } = member;
  // A classic group reports no assignments during a rebalance. With a protocol other than
  // `consumer`, such as Connect's, only the members can decode them.
  const isAssignmentKnown = group.type !== 'classic' || isStableConsumerGroup(group);
  // The target is the assignment towards which the coordinator moves the member (KIP-848).
  const isReconciling = targetAssignment !== undefined && !isSameJson(targetAssignment, assignment);
  return (
    <>
      {isAssignmentKnown && <AssignmentLine label="Assignment" assignment={assignment} />}
      {isReconciling && !isStreamsMember(member) && (
        <AssignmentLine label="Target" assignment={targetAssignment} />
      )}
    </>
  );
}

interface NameLineProps {
  label: string;
  name: string;
}

function NameLine({ label, name }: NameLineProps) {
  return (
    <LabeledLine label={label}>
      <Name text={name} />
    </LabeledLine>
  );
}

interface AssignmentLineProps {
  label: string;
  assignment: Member['assignment'];
}

function AssignmentLine({ label, assignment }: AssignmentLineProps) {
  return (
    <LabeledLine label={label}>
      {assignment.topics.map(({ topic, partitions }) => (
        <span key={topic} class="group-partitions">
          <TopicLink topic={topic} /> {partitions}
        </span>
      ))}
      {assignment.topicCount === 0 && <span class="muted">no partitions</span>}
      <OmittedCount count={assignment.topicCount - assignment.topics.length} />
    </LabeledLine>
  );
}

interface TaskLineProps {
  label: string;
  tasks: NonNullable<Member['tasks']>['active'];
}

function TaskLine({ label, tasks }: TaskLineProps) {
  return (
    <LabeledLine label={label}>
      {tasks.names.map((name) => (
        <Name key={name} text={name} />
      ))}
      {tasks.count === 0 && <span class="muted">none</span>}
      <OmittedCount count={tasks.count - tasks.names.length} />
    </LabeledLine>
  );
}

function isStreamsMember({ tasks }: Member): boolean {
  return tasks !== undefined;
}

function isStableConsumerGroup({ protocol, state }: Group): boolean {
  return protocol === 'consumer' && state === 'Stable';
}

/** The order of keys and items matters, so this suits only values that the server builds alike. */
function isSameJson(left: unknown, right: unknown): boolean {
  return JSON.stringify(left) === JSON.stringify(right);
}
