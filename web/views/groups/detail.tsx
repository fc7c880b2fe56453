/** One group: why it may get nothing, its lag, members, rebalances and actions. */
import { post } from '../../lib/api';
import { formatDuration, formatNumber, plural } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { param, setParams } from '../../lib/route';
import {
  announce,
  Badge,
  Button,
  CopyCommand,
  Detail,
  Empty,
  Facts,
  Form,
  IfWritable,
  Loaded,
  Name,
  Num,
  Tabs,
} from '../../ui';
import { Explanation } from './explanation';
import { type Group, groupCommand, kindOf, Unread } from './labels';
import { Locks } from './locks';
import { Members } from './members';
import { Partitions } from './partitions';
import { ResetForm } from './reset';
import { Timeline } from './timeline';
import { Topology } from './topology';

const WHY_LAG_DIFFERS =
  "Kafka's tools show this number. It counts markers and deleted records, and leaves out " +
  'partitions without a commit.';

const start = (action: string | undefined) => setParams({ action }, { replace: true });

export function GroupPane({ name, onClose }: { name: string; onClose: () => void }) {
  const read = useRead<Group | null>('/groups/detail', { group: name });
  const actions = read.data && (
    <IfWritable>
      <Button onClick={() => start('reset')}>Reset offsets</Button>
      <Button onClick={() => start('delete')}>Delete</Button>
    </IfWritable>
  );
  return (
    <Detail label="Group" title={<Name text={name} />} actions={actions} onClose={onClose}>
      <Explanation key={name} group={name} />
      <Loaded read={read}>
        {(group) =>
          group === null ? (
            <Empty title="There is no such group">
              <p>It appears here when a consumer joins it or commits an offset.</p>
            </Empty>
          ) : (
            <Content key={name} group={group} onDeleted={onClose} />
          )
        }
      </Loaded>
    </Detail>
  );
}

function Content({ group, onDeleted }: { group: Group; onDeleted: () => void }) {
  const { summary, timeline, oldestMs, nowMs, locks, topology } = group;
  const action = param('action');
  const counted = (title: string, count: number | undefined) => (
    <>
      {title} {count !== undefined && <Badge>{formatNumber(count)}</Badge>}
    </>
  );
  const tabs = {
    lag: counted('Partitions', group.partitionCount),
    members: counted('Members', summary.members),
    ...(locks && { locks: counted('Locks', group.lockCount ?? undefined) }),
    ...(topology && { topology: counted('Topology', topology.subtopologyCount) }),
    ...(timeline && {
      rebalances: counted('Rebalances', 'total' in timeline ? timeline.total : undefined),
    }),
  };
  const tab = Object.keys(tabs).find((one) => one === param('tab')) ?? 'lag';
  const command = groupCommand('describe', group.group);
  return (
    <>
      <IfWritable>
        {action === 'reset' && <ResetForm group={group} onClose={() => start(undefined)} />}
        {action === 'delete' && <DeleteForm group={group} onDeleted={onDeleted} />}
      </IfWritable>
      <Facts
        facts={{
          State: group.state,
          Kind: kindOf(group),
          Unread: <Unread summary={summary} />,
          "Kafka's lag": summary.lag !== null && summary.lag !== summary.unread?.count && (
            <span title={WHY_LAG_DIFFERS}>
              <Num value={summary.lag} />
            </span>
          ),
          'Oldest unread': oldestMs !== null && formatDuration(Math.max(0, nowMs - oldestMs)),
          Assignor: group.assignor !== '' && <Name text={group.assignor} />,
          Epoch: group.epoch,
          Coordinator: `node ${group.coordinator}`,
          Problems: summary.problems.length > 0 && (
            <span class="row">
              {summary.problems.map((problem) => (
                <Badge key={problem} tone="warning">
                  {problem}
                </Badge>
              ))}
            </span>
          ),
        }}
      />
      <Tabs
        label="Parts of the group"
        tabs={tabs}
        value={tab as keyof typeof tabs}
        onChange={(next) => setParams({ tab: next }, { replace: true })}
      />
      {tab === 'lag' && <Partitions group={group} />}
      {tab === 'members' && <Members group={group} />}
      {tab === 'locks' && <Locks group={group} />}
      {tab === 'topology' && <Topology group={group} />}
      {tab === 'rebalances' && <Timeline group={group} />}
      {command && tab !== 'rebalances' && (
        <div>
          <CopyCommand command={command} />
        </div>
      )}
    </>
  );
}

function DeleteForm({ group, onDeleted }: { group: Group; onDeleted: () => void }) {
  const { members, topicCount } = group.summary;
  const remove = async () => {
    await post('/groups/delete', { group: group.group });
    announce(`Deleted the group ${group.group}.`);
    onDeleted();
  };
  const effect =
    members > 0
      ? `The group has ${plural(members, 'member')}. Stop its consumers before you delete it.`
      : topicCount === 0
        ? 'Deletes the group. It has no offsets.'
        : `Deletes the group and its offsets in ${plural(topicCount, 'topic')}. ` +
          'Its next consumer will not know what was read before.';
  return (
    <Form
      submit="Delete group"
      isDestructive
      isDisabled={members > 0}
      effect={effect}
      command={groupCommand('delete', group.group)}
      onSubmit={remove}
      onCancel={() => start(undefined)}
    />
  );
}
