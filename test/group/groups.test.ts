/** Rules of the group coordinator that need records or fields which the stories do not show. */
import { ZERO_UUID } from '../../src/base/ids';
import { wallMs } from '../../src/base/times';
import { type ClassicGroup, newClassicGroup } from '../../src/group/classic/group';
import { groupRecord } from '../../src/group/classic/record';
import { newMember } from '../../src/group/consumer/member';
import { classicAssignment } from '../../src/group/migration/conversion';
import type { GroupRecord } from '../../src/group/records';
import { joinTimer, sessionTimer, syncTimer } from '../../src/group/timers';
import { MetadataImage } from '../../src/metadata/image/image';
import { ConsumerStory } from '../support/consumer-story';
import { GroupStory } from '../support/group-story';
import { runInputs } from '../support/stories';

/** A new coordinator whose log contains these records. */
async function storyOf(...records: GroupRecord[]): Promise<GroupStory> {
  const story = new GroupStory();
  story.log.append(records);
  await story.runInput('coordinator restarts');
  return story;
}

const fieldsOf = (logLine: string): unknown => JSON.parse(logLine.slice(logLine.indexOf('{')));

describe('a classic group', () => {
  const emptyGroup = (fields: Partial<ClassicGroup>) =>
    groupRecord({ ...newClassicGroup('g', -1), ...fields });

  test.each([
    [2 ** 31 - 2, 2 ** 31 - 1],
    [2 ** 31 - 1, 1],
  ])('continues after generation %i with %i', async (generationId, next) => {
    const { runInput } = await storyOf(emptyGroup({ generationId }));
    expect(await runInput('A joins version=3')).toContain(`g is CompletingRebalance ${next} [A-1]`);
  });

  test.each([
    ['its record has no timestamp', { protocolType: 'consumer' }],
    ['it never had members', { stateSinceMs: wallMs(1) }],
  ])('counts the retention time from the commit if %s', async (_, fields) => {
    const { runInput } = await storyOf(emptyGroup(fields));
    await runInputs(runInput, 'set offsets.retention.minutes=20', 'A commits t-0=1');
    expect(await runInput('time 10min')).toEqual([]);
    expect(await runInput('time 10min')).toContain('- offset g t-0');
  });

  test('is the same for a new coordinator', async () => {
    const story = new GroupStory();
    await runInputs(story.runInput, 'A joins instance=a', 'A syncs assigns=A:t-0');
    const before = story.machine.soft.classicGroup('g');
    await story.runInput('coordinator restarts');
    expect(story.machine.soft.find('g')).toEqual({ ...before, members: new Map(before?.members) });
  });

  test.each([joinTimer('g'), syncTimer('g'), sessionTimer('g', 'gone'), joinTimer('gone')])(
    'ignores the outdated timer %s',
    async (timer) => {
      const { runInput, runner, clock } = new GroupStory();
      await runInputs(runInput, 'A joins version=3', 'A syncs');
      runner.timers.set(timer, clock.nowMs);
      expect(await runInput('time 1ms')).toEqual([]);
    },
  );

  test.each([
    ['joins', ['B joins'], 'B joins', { memberId: 'B-2' }],
    ['joins without an id', [], 'B joins version=3', { memberId: 'B-2' }],
    ['is static', [], 'B joins instance=b', { memberId: 'b-2', groupInstanceId: 'b' }],
    ['is replaced', [], 'B joins instance=a', { memberId: 'a-2', replaced: 'a-1' }],
    [
      'is fenced',
      [],
      'B beats id=old instance=a',
      { memberId: 'old', groupInstanceId: 'a', request: 'Heartbeat' },
    ],
    ['leaves', [], 'A leaves reason=done', { memberId: 'a-1', reason: 'done' }],
    ['times out', [], 'time 10s', { memberId: 'a-1' }],
    ['does not use its id', ['B joins session=6000'], 'time 6s', { memberId: 'B-2' }],
    ['does not sync', ['time 9s', 'A beats'], 'time 3s', { memberIds: ['a-1'] }],
    [
      'does not rejoin',
      ['B joins version=3 rebalance=1', 'A joins', 'A leaves'],
      'time 1s',
      { memberIds: ['B-2'] },
    ],
    ['gets no assignment', [], 'A syncs', { memberIds: ['a-1'] }],
  ])('names a member that %s in the log', async (_, preparation, input, fields) => {
    const { runInput, context } = new GroupStory();
    await runInputs(runInput, 'A joins instance=a rebalance=12000', ...preparation);
    context.lines.length = 0;
    await runInput(input);
    expect(context.lines.map(fieldsOf)).toContainEqual({ group: 'g', ...fields });
  });

  test('logs each change of its state, and nothing for heartbeats and commits', async () => {
    const { runInput, context } = new GroupStory();
    await runInputs(runInput, 'A joins version=3', 'A syncs assigns=A:t-0', 'A beats');
    await runInputs(runInput, 'A commits t-0=1', 'A leaves', 'X deletes');
    expect(context.lines.map(fieldsOf)).toMatchObject([
      { memberId: 'A-1' },
      { generation: 0, clientId: 'A' },
      { generation: 1, members: 1, protocol: 'range', leader: 'A-1' },
      { generation: 1, members: 1 },
      { memberId: 'A-1' },
      { generation: 1, clientId: 'A' },
      { generation: 2 },
      { group: 'g', offsets: 1 },
    ]);
  });
});

describe('OffsetCommit', () => {
  test('writes only the last offset of a partition that a large request repeats', async () => {
    const lines = await new GroupStory().runInput(
      `A commits ${'t-0=9 t-1=8 u-0=7 '.repeat(50)} t-0=1`,
    );
    expect(lines.filter((line) => line.startsWith('+'))).toEqual([
      '+ offset g t-0 1',
      '+ offset g t-1 8',
      '+ offset g u-0 7',
    ]);
  });

  test('stores an expiration time that fits into 64 bits', async () => {
    const { runInput, machine } = new GroupStory();
    await runInput(`A commits t-0=1 retention=${2n ** 63n - 2n}`);
    expect(machine.state.offsets.get('g', 't', 0)?.expireTimestampMs).toBe(2n ** 63n - 1n);
  });
});

describe('a share group', () => {
  const key = { groupId: 'g' };
  const initializedTopics = [{ topicId: ZERO_UUID, topicName: 't', partitions: [0] }];
  const records: GroupRecord[] = [
    { type: 'ShareGroupMetadata', key, value: { epoch: 1, metadataHash: 0n } },
    {
      type: 'ShareGroupStatePartitionMetadata',
      key,
      value: { initializedTopics, initializingTopics: [], deletingTopics: [] },
    },
  ];

  test('rejects JoinGroup and OffsetDelete', async () => {
    const { runInput } = await storyOf(...records);
    expect(await runInput('A joins')).toContain('A joins: INCONSISTENT_GROUP_PROTOCOL');
    expect(await runInput('A forgets t-0')).toContain('A forgets: GROUP_ID_NOT_FOUND');
  });

  test('is loaded together with classic groups', async () => {
    const { runInput } = await storyOf(...records);
    await runInputs(
      runInput,
      'A joins version=3 group=h',
      'A syncs group=h',
      'coordinator restarts',
    );
    expect(await runInput('time 10s')).toContain('h is Empty 2 []');
  });

  test('is deleted only once it has no topics with state', async () => {
    const { runInput } = await storyOf(...records);
    expect(await runInput('X deletes')).toContain('X deletes: has-share-state');
    expect(await runInput('topic t')).toContain('topic t deleted: true');
    expect(await runInput('topic t')).toContain('topic t deleted: false');
    expect(await runInput('X deletes')).toContain('X deletes: 0');
  });
});

describe('a classic member of a consumer group', () => {
  test.each([
    ['east', 'east'],
    ['', null],
  ])('with the rack "%s" keeps its properties in both conversions', async (rack, rackId) => {
    const { runInput, machine } = new ConsumerStory();
    await runInputs(runInput, `A joins instance=a rack=${rack}`, 'A syncs A=t:0+1+2+3');
    const before = machine.soft.classicGroup('g')?.members.get('a-1');
    await runInput('B enters');
    expect(machine.decider.consumer.find('g')?.members.get('a-1')).toMatchObject({
      instanceId: 'a',
      rackId,
      clientId: 'A',
      clientHost: '/127.0.0.1',
      rebalanceTimeoutMs: 15_000,
    });
    await runInput('B exits');
    const after = machine.soft.classicGroup('g')?.members.get('a-1');
    expect(after).toEqual({ ...before, assignment: expect.any(Buffer) });
  });

  test.each([
    [0, 0],
    [2, 2],
    [99, 3],
  ])('that subscribes with version %i gets an assignment of version %i', (version, expected) => {
    const supportedProtocols = [{ name: 'range', metadata: Buffer.from([0, version]) }];
    const classicMemberMetadata = { sessionTimeoutMs: 10_000, supportedProtocols };
    const member = { ...newMember('A'), classicMemberMetadata };
    expect(classicAssignment(member, [], MetadataImage.empty).readInt16BE(0)).toBe(expected);
  });
});
