import { formatText } from '../../../src/base/language';
import { describeWork, suggestRemedies } from '../../../src/testing/idle/descriptions';
import type { PendingRecords, PendingWork } from '../../../src/testing/idle/pending-work';
import type { WatchedGroup } from '../../../src/testing/idle/watched-groups';

function createGroup(groupId: string, topic: string, isConnected = true): WatchedGroup {
  return {
    groupId,
    topics: [topic],
    isConnected,
    hasStopped: false,
    coordinated: undefined,
    manualAssignment: undefined,
    shareOffsets: undefined,
  };
}

const BILLING = createGroup('billing', 'orders');
const MAILER = createGroup('mailer', 'invoices');
const CLOSED = createGroup('closed', 'ticks', false);
const RANGE = { topic: 'orders', partition: 0, leader: 1, from: 4, to: 5, logEnd: 5 };
const RECORDS: PendingRecords = { kind: 'uncommitted', id: 'records', group: BILLING, ...RANGE };
const JOIN: PendingWork = { kind: 'join', id: 'join', group: BILLING };
const TRANSACTION: PendingWork = {
  kind: 'transaction',
  id: 'tx',
  transactionalId: 'tx',
  topic: 'invoices',
};
const CHECK_LOG = 'If this is your service, look for an error in its log.';
const TURN_OFF = 'turn the wait off for this call:\n  groups: []\n';

function suggest(work: PendingWork[], groups: WatchedGroup[], options = {}): string {
  return formatText((language) =>
    suggestRemedies(work, groups, { helper: 'waitForIdle', options, language }).join('\n'),
  );
}

test('equal work is described once', () => {
  expect(describeWork([RECORDS, JOIN, RECORDS])).toBe(
    'group billing has not committed orders-0 at offset 4; a member is still joining group billing',
  );
});

test.each<[string, PendingWork, RegExp]>([
  ['uncommitted records', RECORDS, /^A service must commit soon.*\n$/],
  ['skipped records', { ...RECORDS, kind: 'skipped' }, /^Call waitForGroup\(\) before.*\n$/],
  ['a disconnected group', { ...RECORDS, group: CLOSED }, /^$/],
  ['a join', JOIN, /^$/],
])('any advice for %s comes once, before the general advice', (_cause, item, advice) => {
  expect(suggest([item, item], []).split(CHECK_LOG)[0]).toMatch(advice);
});

test('the line for groups has all idle groups that are connected, and says what it hides', () => {
  const idleGroups = ['a', 'b', 'c', 'd', 'e', "it's"].map((id) => createGroup(id, 'emails'));
  const work = [RECORDS, { ...RECORDS, group: MAILER }];
  const advice = suggest(work, [BILLING, MAILER, CLOSED, ...idleGroups]);
  expect(advice).toContain('name all your services');
  expect(advice).toContain("the broker:\n  groups: ['a', 'b', 'c', 'd', 'e', 'it\\'s']\n");
  expect(advice).toContain('even if it crashes');
});

test.each([RECORDS, TRANSACTION])(
  'the list is empty if $kind work leaves no group idle',
  (item) => {
    const advice = suggest([item], [BILLING]);
    expect(advice).toContain(TURN_OFF);
    expect(advice).toContain('even if it crashes');
  },
);

test.each([
  [RECORDS, "add 'billing' to the option ignoreGroups, or 'orders' to the option ignoreTopics."],
  [JOIN, "add 'billing' to the option ignoreGroups."],
  [TRANSACTION, "add 'invoices' to the option ignoreTopics."],
])('the advice names each group and topic that can be ignored once (%#)', (item, advice) => {
  expect(suggest([item, item], [BILLING])).toContain(advice);
});

test('a call that names its groups is told to ignore only the topic', () => {
  const advice = suggest([RECORDS], [BILLING], { groups: ['billing'] });
  expect(advice).toContain("add 'orders' to the option ignoreTopics.");
  expect(advice).not.toContain('groups:');
});

test('there is no advice to ignore a topic that an idle group reads', () => {
  const advice = suggest([TRANSACTION], [MAILER], { groups: ['mailer'] });
  expect(advice).toContain(TURN_OFF);
  expect(advice).not.toContain('To ignore');
});
