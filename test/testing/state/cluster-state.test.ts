/** The order of the steps of `reset`, `snapshot`, `restore` and `advanceTime`, with fake parts. */
import type { Uuid } from '../../../src/base/ids';
import { wallMs } from '../../../src/base/times';
import type { TestableNode } from '../../../src/broker/testable-node';
import type { MemoryAccount } from '../../../src/platform/disk/memory-account';
import type { TestCluster } from '../../../src/testing/cluster';
import { advanceTime, parseDuration } from '../../../src/testing/state/advance-time';
import { BrokerTime } from '../../../src/testing/state/broker-time';
import { ClusterState } from '../../../src/testing/state/cluster-state';
import { changeAll, type StatePart } from '../../../src/testing/state/part';
import { createParts } from '../../../src/testing/state/parts';
import { finishExpiry, RunningNodes } from '../../../src/testing/state/running-nodes';
import { SnapshotStore } from '../../../src/testing/state/snapshot-store';
import { TestWorld } from '../../support/world';

jest.mock('../../../src/testing/state/parts', () => ({ createParts: jest.fn() }));
// Otherwise an operation that a failed test leaves behind would keep Jest from exiting.
jest.mock('../../../src/platform/clock/keep-alive', () => ({
  keepProcessAlive: (operation: () => unknown) => operation(),
}));

/** Room for 1000 bytes, of which the snapshots may take a quarter. */
function createMemory() {
  const memory = {
    limitBytes: 1000,
    limitMessage: 'Free some memory.',
    usedBytes: 0,
    hasRoomFor: (bytes: number): boolean => memory.usedBytes + bytes <= memory.limitBytes,
    add(bytes: number) {
      memory.usedBytes += bytes;
    },
  };
  return memory as typeof memory & MemoryAccount;
}

/** A cluster of two fake nodes and two fake parts, which record what happens in `events`. */
function setUp(overrides: Partial<TestCluster> = {}) {
  const world = new TestWorld();
  const platform = world.machine('broker');
  const events: string[] = [];
  const record = (event: string) => () => void events.push(event);
  /** Takes some time, so that a missing `await` changes the order of the events. */
  const work = async (event: string) => {
    events.push(event);
    await platform.clock.sleep(5);
    events.push(`${event} done`);
  };

  const createPart = (name: string) => ({
    initial: `initial ${name}`,
    value: `first ${name}`,
    findBlocker: jest.fn<string | undefined, []>(),
    findRestoreBlocker: jest.fn<string | undefined, []>(),
    save() {
      return this.value;
    },
    prepare: jest.fn((saved: string, _shouldKeep: (topic: string) => boolean) =>
      work(`prepare ${saved}`),
    ),
    restore: jest.fn((saved: string) => work(`restore ${saved}`)),
    advanceOnce: (durationMs: number) => work(`${name} once ${durationMs}`),
    advance: jest.fn((stepMs: number) => work(`${name} advance ${stepMs}`)),
    runDueTasks: () => work(`${name} tasks`),
  });
  const [a, b] = [createPart('a'), createPart('b')];
  jest.mocked(createParts).mockReturnValue([a, b]);

  const fencedNodes = new Set<number>();
  const image = {
    broker: (nodeId: number) => ({ isFenced: fencedNodes.has(nodeId) }),
    topicByName: (name: string) => ({ name }),
    aclsById: new Map(),
  };
  const log = { topic: 't', endOffset: 1, sizeInBytes: 10 };
  const registration = { replicas: [1, 2], isr: [1, 2] };
  const createNode = (nodeId: number) => ({
    nodeId,
    quorum: { metadata: { image } },
    replicas: { all: () => [{ topic: 't', index: 0, isLeader: nodeId === 2, log, registration }] },
    brokerRole: { ensureGroups: () => ({ terms: new Map() }) },
    services: { clock: platform.clock, settings: new Map([['connections.max.idle.ms', 100]]) },
    connections: ['broker', 'controller'].map((listenerType) => ({
      session: { listenerType },
      destroy: record(`close ${listenerType} connection of ${nodeId}`),
    })),
  });
  const nodes = [createNode(1), createNode(2)];
  const consumers = {
    possiblyClosedConnections: [] as object[],
    reconnectingTopicsByGroup: new Map(),
    members: { connected: [], reconnecting: [] },
  };
  const memory = createMemory();
  const cluster = {
    platform,
    memory,
    connectedBrokers: nodes,
    initialMetadata: { image },
    clients: {},
    repair: () => work('repair'),
    ownRegistry: { deleteSubjects: () => work('delete subjects') },
    traffic: {
      consumers,
      topicsBeforeTest: new Set(['old']),
      resetHelpers: record('remove faults'),
      reset: record('reset traffic'),
      removeStage: record('remove stage'),
      setupWrites: { onSnapshotOrReset: record('forget setup writes') },
      journal: { clear: record('clear journal') },
    },
    ...overrides,
  } as unknown as TestCluster;
  const state = new ClusterState(cluster, {
    beforeReset: (quietMs) => work(`idle ${quietMs}`),
    beforeSnapshot: () => work('idle before snapshot'),
  });

  /** Resolves when the operation has ended. */
  const run = <T>(operation: Promise<T>) => world.outcome(operation);
  const fakes = { a, b, nodes, consumers, memory, log, registration, fencedNodes };
  return { world, state, events, run, ...fakes };
}
type Fixture = ReturnType<typeof setUp>;

const done = (event: string) => [event, `${event} done`];
const together = (...names: string[]) => [...names, ...names.map((name) => `${name} done`)];

describe('a reset', () => {
  test('finishes each step before the next, but restores all parts in one turn', async () => {
    const { state, events, run } = setUp();
    await run(state.reset({ quietPeriod: 7, deleteSubjects: true }));
    expect(events).toEqual([
      ...done('repair'),
      'remove faults',
      ...done('idle 7'),
      'reset traffic',
      'forget setup writes',
      ...done('prepare initial a'),
      ...done('prepare initial b'),
      ...together('restore initial a', 'restore initial b'),
      'remove stage',
      'clear journal',
      ...done('delete subjects'),
    ]);
  });

  test('deletes subjects only on request, and never those of an external registry', async () => {
    const { state, events, run } = setUp();
    await run(state.reset());
    expect(events).not.toContain('delete subjects');

    const external = setUp({ ownRegistry: undefined, registryUrl: 'http://registry' });
    await expect(external.state.reset({ deleteSubjects: true })).rejects.toThrow('external');
    expect(external.events).toEqual([]);
  });

  test.each([
    [undefined, ['old', 'new']],
    ['new', ['old']],
    [true, []],
  ] as const)('with deleteTopics: %s keeps the topics %j', async (deleteTopics, kept) => {
    const { state, a, run } = setUp();
    await run(state.reset(deleteTopics === undefined ? {} : { deleteTopics }));
    expect(['old', 'new'].filter((topic) => a.prepare.mock.lastCall?.[1](topic))).toEqual(kept);
  });

  /** Each row blocks the reset, and returns a function that lets it continue. */
  const BLOCKERS: [string, string | undefined, (fixture: Fixture) => () => unknown][] = [
    [
      'a connection may have closed',
      undefined,
      ({ consumers }) => {
        consumers.possiblyClosedConnections = [{}];
        return () => consumers.possiblyClosedConnections.pop();
      },
    ],
    [
      'a node is fenced',
      'remove faults',
      ({ fencedNodes }) => {
        fencedNodes.add(2);
        return () => fencedNodes.clear();
      },
    ],
    [
      'a part is not ready',
      'remove faults',
      ({ b }) => {
        b.findBlocker.mockReturnValue('b is loading');
        return () => b.findBlocker.mockReset();
      },
    ],
    [
      'a part cannot be restored',
      'prepare initial b done',
      ({ b }) => {
        b.findRestoreBlocker.mockReturnValue('b is being written');
        return () => b.findRestoreBlocker.mockReset();
      },
    ],
    [
      'a part is not ready after the preparation',
      'prepare initial b done',
      ({ a, b }) => {
        a.prepare.mockImplementation(async () => void b.findBlocker.mockReturnValue('no leader'));
        return () => b.findBlocker.mockReset();
      },
    ],
    [
      'a replica is not in sync',
      'prepare initial b done',
      ({ registration }) => {
        registration.isr.pop();
        return () => registration.isr.push(2);
      },
    ],
    [
      'a part loads its restored state',
      'restore initial b done',
      ({ a }) => {
        a.restore.mockImplementation(async () => void a.findBlocker.mockReturnValue('loading'));
        return () => a.findBlocker.mockReset();
      },
    ],
  ];

  test.each(BLOCKERS)('waits while %s', async (_reason, lastEvent, block) => {
    const fixture = setUp();
    const unblock = block(fixture);
    const reset = fixture.state.reset();
    await fixture.world.advance(100);
    expect(fixture.events.at(-1)).toBe(lastEvent);
    unblock();
    await fixture.world.outcome(reset, 100);
  });

  test('gives up on a connection that stays unread', async () => {
    const { state, consumers, events, world } = setUp();
    consumers.possiblyClosedConnections = [{}];
    await world.outcome(state.reset());
    expect(events.at(-1)).toBe('clear journal');
  });

  test('that fails removes its stage, and does not block the next operation', async () => {
    const { state, b, events, run } = setUp();
    b.restore.mockRejectedValueOnce(new Error('b has failed'));
    await expect(run(state.reset())).rejects.toThrow('b has failed');
    expect(events).toContain('remove stage');
    await run(state.reset());
  });
});

describe('a snapshot', () => {
  test('gives each part back what it has saved, and keeps no other topic', async () => {
    const { state, a, b, events, run } = setUp();
    const first = await run(state.snapshot());
    expect(events).toEqual([...done('idle before snapshot'), 'forget setup writes']);
    [a.value, b.value] = ['second a', 'second b'];
    const second = await run(state.snapshot());

    for (const snapshot of [first, second, first]) await run(state.restore(snapshot));
    expect(b.restore.mock.calls).toEqual([['first b'], ['second b'], ['first b']]);
    expect(a.prepare.mock.calls.map(([saved]) => saved)).toEqual([
      'first a',
      'second a',
      'first a',
    ]);
    expect(a.prepare.mock.lastCall?.[1]('old')).toBe(false);
  });

  test('waits until all parts are ready', async () => {
    const { state, a, b, world, run } = setUp();
    b.findBlocker.mockReturnValue('b is loading');
    const snapshot = state.snapshot();
    await world.advance(50);
    a.value = 'later a';
    b.findBlocker.mockReset();
    await run(state.restore(await run(snapshot)));
    expect(a.restore.mock.calls).toEqual([['later a']]);
  });

  test("takes the memory of the leaders' logs, and its restore that of all replicas", async () => {
    const { state, a, memory, log, run } = setUp();
    log.sizeInBytes = 251;
    await expect(run(state.snapshot())).rejects.toThrow('The topics have 251 bytes');
    log.sizeInBytes = 200;
    const snapshot = await run(state.snapshot());
    expect(memory.usedBytes).toBe(200);

    // Each of the two replicas grows by 150 bytes.
    log.sizeInBytes = 50;
    memory.usedBytes = 701;
    await expect(run(state.restore(snapshot))).rejects.toThrow('restore: the records do not fit');
    expect(a.prepare).not.toHaveBeenCalled();
    memory.usedBytes = 700;
    await run(state.restore(snapshot));
  });
});

test('operations that overlap run one after another', async () => {
  const [alone, overlapping] = [setUp(), setUp()];
  const listOperations = async ({ state, run }: Fixture) => {
    const snapshot = await run(state.snapshot());
    return [
      () => state.reset(),
      () => state.advanceTime(1),
      () => state.snapshot(),
      () => state.restore(snapshot),
    ] as (() => Promise<unknown>)[];
  };
  for (const operation of await listOperations(alone)) await alone.run(operation());
  const operations = await listOperations(overlapping);
  await overlapping.run(Promise.all(operations.map((operation) => operation())));

  // A snapshot reports to the traffic only after the next operation has begun.
  const listSteps = ({ events }: Fixture) => events.filter((event) => !event.startsWith('forget'));
  expect(listSteps(overlapping)).toEqual(listSteps(alone));
});

describe('advanceTime', () => {
  const step = (stepMs: number) => [
    ...together(`a advance ${stepMs}`, `b advance ${stepMs}`),
    ...done('a tasks'),
    ...done('b tasks'),
  ];

  test('does the work that is due, closes idle connections, and then moves', async () => {
    const { state, b, events, run } = setUp();
    await run(state.advanceTime('100ms', { sessions: true }));
    expect(events).toEqual([
      ...step(0),
      ...together('a once 100', 'b once 100'),
      'close broker connection of 1',
      'close broker connection of 2',
      ...step(100),
    ]);
    expect(b.advance).toHaveBeenLastCalledWith(100, { endsSessions: true });
  });

  test.each([
    ['without the option sessions', 100, {}, 100],
    ['before the idle limit', 99, { sessions: true }, 100],
    ['without an idle limit', 100, { sessions: true }, -1],
  ])('closes no connection %s', async (_name, durationMs, options, maxIdleMs) => {
    const { state, nodes, events, run } = setUp();
    for (const { services } of nodes) services.settings.set('connections.max.idle.ms', maxIdleMs);
    await run(state.advanceTime(durationMs, options));
    expect(events.filter((event) => event.startsWith('close'))).toEqual([]);
  });

  test('makes progress although a deadline is overdue', async () => {
    const { state, a, run } = setUp();
    Object.assign(a, { listDeadlines: () => [50, -5] });
    await run(state.advanceTime(2));
    expect(a.advance.mock.calls.map(([stepMs]) => stepMs)).toEqual([0, 1, 1]);
  });

  test.each([
    ['a advance 0', 'b advance 0 done'],
    ['a tasks', 'a tasks done'],
    ['b tasks', 'b tasks done'],
    ['a once 9', 'b once 9 done'],
  ])('waits for a part that is not ready after the step "%s"', async (trigger, lastEvent) => {
    const { state, b, events, world, run } = setUp();
    b.findBlocker.mockImplementation(() => (events.includes(trigger) ? 'no leader' : undefined));
    const advance = state.advanceTime(9);
    await world.advance(100);
    expect(events.at(-1)).toBe(lastEvent);
    b.findBlocker.mockReset();
    await run(advance);
  });

  test('takes a number of milliseconds or a string with units, and one option', async () => {
    const durations = [0, 250.4, '5ms', '1.5s', '1h 30m', '1w1d'].map(parseDuration);
    expect(durations).toEqual([0, 250, 5, 1500, 5_400_000, 8 * 86_400_000]);
    const wrongStrings = ['', '5', '-1d', '8 days', '999999w'];
    for (const wrong of [...wrongStrings, -1, Number.NaN, Infinity, null, undefined]) {
      expect(() => parseDuration(wrong)).toThrow('is not a duration');
    }
    const misspelled = setUp().state.advanceTime(1, { session: true } as never);
    await expect(misspelled).rejects.toThrow('sessions');
  });
});

test('time stops at each deadline, and tasks run when all parts have advanced', async () => {
  const events: string[] = [];
  const partWith = (name: string, deadlineMs: number): StatePart<undefined> => {
    let nowMs = 0;
    return {
      initial: undefined,
      save: () => undefined,
      restore: () => undefined,
      listDeadlines: () => (nowMs < deadlineMs ? [deadlineMs - nowMs] : []),
      async advance(stepMs) {
        await Promise.resolve();
        nowMs += stepMs;
      },
      runDueTasks: () => void events.push(`${name} ${nowMs}`),
    };
  };
  const nodes = new RunningNodes(() => [], new TestWorld().machine('broker').clock);
  await advanceTime(nodes, [partWith('a', 70), partWith('b', 30)], 100, { endsSessions: false });
  expect(events).toEqual([0, 30, 70, 100].flatMap((atMs) => [`a ${atMs}`, `b ${atMs}`]));
});

test('a part that throws does not keep the others from changing', async () => {
  const parts = [{ initial: 1 }, { initial: 2 }] as StatePart[];
  const change = jest.fn().mockImplementationOnce(() => {
    throw new Error('the first has failed');
  });
  await expect(changeAll(parts, change)).rejects.toThrow('the first has failed');
  expect(change.mock.calls).toEqual([[parts[0]], [parts[1]]]);
});

describe('RunningNodes', () => {
  function createNodes() {
    const world = new TestWorld();
    const { clock } = world.machine('broker');
    const running = [{ nodeId: 1 }, { nodeId: 2 }] as TestableNode[];
    const listRunning = jest.fn(() => running);
    return { world, clock, running, listRunning, nodes: new RunningNodes(listRunning, clock) };
  }

  test('names the blocker when it gives up, and does not run the action', async () => {
    const { world, nodes } = createNodes();
    const action = jest.fn();
    const outcome = world.outcome(nodes.runWhenReady(() => 'node 2 is fenced', action));
    await expect(outcome).rejects.toThrow(/not ready within 30.*: node 2 is fenced\./);
    expect(action).not.toHaveBeenCalled();
  });

  test('waits for all tasks, and then stops watching the nodes', async () => {
    const { world, clock, nodes, listRunning } = createNodes();
    const onLastTask = jest.fn();
    await world.outcome(nodes.waitForTasks([clock.sleep(1), clock.sleep(35).then(onLastTask)]));
    expect(onLastTask).toHaveBeenCalled();
    listRunning.mockClear();
    await world.advance(100);
    expect(listRunning).not.toHaveBeenCalled();
  });

  test('stops waiting for tasks when one fails, or when a node stops', async () => {
    const { world, nodes, running } = createNodes();
    const endless = new Promise(() => undefined);
    const failure = Promise.reject(new Error('cannot write'));
    await expect(nodes.waitForTasks([endless, failure])).rejects.toThrow('cannot write');

    const waiting = nodes.waitForTasks([endless]);
    await world.advance(35);
    running.pop();
    await expect(world.outcome(waiting)).rejects.toThrow('Node 2 was stopped or paused');
    running.pop();
    expect(() => nodes.brokers).toThrow('No broker is running');
  });
});

test.each([
  ['is complete', ['x', 'y', undefined, 'z'], 3],
  ['makes no progress', ['x', 'x', 'z'], 2],
])('a scan for expired entries continues until it %s', (_name, positions, firings) => {
  const expireNow = jest.fn();
  finishExpiry({ expireNow } as never, 'scan', () => positions[expireNow.mock.calls.length - 1]);
  expect(expireNow.mock.calls).toEqual(Array(firings).fill(['scan']));
});

describe('SnapshotStore', () => {
  const stateOf = (sizeInBytes: number) => ({ byPart: new Map(), sizeInBytes, replicatedBytes: 0 });

  test('drops the least recently used snapshots beyond its size, and frees their memory', () => {
    const memory = createMemory();
    const store = new SnapshotStore(memory);
    store.add('used', stateOf(100));
    store.add('unused', stateOf(120));
    store.use('used');
    store.add('new', stateOf(150));
    expect(memory.usedBytes).toBe(250);
    expect(['used', 'new'].map((id) => store.use(id).sizeInBytes)).toEqual([100, 150]);
    expect(() => store.use('unused')).toThrow('no such snapshot');
  });

  test('keeps 100 snapshots', () => {
    const store = new SnapshotStore(undefined);
    for (let size = 0; size <= 100; size++) store.add(`${size}`, stateOf(size));
    expect(() => store.use('0')).toThrow('no such snapshot');
    expect(store.use('1').sizeInBytes).toBe(1);
  });

  test('needs no memory for the bytes that older snapshots will free', () => {
    const memory = createMemory();
    const store = new SnapshotStore(memory);
    store.add('old', stateOf(200));
    memory.usedBytes = 950;
    store.checkRoomToSave(250);
    memory.usedBytes = 951;
    expect(() => store.checkRoomToSave(250)).toThrow('snapshot: the records do not fit');
    memory.usedBytes = 2000;
    store.checkRoomToSave(0);
  });
});

describe('BrokerTime', () => {
  const partition = { topicId: 'id' as Uuid, partition: 1 };

  /** Offsets 0 and 1 are written before a jump by 100 ms, and 2 to 4 before one by 30 ms. */
  function jumpTwice() {
    let realMs = 1000;
    const { clock } = new TestWorld().machine('broker');
    const time = new BrokerTime({ ...clock, wallMs: () => wallMs(realMs) });
    time.jump(100, [{ ...partition, startOffset: 0, endOffset: 2 }]);
    realMs = 1010;
    time.jump(30, [{ ...partition, startOffset: 0, endOffset: 5 }]);
    realMs = 1020;
    return time;
  }

  test('adds to a timestamp how far the clock was ahead when the record was written', () => {
    const time = jumpTwice();
    expect(time.clock.wallMs()).toBe(1150);
    const offsets = [1, 2, 4, 5];
    const times = offsets.map((offset) => time.toBrokerTime(partition, offset, 990));
    expect(times).toEqual([990, 1090, 1090, 1120]);
    const appendTimes = offsets.map((offset) => time.getLatestAppendTime(partition, offset));
    expect(appendTimes).toEqual([999, 1109, 1109, 1150]);
    expect(time.toBrokerTime({ ...partition, partition: 0 }, 1, 990)).toBe(1120);
  });

  test('leaves a timestamp that already has the time of the brokers', () => {
    const time = jumpTwice();
    expect([1010, 1011].map((ms) => time.toBrokerTime(partition, 2, ms))).toEqual([1110, 1011]);
    expect([1020, 1021].map((ms) => time.toBrokerTime(partition, 5, ms))).toEqual([1150, 1021]);
  });

  test('forgets the periods of deleted records, without changing a saved state', () => {
    const time = jumpTwice();
    const saved = time.save();
    const listEnds = () => time.listPeriods(partition).map(({ endOffset }) => endOffset);
    time.jump(1, [{ ...partition, startOffset: 0, endOffset: 6 }]);
    time.jump(1, [{ ...partition, startOffset: 6, endOffset: 6 }]);
    expect(time.listPeriods(partition)).toEqual([{ endOffset: 6, aheadMs: 130, endedAtMs: 1150 }]);
    time.jump(1, []);
    expect(listEnds()).toEqual([]);
    time.restore(saved);
    expect([time.aheadMs, listEnds()]).toEqual([130, [2, 5]]);
  });
});
