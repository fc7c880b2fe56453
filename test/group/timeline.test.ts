/** The timeline of rebalances that a coordinator keeps. */
import { RebalanceHistory } from '../../src/group/rebalance-history';
import { ConsumerStory } from '../support/consumer-story';
import { GroupStory } from '../support/group-story';

/** Runs the inputs of a scenario. Returns the timeline of the group `g` afterwards. */
async function play(story: GroupStory | ConsumerStory, ...inputs: string[]) {
  for (const input of inputs) expect((await story.runInput(input)).join()).not.toContain('BUG');
  const { rebalances, total, waitingFor } = story.machine.decider.timelineOf('g');
  const last = rebalances.at(-1);
  const ms = last?.endMs == null ? null : last.endMs - last.startMs;
  return { rebalances, total, waitingFor, last: { ...last, ms } };
}

const only = (clientId: string) => ({ count: 1, first: [{ clientId }] });

describe('a classic group', () => {
  const B_JOINS = ['A joins version=3', 'A syncs', 'B joins version=3'];

  test('names the member that holds up a rebalance, while it runs and afterwards', async () => {
    const story = new GroupStory();
    expect(await play(story, ...B_JOINS, 'time 3s')).toMatchObject({
      waitingFor: { step: 'rejoin', ...only('A') },
      last: { kind: 'member_joined', causedBy: { clientId: 'B' }, ms: null, result: null },
    });
    expect(await play(story, 'A joins', 'time 1s', 'A syncs')).toMatchObject({
      total: 2,
      waitingFor: null,
      last: {
        ms: 4000,
        result: { epoch: 2, members: 2 },
        joined: only('B'),
        waitedFor: { clientId: 'A', step: 'rejoin', ms: 3000 },
      },
    });
  });

  test('names the leader if its assignment took longest', async () => {
    const { last } = await play(
      new GroupStory(),
      ...B_JOINS,
      'time 1s',
      'A joins',
      'time 5s',
      'A syncs',
    );
    expect(last.waitedFor).toMatchObject({ clientId: 'A', step: 'assign', ms: 5000 });
  });

  test('shows that a member timed out while the others waited for it', async () => {
    const { last } = await play(new GroupStory(), ...B_JOINS, 'time 10s', 'B syncs');
    expect(last).toMatchObject({
      left: only('A'),
      waitedFor: { clientId: 'A', ms: 10_000 },
      result: { members: 1 },
    });
  });

  test('marks a rebalance that the next one interrupts', async () => {
    const { rebalances } = await play(new GroupStory(), 'A joins version=3', 'B joins version=3');
    expect(rebalances).toMatchObject([
      { isInterrupted: true, result: null, joined: only('A'), waitedFor: null },
      { isInterrupted: false, endMs: null, joined: only('B') },
    ]);
  });

  test.each([
    ['a single member', ['A joins version=3', 'time 1s', 'A syncs']],
    ['members that respond at once', [...B_JOINS, 'A joins', 'A syncs']],
    ['a leader that is still computing', [...B_JOINS, 'A joins', 'time 1s', 'B syncs']],
    [
      'the leader of the previous rebalance',
      [...B_JOINS, 'A joins', 'time 1s', 'C joins version=3'],
    ],
  ])('records no wait for %s', async (_, inputs) => {
    expect((await play(new GroupStory(), ...inputs)).last.waitedFor).toBeNull();
  });

  test('does not change a rebalance after its end', async () => {
    const { last } = await play(
      new GroupStory(),
      ...B_JOINS,
      'A joins',
      'A syncs',
      'time 1s',
      'B syncs',
    );
    expect(last.ms).toBe(0);
  });

  test.each([
    ['member_changed', ['A joins protocols=range:u']],
    ['member_left', ['X leaves members=a']],
    ['member_timed_out', ['time 9s', 'A beats', 'time 1s']],
  ])('names the member for the cause %s', async (kind, inputs) => {
    const { last } = await play(new GroupStory(), 'A joins instance=a rebalance=1', ...inputs);
    expect(last).toMatchObject({ kind, causedBy: { memberId: 'a-1', clientId: 'A' } });
  });

  test.each([
    ['session', ['A joins version=3', 'A syncs', 'time 10s']],
    ['rebalance', ['A joins version=3 rebalance=12000', 'time 9s', 'A beats', 'time 3s']],
  ])('says that the %s timeout has removed a member', async (timeout, inputs) => {
    const { last } = await play(new GroupStory(), ...inputs);
    expect(last).toMatchObject({ kind: 'member_timed_out', timeout });
  });

  test("keeps the client's reason apart from the coordinator's", async () => {
    const inputs = ['A joins version=3', 'A syncs', 'A leaves reason=done'];
    const { last } = await play(new GroupStory(), ...inputs);
    expect(last).toMatchObject({ reason: 'member left', clientReason: 'done', timeout: null });
  });

  test('counts the causes, and drops the history when the group is deleted', async () => {
    const story = new GroupStory();
    const { last } = await play(
      story,
      'A joins version=3',
      'A syncs',
      'A leaves',
      'B joins version=3',
      'B syncs',
      'time 10s',
    );
    expect(last).toMatchObject({ left: only('B'), result: { epoch: 4, members: 0 } });
    const { rebalances } = story.machine.soft;
    expect(rebalances.countsOf('g')).toEqual({
      member_joined: 2,
      member_left: 1,
      member_timed_out: 1,
    });
    expect(await play(story, 'X deletes')).toMatchObject({ rebalances: [], total: 0 });
  });

  test('has no entry for a rebalance whose records the log has rejected', async () => {
    const inputs = ['A joins version=3', 'A syncs', 'log rejects', 'A leaves'];
    expect((await play(new GroupStory(), ...inputs)).total).toBe(1);
  });
});

describe('a consumer group', () => {
  test('waits for the member that must revoke partitions, and ends when all have theirs', async () => {
    const story = new ConsumerStory();
    expect(await play(story, 'A enters', 'B enters', 'A pings', 'time 2s')).toMatchObject({
      waitingFor: { step: 'revoke', ...only('A') },
      rebalances: [{ result: { epoch: 2, members: 1 } }, { joined: only('B'), endMs: null }],
    });
    expect(await play(story, 'A confirms', 'time 1s')).toMatchObject({
      waitingFor: null,
      last: { ms: null },
    });
    expect((await play(story, 'B pings')).last).toMatchObject({
      ms: 3000,
      result: { epoch: 3, members: 2 },
      waitedFor: { clientId: 'A', step: 'revoke', ms: 2000 },
    });
  });

  test('attributes the wait for a member that never revokes to the rebalance that waited', async () => {
    const { rebalances } = await play(
      new ConsumerStory(),
      'A enters',
      'B enters',
      'A pings',
      'time 30s',
      'B pings',
    );
    expect(rebalances.slice(1)).toMatchObject([
      { isInterrupted: true, waitedFor: { clientId: 'A', ms: 30_000 } },
      { kind: 'member_timed_out', left: only('A'), waitedFor: null, result: { members: 1 } },
    ]);
  });

  test('completes its rebalance if the last step also makes it a classic group', async () => {
    const story = new ConsumerStory();
    await play(story, 'A enters instance=a', 'B joins', 'A pings', 'A confirms', 'B joins');
    await play(story, 'A exits temporarily', 'topic t 6', 'B joins');
    const { last } = await play(story, 'C joins instance=a');
    expect(story.machine.soft.classicGroup('g')?.state).toBe('Stable');
    expect(last).toMatchObject({ isInterrupted: false, result: { epoch: 4, members: 2 } });
  });

  test('records the wait for a revocation that ends as it becomes a classic group', async () => {
    const story = new ConsumerStory();
    await play(story, 'topic u 1', 'A enters instance=a topics=t,u', 'A pings topics=t', 'time 2s');
    const { last } = await play(story, 'B joins instance=a');
    expect(story.machine.soft.classicGroup('g')?.state).toBe('Stable');
    expect(last.waitedFor).toMatchObject({ clientId: 'A', step: 'revoke', ms: 2000 });
  });

  test('reports new partitions without a member', async () => {
    const { last } = await play(new ConsumerStory(), 'A enters', 'topic t 6', 'A pings');
    expect(last).toMatchObject({ kind: 'topics_changed', causedBy: null, result: { epoch: 3 } });
  });
});

test('the history has limits for each group, for all groups, and for names', () => {
  const history = new RebalanceHistory();
  const member = {
    memberId: `${'m'.repeat(30_000)}-end`,
    clientId: 'c'.repeat(30_000),
    clientHost: '/::1',
  };
  const rebalance = (groupId: string) =>
    history.apply(groupId, 0, {
      cause: { kind: 'other', reason: 'r'.repeat(30_000), member },
      joined: Array(100).fill(member),
    });
  const timelineOf = (groupId: string) => history.timelineOf(groupId, undefined);
  for (let count = 0; count < 40; count++) rebalance('busy');
  expect(timelineOf('busy')).toMatchObject({ total: 40, rebalances: { length: 30 } });
  expect(timelineOf('busy').rebalances[0]).toMatchObject({
    causedBy: { memberId: expect.stringMatching(/^m{159}…m{36}-end$/) },
    joined: { count: 100, first: { length: 8 } },
  });
  expect(JSON.stringify(history.lastOf('busy')).length).toBeLessThan(1000);
  const groupIds = Array.from({ length: 200 }, (_, index) => `g${index}`);
  for (const groupId of groupIds) rebalance(groupId);
  expect(timelineOf('busy')).toMatchObject({ total: 40, rebalances: [] });
  expect(timelineOf('g199').rebalances).toHaveLength(1);
  expect(JSON.stringify(groupIds.map(timelineOf)).length).toBeLessThan(300_000);
});

test('neither updates nor removed groups displace the history of another group', () => {
  const history = new RebalanceHistory();
  const member = { memberId: 'm'.repeat(200), clientId: 'c', clientHost: '/::1' };
  const cause = { kind: 'other', reason: 'test', member } as const;
  history.apply('kept', 0, { cause });
  for (let count = 0; count < 1000; count++) {
    history.apply('kept', 0, { joined: [member] });
    history.apply('removed', 0, { cause });
    history.remove('removed');
  }
  expect(history.timelineOf('kept', undefined).rebalances).toMatchObject([
    { causedBy: member, joined: { count: 1000, first: { length: 8 } } },
  ]);
});
