/** The Rebalances tab of a group: why each rebalance began, its duration, and who delayed it. */
import type {
  AwaitedStep,
  MemberName,
  MemberSample,
  Rebalance,
  RebalanceTimeline,
} from '../../../src/protocol/rebalances';
import { capitalize, escapeInvisible, formatDuration, pluralize } from '../../lib/format';
import { Badge, ClientLink, Notice, Time } from '../../ui';
import { type Group, LabeledLine, OmittedCount } from './common';

const MAX_BAR_WIDTH_PX = 120;
const MEMBER_ID_SUFFIX_LENGTH = 4;

const STEP_LABELS: Record<AwaitedStep, string> = {
  rejoin: 'to rejoin',
  assign: 'to compute the assignment',
  revoke: 'to revoke partitions',
};

/** Lists the rebalances, newest first. Renders nothing if the coordinator is not ottla. */
export function Timeline({ group }: { group: Group }) {
  const { timeline, nowMs } = group;
  if (timeline === null) return null;
  if ('error' in timeline) return <Notice tone="danger">{escapeInvisible(timeline.error)}</Notice>;

  const { rebalances, total, waitingFor } = timeline;
  const getDurationMs = ({ startMs, endMs }: Rebalance) => Math.max(0, (endMs ?? nowMs) - startMs);
  const longestDurationMs = Math.max(0, ...rebalances.map(getDurationMs));
  // Counting the rebalances that the coordinator has discarded keeps the keys stable.
  const discardedCount = total - rebalances.length;
  const entries = rebalances.map((rebalance, index) => (
    <RebalanceEntry
      key={discardedCount + index}
      rebalance={rebalance}
      durationMs={getDurationMs(rebalance)}
      longestDurationMs={longestDurationMs}
      epochLabel={group.type === 'classic' ? 'Generation' : 'Epoch'}
      waitingFor={rebalance.endMs === null ? waitingFor : null}
    />
  ));

  return (
    <>
      {entries.length > 0 && (
        <ol class="group-timeline" aria-label="Rebalances" reversed>
          {entries.toReversed()}
        </ol>
      )}
      <small>
        Node {group.coordinator} has seen {pluralize(total, 'rebalance')} since it became the
        coordinator.
        {discardedCount > 0 && ' It keeps only the newest.'}
      </small>
    </>
  );
}

interface RebalanceEntryProps {
  rebalance: Rebalance;
  durationMs: number;
  longestDurationMs: number;
  epochLabel: 'Generation' | 'Epoch';
  /** The members that delay this rebalance now. It is null once the rebalance has ended. */
  waitingFor: RebalanceTimeline['waitingFor'];
}

function RebalanceEntry({
  rebalance,
  durationMs,
  longestDurationMs,
  epochLabel,
  waitingFor,
}: RebalanceEntryProps) {
  const { reason, clientReason, causedBy, result } = rebalance;
  const isRunning = rebalance.endMs === null;
  const hasProblem = isRunning || rebalance.kind === 'member_timed_out';

  return (
    <li class={hasProblem ? 'has-problem' : undefined}>
      <div class="group-cause">
        <strong>{capitalize(escapeInvisible(reason))}</strong>
        {causedBy && <MemberLink member={causedBy} />}
        {isRunning && <Badge tone="warning">running</Badge>}
        {rebalance.isInterrupted && <Badge>interrupted by the next</Badge>}
        <Time ms={rebalance.startMs} isShort />
      </div>
      <dl class="group-lines">
        <LabeledLine label="Duration">
          <DurationBar durationMs={durationMs} longestDurationMs={longestDurationMs} />
        </LabeledLine>
        {waitingFor && (
          <LabeledLine label="Waits for">
            <MemberLinks members={waitingFor} /> {STEP_LABELS[waitingFor.step]}
          </LabeledLine>
        )}
        <AwaitedMember rebalance={rebalance} />
        <MembershipChange label="Joined" members={rebalance.joined} causedBy={causedBy} />
        <MembershipChange label="Left" members={rebalance.left} causedBy={causedBy} />
        {clientReason && (
          <LabeledLine label="Client said">{escapeInvisible(clientReason)}</LabeledLine>
        )}
        {result && (
          <LabeledLine label={epochLabel}>
            {result.epoch}, with {pluralize(result.members, 'member')}
          </LabeledLine>
        )}
      </dl>
    </li>
  );
}

interface DurationBarProps {
  durationMs: number;
  /** The duration that gets a bar of full width. */
  longestDurationMs: number;
}

function DurationBar({ durationMs, longestDurationMs }: DurationBarProps) {
  const widthPx = durationMs === 0 ? 0 : (MAX_BAR_WIDTH_PX * durationMs) / longestDurationMs;
  return (
    <span class="cell">
      <i class="group-bar" style={{ width: `${widthPx}px` }} />
      <span class="number">{formatDuration(durationMs)}</span>
    </span>
  );
}

/** Names the member that delayed a rebalance, and the step that the coordinator waited for. */
function AwaitedMember({ rebalance }: { rebalance: Rebalance }) {
  const { waitedFor, left } = rebalance;
  if (!waitedFor) return null;

  // `left.first` is a truncated list, so this can miss the member if many have left.
  const hasLeft = left.first.some(({ memberId }) => memberId === waitedFor.memberId);
  return (
    <LabeledLine label="Waited for">
      <MemberLink member={waitedFor} /> {formatDuration(waitedFor.ms)} {STEP_LABELS[waitedFor.step]}
      {hasLeft && ', but it left or timed out'}
    </LabeledLine>
  );
}

interface MembershipChangeProps {
  label: string;
  members: MemberSample;
  /** The member that the entry's headline already names. */
  causedBy: Rebalance['causedBy'];
}

function MembershipChange({ label, members, causedBy }: MembershipChangeProps) {
  const repeatsHeadline = members.count === 1 && members.first[0]?.memberId === causedBy?.memberId;
  if (members.count === 0 || repeatsHeadline) return null;
  return (
    <LabeledLine label={label}>
      <MemberLinks members={members} />
    </LabeledLine>
  );
}

function MemberLinks({ members }: { members: MemberSample }) {
  return (
    <>
      {members.first.map((member) => (
        <MemberLink key={member.memberId} member={member} />
      ))}
      <OmittedCount count={members.count - members.first.length} />
    </>
  );
}

/** Links to a member's client. The end of the member id distinguishes members of one client id. */
function MemberLink({ member }: { member: MemberName }) {
  const { clientId, memberId, clientHost } = member;
  // Kafka formats hosts as Java does, with a leading slash.
  const host = clientHost.replace(/^\//, '');
  return (
    <span class="cell" title={escapeInvisible(`${memberId} at ${host}`)}>
      <ClientLink clientId={clientId} />
      <span class="muted mono">…{escapeInvisible(memberId.slice(-MEMBER_ID_SUFFIX_LENGTH))}</span>
    </span>
  );
}
