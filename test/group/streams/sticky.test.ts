/** The assignor of streams groups. */
import {
  assignTasks,
  type StickyInput,
  type StickyMember,
  stepsOf,
} from '../../../src/group/streams/sticky';
import { listsOf, tasksOf } from '../../../src/group/streams/tasks';
import { seededRandom } from '../../support/seeded-random';

const memberOf = (memberId: string, processId = memberId): StickyMember => ({
  memberId,
  instanceId: null,
  processId,
  target: undefined,
  offsets: new Map(),
});

/** The same input with the new targets. */
function assigned(input: StickyInput): StickyInput {
  const targets = new Map(assignTasks(input).map((one) => [one.memberId, one.target]));
  const members = input.members.map((one) => ({
    ...one,
    target: targets.get(one.memberId) ?? one.target,
  }));
  return { ...input, members };
}

const activeOf = ({ target }: StickyMember) => tasksOf(target?.activeTasks ?? []);
const standbyOf = ({ target }: StickyMember) => tasksOf(target?.standbyTasks ?? []);
const stateful = (id: string, taskCount: number) => ({ id, taskCount, isStateful: true });

test('each process gets some tasks of each subtopology, by its number of threads', () => {
  const members = [memberOf('A', 'p'), memberOf('B', 'p'), memberOf('C')];
  const subtopologies = [stateful('0', 3), stateful('1', 3)];
  const { members: result } = assigned({ subtopologies, members, standbys: 0 });
  expect(result.map((one) => activeOf(one).map((task) => task[0]))).toEqual(
    members.map(() => ['0', '1']),
  );
});

test('the tasks of a member that leaves go to their standbys', () => {
  const members = [...'ABC'].map((id) => memberOf(id));
  const before = assigned({ subtopologies: [stateful('0', 6)], members, standbys: 2 });
  const after = assigned({ ...before, members: before.members.slice(1) });
  after.members.forEach((member, at) => {
    const earlier = before.members[at + 1] as StickyMember;
    expect(activeOf(member)).toEqual(expect.arrayContaining(activeOf(earlier)));
    expect(activeOf(member)).toHaveLength(3);
  });
});

test('a new process takes over standbys until the load is even', () => {
  const members = [memberOf('A'), memberOf('B')];
  const before = assigned({ subtopologies: [stateful('0', 12)], members, standbys: 1 });
  const after = assigned({ ...before, members: [...before.members, memberOf('C')] });
  expect(after.members.map((one) => standbyOf(one).length)).toEqual([4, 4, 4]);
});

test('a standby ranks before state on disk, and then the higher offset', () => {
  const withState = (id: string, offset: bigint) => ({
    ...memberOf(id),
    offsets: new Map([['0_0', { offset }]]),
  });
  const standbyTasks = [{ subtopologyId: '0', partitions: [0] }];
  const standby = { ...memberOf('S'), target: { activeTasks: [], standbyTasks, warmupTasks: [] } };
  const owner = (...members: StickyMember[]) =>
    assigned({ subtopologies: [stateful('0', 1)], members, standbys: 0 }).members.find(
      (one) => activeOf(one).length > 0,
    )?.memberId;
  expect(owner(memberOf('A'), withState('B', 1n), withState('C', 2n ** 62n))).toBe('C');
  expect(owner(withState('C', 9n), standby)).toBe('S');
});

/**
 * `p:0,s1,d2` is a thread of the process `p`. It has the active task 0, a standby of the task 1,
 * and state of the task 2 on disk.
 */
function parseThread(text: string, index: number): StickyMember {
  const [processId = '', words = ''] = text.split(':');
  const tasksWith = (prefix: string) =>
    words
      .split(',')
      .flatMap((word) => (word && word.slice(0, -1) === prefix ? `0_${word.at(-1)}` : []));
  return {
    ...memberOf(`m${index}`, processId),
    target: listsOf(tasksWith(''), tasksWith('s')),
    offsets: new Map(tasksWith('d').map((task) => [task, { offset: 1n }])),
  };
}

function formatThread(member: StickyMember): string {
  const tasks = [...activeOf(member), ...standbyOf(member).map((task) => `s${task}`)];
  return `${member.processId}:${tasks.join().replaceAll('0_', '')}`;
}

test.each([
  ['an owner keeps its task before it takes one for its state', 2, 0, 'p:1,s0 q:', 'p:1 q:0'],
  ['a better claim beats a lower load', 3, 0, 'p:d1 q:0,s1', 'p:2 q:0,1'],
  ['the lower load decides between equal claims', 3, 0, 'p:0,d1 q:d1', 'p:0,2 q:1'],
  ['the first thread wins at equal claims and loads', 1, 0, 'p:d0 q:d0', 'p:0 q:'],
  ['the load of the process counts before that of the thread', 2, 0, 'p:0 p:d1 q:d1', 'p:0 p: q:1'],
  ['the load of a process is per thread', 3, 0, 'p:0 p: q:1 q: q:', 'p:0 p: q:1 q:2 q:'],
  ['a new task goes to the idle thread of a process', 3, 0, 'p:0 p:', 'p:0,2 p:1'],
  ['a full thread gets no more', 6, 0, 'p:0 q:1,2 q:3,4 q:', 'p:0 q:1,2 q:3,4 q:5'],
  ['the thread decides between equal processes', 5, 0, 'p:0 q:1,2 q:', 'p:0,4 q:1,2 q:3'],
  ['a standby goes to state on disk', 1, 1, 'p:0 q: r:d0', 'p:0 q: r:s0'],
  ['a standby moves to an idle thread of its process', 2, 1, 'p:0,s1 p: q:1,s0', 'p:0 p:s1 q:1,s0'],
  ['a standby stays if the loads differ by one', 2, 1, 'p:0,s1 q:1 r:s0', 'p:0,s1 q:1 r:s0'],
])('%s', (_, taskCount, standbys, before, after) => {
  const members = before.split(' ').map(parseThread);
  const result = assigned({ subtopologies: [stateful('0', taskCount)], members, standbys });
  expect(result.members.map(formatThread).join(' ')).toBe(after);
  expect(assignTasks(result)).toEqual([]);
});

test('a member that loses tasks keeps some of each subtopology', () => {
  const subtopologies = [stateful('0', 2), stateful('1', 2)];
  const before = assigned({ subtopologies, members: [memberOf('A')], standbys: 0 });
  const after = assigned({ ...before, members: [...before.members, memberOf('B')] });
  expect(after.members.map((one) => activeOf(one).join())).toEqual(['0_0,1_0', '0_1,1_1']);
});

test('a group without members has no targets', () => {
  expect(assignTasks({ subtopologies: [stateful('0', 1)], members: [], standbys: 0 })).toEqual([]);
});

test('the estimated work grows with tasks, standbys, members and reported offsets', () => {
  const input = { subtopologies: [stateful('0', 1_000)], members: [memberOf('A')], standbys: 0 };
  const growthOf = (change: Partial<StickyInput>) =>
    stepsOf({ ...input, ...change }) - stepsOf(input);
  expect(growthOf({ subtopologies: [stateful('0', 2_000)] })).toBeGreaterThan(1_000);
  expect(growthOf({ standbys: 1 })).toBeGreaterThan(1_000);
  expect(growthOf({ members: new Array(64).fill(memberOf('A')) })).toBeGreaterThan(1_000);
  expect(growthOf({ members: [memberOf('A'), memberOf('B')] })).toBe(1);
  expect(growthOf({ members: [parseThread('p:d0,d1', 0)] })).toBe(2);
});

test('random groups are balanced, have all standbys (KAFKA-20899) and move few tasks', () => {
  const below = seededRandom('sticky');
  for (let round = 0; round < 40; round++) {
    const subtopologies = Array.from({ length: 1 + below(3) }, (_, id) => ({
      id: `s_${id}`,
      taskCount: 1 + below(12),
      isStateful: below(3) > 0,
    }));
    const all = subtopologies.flatMap(({ id, taskCount, isStateful }) =>
      Array.from({ length: taskCount }, (_, at) => ({ task: `${id}_${at}`, isStateful })),
    );
    let input: StickyInput = { subtopologies, members: [], standbys: below(3) };
    for (let step = 0; step < 8; step++) {
      const stayed = input.members.filter(() => below(6) > 0);
      input = assigned({ ...input, members: [...stayed, memberOf(`m${step}`, `p${below(4)}`)] });
      const { members, standbys } = input;
      const processes = new Set(members.map(({ processId }) => processId));
      const copies = Math.min(standbys, processes.size - 1);
      expect(members.flatMap(activeOf).sort()).toEqual(all.map(({ task }) => task).sort());
      expect(members.flatMap(standbyOf).sort()).toEqual(
        all.flatMap(({ task, isStateful }) => Array(isStateful ? copies : 0).fill(task)).sort(),
      );
      const places = members.flatMap((one) =>
        [...activeOf(one), ...standbyOf(one)].map((task) => `${one.processId} ${task}`),
      );
      expect(new Set(places).size).toBe(places.length);
      const counts = members.map((one) => activeOf(one).length);
      expect(Math.max(...counts) - Math.min(...counts)).toBeLessThan(2);
      // A member loses only the tasks that exceed its share.
      const kept = stayed.map((one, at) => {
        const now = activeOf(members[at] as StickyMember);
        return activeOf(one).filter((task) => now.includes(task)).length;
      });
      expect(kept).toEqual(
        stayed.map((one, at) => Math.min(activeOf(one).length, counts[at] ?? 0)),
      );
      expect(assignTasks(input).map(({ memberId }) => memberId)).toEqual([]);
    }
  }
});
