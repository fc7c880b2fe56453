/** The rebalances of a group, the newest first: why, how long, and who held them up. */
import type {
  AwaitedStep,
  MemberName,
  MemberSample,
  Rebalance,
  RebalanceTimeline,
} from '../../../src/protocol/rebalances';
import { formatDuration, plural, visible } from '../../lib/format';
import { Badge, ClientLink, Notice, Time } from '../../ui';
import type { Group } from './labels';
import { Line, More } from './members';

const STEPS: Record<AwaitedStep, string> = {
  rejoin: 'to rejoin',
  assign: 'to compute the assignment',
  revoke: 'to revoke partitions',
};

export function Timeline({ group }: { group: Group }) {
  const { timeline, nowMs } = group;
  if (timeline === null) return null;
  if ('error' in timeline) return <Notice tone="danger">{visible(timeline.error)}</Notice>;
  const { rebalances, total, waitingFor } = timeline;
  const durationOf = ({ startMs, endMs }: Rebalance) => Math.max(0, (endMs ?? nowMs) - startMs);
  const longest = Math.max(1, ...rebalances.map(durationOf));
  return (
    <>
      {rebalances.length > 0 && (
        <ol class="group-timeline" aria-label="Rebalances" reversed>
          {rebalances
            .map((one, index) => (
              <Entry
                key={total - rebalances.length + index}
                rebalance={one}
                ms={durationOf(one)}
                longest={longest}
                epochName={group.type === 'classic' ? 'Generation' : 'Epoch'}
                waitingFor={one.endMs === null ? waitingFor : null}
              />
            ))
            .reverse()}
        </ol>
      )}
      <small>
        Node {group.coordinator} has seen {plural(total, 'rebalance')} since it became the
        coordinator.
        {rebalances.length < total && ' It keeps only the newest.'}
      </small>
    </>
  );
}

interface EntryProps {
  rebalance: Rebalance;
  ms: number;
  longest: number;
  epochName: string;
  waitingFor: RebalanceTimeline['waitingFor'];
}

function Entry({ rebalance, ms, longest, epochName, waitingFor }: EntryProps) {
  const { reason, causedBy, joined, left, waitedFor, result, endMs, kind } = rebalance;
  // The first part is the coordinator's. The rest is what the client said (KIP-800).
  const [cause = '', ...said] = visible(reason).split("; client's reason: ");
  const isOnlyCause = ({ count, first }: MemberSample) =>
    count === 0 || (count === 1 && first[0]?.memberId === causedBy?.memberId);
  const wasRemoved = left.first.some(({ memberId }) => memberId === waitedFor?.memberId);
  return (
    <li class={endMs === null || kind === 'member_timed_out' ? 'has-problem' : undefined}>
      <div class="group-cause">
        <strong>{cause.charAt(0).toUpperCase() + cause.slice(1)}</strong>
        {causedBy && <Who member={causedBy} />}
        {endMs === null && <Badge tone="warning">running</Badge>}
        {rebalance.isInterrupted && <Badge>interrupted by the next</Badge>}
        <Time ms={rebalance.startMs} isShort />
      </div>
      <dl class="group-lines">
        <Line label="Duration">
          <span class="cell">
            <i class="group-bar" style={{ width: `${(120 * ms) / longest}px` }} />
            <span class="number">{formatDuration(ms)}</span>
          </span>
        </Line>
        {waitingFor && (
          <Line label="Waits for">
            <Several members={waitingFor} /> {STEPS[waitingFor.step]}
          </Line>
        )}
        {waitedFor && (
          <Line label="Waited for">
            <Who member={waitedFor} /> {formatDuration(waitedFor.ms)} {STEPS[waitedFor.step]}
            {wasRemoved && ', but it left or timed out'}
          </Line>
        )}
        {!isOnlyCause(joined) && (
          <Line label="Joined">
            <Several members={joined} />
          </Line>
        )}
        {!isOnlyCause(left) && (
          <Line label="Left">
            <Several members={left} />
          </Line>
        )}
        {said.length > 0 && <Line label="Client said">{said.join(' ')}</Line>}
        {result && (
          <Line label={epochName}>
            {result.epoch}, with {plural(result.members, 'member')}
          </Line>
        )}
      </dl>
    </li>
  );
}

/** Members often share a client id, so the end of the member id follows. */
const Who = ({ member: { clientId, memberId, clientHost } }: { member: MemberName }) => (
  <span class="cell" title={visible(`${memberId} at ${clientHost.replace(/^\//, '')}`)}>
    <ClientLink clientId={clientId} />
    <span class="muted mono">…{visible(memberId.slice(-4))}</span>
  </span>
);

const Several = ({ members: { count, first } }: { members: MemberSample }) => (
  <>
    {first.map((member) => (
      <Who key={member.memberId} member={member} />
    ))}
    <More count={count - first.length} />
  </>
);
