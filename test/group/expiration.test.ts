import { ZERO_UUID } from '../../src/base/ids';
import { offsetRecord } from '../../src/group/offset-record';
import type { GroupRecord } from '../../src/group/records';
import { EXPIRATION_TIMER } from '../../src/group/timers';
import { PART_BYTES } from '../../src/state-machine/machine';
import { GroupStory } from '../support/group-story';
import { testSettings } from '../support/settings';

/** The default of `offsets.retention.check.interval.ms`. */
const CHECK_MS = 600_000;

/** A coordinator whose log contains groups without members, with offsets for the topic `t`. */
function storyOf(groupIds: readonly string[], each: number): GroupStory {
  const story = new GroupStory();
  story.settings = testSettings({ 'offsets.retention.minutes': 1 });
  for (const groupId of groupIds) {
    story.log.append(
      Array.from({ length: each }, (_, partition) => commitOf(groupId, partition, story)),
    );
  }
  story.runner.close();
  story.begin();
  return story;
}

const commitOf = (groupId: string, partition: number, story: GroupStory): GroupRecord =>
  offsetRecord(groupId, 't', partition, {
    offset: 1n,
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: story.clock.wallMs,
    expireTimestampMs: -1n,
    topicId: ZERO_UUID,
  });

/** The number of records in each batch that is written from now on. */
function watchBatches(story: GroupStory): number[] {
  const batches: number[] = [];
  const append = story.log.append.bind(story.log);
  story.log.append = (records, as) => {
    batches.push(records.length);
    return append(records, as);
  };
  return batches;
}

const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `g${index}`);

test('expired offsets of many groups are removed in batches of a limited size', async () => {
  const story = storyOf(names(10), 1_000);
  const batches = watchBatches(story);
  await story.clock.advance(CHECK_MS + 10_000);
  expect([...story.machine.state.groupIds()]).toEqual([]);
  expect(batches.reduce((sum, size) => sum + size, 0)).toBe(10 * 1_001);
  expect(Math.max(...batches)).toBeLessThan(4_000);
  expect(story.machine.soft.expiration).toBeUndefined();
});

test('expired offsets of a group with a very long name are removed in batches of a limited size', async () => {
  const groupId = 'n'.repeat(30_000);
  const story = storyOf([groupId], 200);
  const batches = watchBatches(story);
  await story.clock.advance(CHECK_MS + 10_000);
  expect(story.machine.state.has(groupId)).toBe(false);
  expect(Math.max(...batches) * groupId.length).toBeLessThan(200_000);
});

test('the search for expired offsets continues where a rejected append stopped it', async () => {
  const story = storyOf(names(10), 1);
  story.log.rejection = 'not-enough-replicas';
  await story.clock.advance(CHECK_MS + 1_000);
  expect([...story.machine.state.groupIds()]).toHaveLength(10);
  story.log.rejection = undefined;
  await story.clock.advance(10_000);
  expect([...story.machine.state.groupIds()]).toHaveLength(0);
});

test('offsets of a deleted topic are removed in parts', async () => {
  const story = storyOf(names(8), 1_000);
  const batches = watchBatches(story);
  let isMore = true;
  let requests = 0;
  while (isMore) {
    requests++;
    const result = await story.request<boolean>((groups, ticket, now) =>
      groups.onTopicsDeleted([{ name: 't', id: ZERO_UUID }], ticket, now),
    );
    isMore = result.kind === 'response' && result.response;
  }
  expect(requests).toBeGreaterThan(1);
  expect(batches.reduce((sum, size) => sum + size, 0)).toBe(8_000);
  for (const groupId of story.machine.state.groupIds()) {
    expect(story.machine.state.offsets.countOf(groupId)).toBe(0);
  }
});

describe('a log that accepts only small batches', () => {
  test.each([1, 7])('expired offsets are removed, %i at a time', async (limit) => {
    const story = storyOf(names(5), 20);
    story.log.limit = limit;
    await story.clock.advance(CHECK_MS + 10_000);
    expect([...story.machine.state.groupIds()]).toEqual([]);
  });

  test.each([1, 7])('offsets of a deleted topic are removed, %i at a time', async (limit) => {
    const story = storyOf(names(5), 20);
    story.log.limit = limit;
    for (let isMore = true; isMore; ) {
      const result = await story.request<boolean>((groups, ticket, now) =>
        groups.onTopicsDeleted([{ name: 't', id: ZERO_UUID }], ticket, now),
      );
      if (result.kind === 'rejected') throw new Error(result.rejection);
      isMore = result.response;
    }
    for (const groupId of story.machine.state.groupIds()) {
      expect(story.machine.state.offsets.countOf(groupId)).toBe(0);
    }
  });
});

test.each([
  ['many groups', 300, 1],
  ['many offsets', 3, 1_000],
])('the search pauses after %s, even if nothing has expired', async (_, groups, offsets) => {
  const { runner, machine, clock } = storyOf(names(groups), offsets);
  runner.timers.expireNow(EXPIRATION_TIMER);
  expect(machine.decider.expiration).toBeDefined();
  await clock.advance(100);
  expect(machine.decider.expiration).toBeUndefined();
});

test.each(['time 11min', 'topic t'])(
  'after "%s", groups share the size of a batch',
  async (input) => {
    const nameBytes = 10_000;
    const story = storyOf(
      names(4).map((name) => name.padEnd(nameBytes)),
      10,
    );
    const batches = watchBatches(story);
    await story.runInput(input);
    expect(Math.max(...batches) * nameBytes).toBeGreaterThan(PART_BYTES / 2);
    expect(Math.max(...batches) * nameBytes).toBeLessThan(PART_BYTES + 2 * nameBytes);
  },
);

test('the search skips a group that was deleted during a pause', async () => {
  const story = storyOf(names(3), 1);
  story.log.limit = 2;
  await story.clock.advance(CHECK_MS);
  expect(await story.runInput('X deletes group=g1')).toContain('X deletes: 0');
  await story.clock.advance(100);
  expect([...story.machine.state.groupIds()]).toEqual([]);
});

test('groups without offsets are removed even if they do not fit into one batch', async () => {
  const story = storyOf(names(3), 1);
  await story.runInput('topic t');
  story.log.limit = 1;
  await story.clock.advance(CHECK_MS + 100);
  expect([...story.machine.state.groupIds()]).toEqual([]);
});

test('the offsets of other topics stay when a topic is deleted, even without a topic id', async () => {
  const story = storyOf(['g'], 1);
  await story.runInput('A commits u-0=1');
  expect(await story.runInput('topic u')).toEqual(['topic u deleted: false', '- offset g u-0']);
});
