/**
 * The pane beside the list of groups, with the facts, tabs and actions of one group. The URL
 * parameters `tab` and `action` hold the open tab and form.
 */
import type { ComponentChildren } from 'preact';
import { post } from '../../lib/api';
import { formatDuration, formatNumber, pluralize } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { getParam, setParams } from '../../lib/route';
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
import { buildGroupCommand, formatGroupKind, type Group, UnreadCount } from './common';
import { Explanation } from './explanation';
import { Locks } from './locks';
import { Members } from './members';
import { Partitions } from './partitions';
import { ResetForm } from './reset';
import { Timeline } from './timeline';
import { Topology } from './topology';

/** The values of the URL parameter `tab`. `lag` selects the Partitions tab. */
const TABS = ['lag', 'members', 'locks', 'topology', 'rebalances'] as const;
type TabTitles = Partial<Record<(typeof TABS)[number], ComponentChildren>>;

const openForm = (action: 'reset' | 'delete') => setParams({ action }, { replace: true });
const closeForm = () => setParams({ action: undefined }, { replace: true });

interface GroupPaneProps {
  groupId: string;
  /** Runs when the user closes the pane or has deleted the group. */
  onClose: () => void;
}

/** Polls and shows a group. The group need not exist yet. */
export function GroupPane({ groupId, onClose }: GroupPaneProps) {
  // The server responds with null if the group does not exist.
  const groupRead = useRead<Group | null>('/groups/detail', { group: groupId });
  const actions = groupRead.data && (
    <IfWritable>
      <Button onClick={() => openForm('reset')}>Reset offsets</Button>
      <Button onClick={() => openForm('delete')}>Delete</Button>
    </IfWritable>
  );

  return (
    <Detail label="Group" title={<Name text={groupId} />} actions={actions} onClose={onClose}>
      <Explanation key={groupId} groupId={groupId} />
      <Loaded read={groupRead}>
        {(group) => {
          if (group === null) return <NoSuchGroup />;
          return <GroupContent key={groupId} group={group} onDeleted={onClose} />;
        }}
      </Loaded>
    </Detail>
  );
}

function NoSuchGroup() {
  return (
    <Empty title="There is no such group">
      <p>It appears here when a consumer joins it or commits an offset.</p>
    </Empty>
  );
}

interface GroupContentProps {
  group: Group;
  onDeleted: () => void;
}

function GroupContent({ group, onDeleted }: GroupContentProps) {
  const action = getParam('action');
  return (
    <>
      <IfWritable>
        {action === 'reset' && <ResetForm group={group} onClose={closeForm} />}
        {action === 'delete' && <DeleteForm group={group} onDeleted={onDeleted} />}
      </IfWritable>
      <GroupFacts group={group} />
      <GroupTabs group={group} />
    </>
  );
}

function GroupFacts({ group }: { group: Group }) {
  const { summary, lagDifference, oldestMs: oldestUnreadMs, nowMs } = group;
  const facts = {
    State: group.state,
    Kind: formatGroupKind(group),
    Unread: <UnreadCount summary={summary} />,
    "Kafka's lag": lagDifference !== null && <Num value={summary.lag} />,
    'Oldest unread': oldestUnreadMs !== null && formatDuration(Math.max(0, nowMs - oldestUnreadMs)),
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
  };
  return (
    <div class="section">
      <Facts facts={facts} />
      {lagDifference !== null && <small>{lagDifference}</small>}
    </div>
  );
}

function GroupTabs({ group }: { group: Group }) {
  const titles = buildTabTitles(group);
  const tab = TABS.find((name) => name === getParam('tab') && name in titles) ?? 'lag';
  const describeCommand = buildGroupCommand('describe', group.group);
  const showsCurrentState = tab !== 'rebalances';

  return (
    <>
      <Tabs
        label="Parts of the group"
        tabs={titles}
        value={tab}
        onChange={(newTab) => setParams({ tab: newTab }, { replace: true })}
      />
      {tab === 'lag' && <Partitions group={group} />}
      {tab === 'members' && <Members group={group} />}
      {tab === 'locks' && group.locks && <Locks locks={group.locks} members={group.members} />}
      {tab === 'topology' && group.topology && <Topology topology={group.topology} />}
      {tab === 'rebalances' && <Timeline group={group} />}
      {describeCommand && showsCurrentState && (
        <div>
          <CopyCommand command={describeCommand} />
        </div>
      )}
    </>
  );
}

/** Omits the tabs for which this type of group, or its broker, has no data. */
function buildTabTitles(group: Group): TabTitles {
  const { locks, topology, timeline } = group;
  const titles: TabTitles = {
    lag: <TabTitle text="Partitions" count={group.partitionCount} />,
    members: <TabTitle text="Members" count={group.summary.members} />,
  };
  if (locks) titles.locks = <TabTitle text="Locks" count={group.lockCount} />;
  if (topology) titles.topology = <TabTitle text="Topology" count={topology.subtopologyCount} />;
  if (timeline) {
    const rebalanceCount = 'total' in timeline ? timeline.total : null;
    titles.rebalances = <TabTitle text="Rebalances" count={rebalanceCount} />;
  }
  return titles;
}

interface TabTitleProps {
  text: string;
  /** The number of items in the tab, or null if it is unknown. */
  count: number | null;
}

function TabTitle({ text, count }: TabTitleProps) {
  return (
    <>
      {text} {count !== null && <Badge>{formatNumber(count)}</Badge>}
    </>
  );
}

function DeleteForm({ group, onDeleted }: GroupContentProps) {
  const { group: groupId, summary } = group;
  const deleteGroup = async () => {
    await post('/groups/delete', { group: groupId });
    announce(`Deleted the group ${groupId}.`);
    onDeleted();
  };

  return (
    <Form
      submitLabel="Delete group"
      isDestructive
      isDisabled={summary.members > 0}
      effect={describeDeletion(summary)}
      command={buildGroupCommand('delete', groupId)}
      onSubmit={deleteGroup}
      onCancel={closeForm}
    />
  );
}

function describeDeletion({ members: memberCount, topicCount }: Group['summary']): string {
  if (memberCount > 0) {
    const members = pluralize(memberCount, 'member');
    return `The group has ${members}. Stop its consumers before you delete it.`;
  }
  if (topicCount === 0) return 'Deletes the group. It has no offsets.';
  return (
    `Deletes the group and its offsets in ${pluralize(topicCount, 'topic')}. ` +
    'Its next consumer will not know what was read before.'
  );
}
