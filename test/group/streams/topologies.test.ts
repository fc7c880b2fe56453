/** How the broker lays out a topology, and which requests it rejects outright. */
import { layoutOf } from '../../../src/group/streams/layout';
import {
  checkHeartbeat,
  checkSize,
  type StreamsHeartbeatRequest,
} from '../../../src/group/streams/request';
import { Topology } from '../../../src/group/streams/topology';
import { ApiError, errorName } from '../../../src/protocol/errors';
import { streamsJoin, topologyOf } from '../../support/topologies';

/** The name of a source topic ends with its size. `others` are the internal topics that exist. */
function outcomeOf(text: string, others: Readonly<Record<string, number>> = {}): string {
  const sizeOf = (name: string) =>
    others[name] ?? (Number(/^[a-q](\d+)$/.exec(name)?.[1]) || undefined);
  const { problem, missingTopics, taskCounts } = layoutOf(new Topology(topologyOf(text)), sizeOf);
  if (problem instanceof ApiError) return `${errorName(problem.code)} ${problem.message}`;
  const missing = missingTopics.map(({ name, partitions }) => `${name}:${partitions}`);
  if (missing.length > 0) return `create ${missing.sort().join(' ')}`;
  return problem
    ? `${problem.statusCode} ${problem.statusDetail}`
    : `tasks ${[...taskCounts.values()]}`;
}

describe('the layout of a topology', () => {
  test.each([
    ['a task for each partition of the largest input', 'a2,b5|c3', 'tasks 5,3'],
    ['changelogs of that size', 'a2,b5,+s,+u', 'create s:5 u:5'],
    ['repartition topics as large as their writers', '<u,+s|<r,>u|a2,b5,>r', 'create r:5 s:5 u:5'],
    ['a fixed size, also further down', 'a2,>r|<r:7,>u|<u', 'create r:7 u:7'],
    ['the size of a joined source', 'a2,>r|b5,<r,&,+s', 'create r:5 s:5'],
    ['the largest of joined repartition topics', 'a2,>r|b5,>u|<r,<u,&', 'create r:5 u:5'],
    ['a fixed size before the largest', 'a2,>r|b5,>u|<r:3,<u,&', 'create r:3 u:3'],
    ['tasks up to the limit', 'a12500,b1', 'tasks 12500'],
    ['the size of the first of two writers', 'a2,>r|b5,>r|<r', 'create r:2'],
    ['a fixed size that equals that of a joined source', 'a2,b2,<r:2,&', 'create r:2'],
    ["Kafka's order, which ends a pass before the next", '<r,>u|a2,>r|b5,>u|<u', 'create r:2 u:5'],
    ['a loop that a source resolves', 'a2,<r,>r', 'create r:2'],
    ["Kafka's order, in which a later input does not count", 'a2,<r,>u|b5,>r|<u', 'create r:5 u:2'],
    ["Kafka's order, in which an earlier input counts", 'b5,>r|a2,<r,>u|<u', 'create r:5 u:5'],
  ])('has %s', (_, text, outcome) => {
    expect(outcomeOf(text)).toBe(outcome);
  });

  test.each([
    ['a2,b5,&', '2 The co-partitioned topics need equal partition counts, not a2=2, b5=5.'],
    [
      'a2,>r,>u|<r:3,<u:4,&',
      '2 The co-partitioned topics need equal partition counts, not r=3, u=4.',
    ],
    ['a2,<r:3,&', '2 The topology gives the repartition topic r 3 partitions, but it needs 2'],
    ['a2,b5,&|missing', '1 Source topics missing are missing.'],
    ['z,x|y,x', '1 Source topics x, y, z are missing.'],
    ['b5,a2,<r:3,&', 'not a2=2, b5=5.'],
    ['a2,>v|<r:3,<u:4,<v,&', 'not r=3, u=4, v=2.'],
    ['a2,>r|<r,<u', 'Subtopology 1 reads a repartition topic to which no subtopology writes'],
    ['a2,>r|<u,>r,>u', 'No input of subtopology 1 has a known partition count'],
    ['a25000|b1', '2 The tasks would read 25001 partitions'],
    ['a2|+s', 'STREAMS_INVALID_TOPOLOGY Subtopology 1 must read at least one topic.'],
    ['<r:2147483647', '2 The tasks would read 2147483647 partitions; the limit is 25000.'],
    ['a20000,b1', '2 The tasks would read 40000 partitions'],
  ])('of %s has a problem', (text, problem) => {
    expect(outcomeOf(text)).toContain(problem);
  });

  test('needs internal topics of the right size', () => {
    expect(outcomeOf('a2,>r|<r,+s', { r: 2, s: 2 })).toBe('tasks 2,2');
    expect(outcomeOf('a2,>r|<r,+s', { r: 3 })).toMatch(
      /^2 The internal topic r has 3 partitions, but the topology needs 2/,
    );
  });

  test("lists missing topics in the order of Kafka's hash map", () => {
    const { problem } = layoutOf(new Topology(topologyOf('t,+b,+a,+p')), (name) =>
      name === 't' ? 1 : undefined,
    );
    expect(problem).toMatchObject({ statusDetail: 'Internal topics are missing: p, a, b' });
  });

  test('depends on all topics that it reads or writes', () => {
    expect(new Topology(topologyOf('t,>r|t,<u,+s')).topics).toEqual(['t', 'r', 'u', 's']);
  });

  test('is found for the longest chain, and rejected for the longest loop', () => {
    const chain = Array.from({ length: 1999 }, (_, at) => `<r${at + 1},>r${at}`).join('|');
    expect(outcomeOf(`${chain}|a2,>r1999`).match(/:2\b/g)).toHaveLength(1999);
    expect(outcomeOf(`${chain}|<r0,>r1999`)).toContain('Check the topology for a cycle');
  });
});

describe('a heartbeat is rejected', () => {
  const many = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);
  const later = { memberEpoch: 2, topology: null };
  const task = { subtopologyId: '0', partitions: [0] };
  const offset = { subtopologyId: '0', partition: 0, offset: 0n };
  const changed = (change: object) => {
    const subtopologies = topologyOf('t').subtopologies.map((one) => ({ ...one, ...change }));
    return { topology: { epoch: 0, subtopologies } };
  };
  const refusalOf = (change: Partial<StreamsHeartbeatRequest>): string => {
    const request = { ...streamsJoin('t'), ...change };
    try {
      checkSize(request);
      checkHeartbeat(request);
      return 'accepted';
    } catch (error) {
      return `${errorName((error as ApiError).code)} ${(error as ApiError).message}`;
    }
  };

  test.each<[string, Partial<StreamsHeartbeatRequest>]>([
    ["MemberId can't be empty.", { memberId: ' ' }],
    ["GroupId can't be empty.", { groupId: '' }],
    ["InstanceId can't be empty.", { instanceId: '' }],
    ["RackId can't be empty.", { rackId: '' }],
    ['-3 is not a member epoch', { ...later, memberEpoch: -3 }],
    ['Only a static member can leave', { ...later, memberEpoch: -2 }],
    ['To join, send a rebalance timeout', { rebalanceTimeoutMs: -1 }],
    ['To join, send an empty list of ActiveTasks', { activeTasks: [task] }],
    ['To join, send an empty list of WarmupTasks', { warmupTasks: null }],
    ['To join, send the topology', { topology: null }],
    ['Send the topology with member epoch 0, not 2', { memberEpoch: 2 }],
    ['Send the active, standby and warm-up tasks together', { ...later, standbyTasks: null }],
    ['A streams group cannot read a pattern', changed({ sourceTopicRegex: ['.*'] })],
    ['There are 25001 tasks', { ...later, activeTasks: many(25_001, task) }],
    ['To join, send an empty list of StandbyTasks', { standbyTasks: [task] }],
    [
      'There are 25001 tasks',
      {
        standbyTasks: [{ ...task, partitions: many(25_000, 0) }],
        warmupTasks: [{ ...task, partitions: [] }],
      },
    ],
    ['There are 25001 task offsets', { taskOffsets: many(25_001, offset) }],
    ['There are 25001 task offsets', { taskEndOffsets: many(25_001, offset) }],
    ['There are 256 characters', { activeTasks: [{ ...task, subtopologyId: 'x'.repeat(256) }] }],
    ['There are 101 client tags', { clientTags: many(101, { key: '', value: '' }) }],
    ['There are 256 characters', changed({ subtopologyId: 'x'.repeat(256) })],
  ])('with INVALID_REQUEST: %s', (message, change) => {
    expect(refusalOf(change)).toContain(`INVALID_REQUEST ${message}`);
  });

  const group = { sourceTopics: [1], sourceTopicRegex: [], repartitionSourceTopics: [] };
  const changelog = { name: 's', partitions: 0, topicConfigs: [{ key: 'k', value: 'vv' }] };
  const otherTopics = { repartitionSinkTopics: ['r'], stateChangelogTopics: [changelog] };
  const twice = [...topologyOf('t').subtopologies, ...topologyOf('u').subtopologies];
  test.each<[string, Partial<StreamsHeartbeatRequest>]>([
    ['The changelog s gets a partition per task', { topology: topologyOf('t,+s:2') }],
    ['Topic r has a negative', { topology: topologyOf('<r:-1') }],
    ['The epoch of the topology is negative', { topology: topologyOf('t', -1) }],
    ['Two subtopologies have the id 0', { topology: { epoch: 0, subtopologies: twice } }],
    ['A copartition group', changed({ copartitionGroups: [group] })],
    [
      'A copartition group',
      changed({
        copartitionGroups: [
          { ...group, sourceTopics: [0] },
          { ...group, sourceTopics: [0, 1] },
        ],
      }),
    ],
    [
      'A copartition group',
      changed({
        copartitionGroups: [{ ...group, sourceTopics: [], repartitionSourceTopics: [0] }],
      }),
    ],
    [
      'There are 10005 topics',
      changed({ ...otherTopics, sourceTopics: many(10_000, 't'), copartitionGroups: [group] }),
    ],
    [
      'There are 1000005 characters',
      changed({ ...otherTopics, sourceTopics: ['t'.repeat(1_000_000)] }),
    ],
    ['There are 2001 subtopologies', { topology: topologyOf(many(2001, 't').join('|')) }],
    ['There are 1020000 characters', changed({ sourceTopics: many(51, 't'.repeat(20_000)) })],
    ['There are 10001 topics', changed({ sourceTopics: many(10_001, 't') })],
  ])('with STREAMS_INVALID_TOPOLOGY: %s', (message, change) => {
    expect(refusalOf(change)).toContain(`STREAMS_INVALID_TOPOLOGY ${message}`);
  });

  test.each<[string, Partial<StreamsHeartbeatRequest>]>([
    ['a topology with all kinds of topics', { topology: topologyOf('t,>r,>u|v,<r,<u:2,+s,&') }],
    ['a join of source topics only', { topology: topologyOf('t,u,&') }],
    ['a topology without subtopologies', { topology: { epoch: 0, subtopologies: [] } }],
    ['a size at the limit', { clientTags: many(100, { key: '', value: '' }) }],
    ['all lists of tasks', { ...later, activeTasks: [task] }],
    ['no list of tasks', { ...later, activeTasks: null, standbyTasks: null, warmupTasks: null }],
    ['a static member that leaves', { ...later, memberEpoch: -2, instanceId: 'a' }],
  ])('but not for %s', (_, change) => {
    expect(refusalOf(change)).toBe('accepted');
  });
});
