import { formatText, LANGUAGES } from '../../../src/base/language';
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

function suggest(work: PendingWork[], languageName = 'node'): string {
  return formatText(
    (language) => suggestRemedies(work, 'waitForIdle', language).join('\n'),
    LANGUAGES.get(languageName),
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
  expect(suggest([item, item]).split(CHECK_LOG)[0]).toMatch(advice);
});

test.each([
  ['node', 'the option ignoreGroups', 'groups: []'],
  ['python', 'the option ignore_groups', 'groups=[]'],
  ['java', 'new Idle().ignoreGroups(...)', 'new Idle().groups()'],
])('all kinds of work end with the same advice in %s', (name, ignoreGroups, noGroups) => {
  for (const item of [RECORDS, JOIN, TRANSACTION]) {
    expect(suggest([item], name).split(CHECK_LOG)[1]).toBe(
      `\nIf this is not your service, add its group to ${ignoreGroups}.` +
        `\nIf the test has paused it or keeps a transaction open, pass ${noGroups}.`,
    );
  }
});
