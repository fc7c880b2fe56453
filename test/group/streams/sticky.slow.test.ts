/** The assignor of streams groups. */
import {
  assignTasks,
  type StickyInput,
  type StickyMember,
} from '../../../src/group/streams/sticky';
import { tasksOf } from '../../../src/group/streams/tasks';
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
