import { ZERO_UUID } from '../../src/base/ids';
import { offsetRecord } from '../../src/group/offset-record';
import type { GroupRecord } from '../../src/group/records';
import { GroupStory } from '../support/group-story';
import { testSettings } from '../support/settings';

const DAY_MS = 86_400_000;

/** A coordinator whose log contains groups without members, with offsets for the topic `t`. */
function storyOf(groupIds: readonly string[], each: number): GroupStory {
  const story = new GroupStory();
  story.settings = testSettings({ 'offsets.retention.minutes': DAY_MS / 60_000 });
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
  await story.clock.advance(2 * DAY_MS);
  expect([...story.machine.state.groupIds()]).toEqual([]);
  expect(batches.reduce((sum, size) => sum + size, 0)).toBe(10 * 1_001);
  expect(Math.max(...batches)).toBeLessThan(4_000);
  expect(story.machine.soft.expiration).toBeUndefined();
});

test('expired offsets of a group with a very long name are removed in batches of a limited size', async () => {
  const groupId = 'n'.repeat(30_000);
  const story = storyOf([groupId], 200);
  const batches = watchBatches(story);
  await story.clock.advance(2 * DAY_MS);
  expect(story.machine.state.has(groupId)).toBe(false);
  expect(Math.max(...batches) * groupId.length).toBeLessThan(200_000);
});

test('the search for expired offsets continues where a rejected append stopped it', async () => {
  const story = storyOf(names(10), 1_000);
  await story.clock.advance(DAY_MS - 600_000);
  story.log.rejection = 'not-enough-replicas';
  await story.clock.advance(1_200_000);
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
    await story.clock.advance(2 * DAY_MS);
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
