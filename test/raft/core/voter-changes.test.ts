import type { InboundResponse, QuorumRequest } from '../../../src/raft/core/messages';
import {
  compareReplicas,
  sameVoters,
  type Voter,
  voterNeedsUpdate,
  voterSet,
  withUpdatedVoter,
  withVoter,
} from '../../../src/raft/core/voter-set';
import { VoterSetHistory } from '../../../src/raft/core/voter-set-history';
import {
  BACKOFF_MS,
  BOOTSTRAP_ID,
  type Driver,
  type DriverOptions,
  FETCH_TIMEOUT_MS,
  REQUEST_TIMEOUT_MS,
  start,
} from './driver';
import {
  endpointsOf,
  keyOf,
  keyWithOtherDirectory,
  keyWithoutDirectory,
  leaderOf,
  requests,
  responses,
  voterOf,
} from './messages';

const { addVoter, removeVoter, updateVoter } = requests;
const OTHER_LISTENER = endpointsOf(2, { name: 'OTHER' });

/** The whole log is committed, and the observer 0 has caught up. */
function startLeader(options?: DriverOptions): Driver {
  const node = start.leader(options);
  node.fetchFrom(2);
  node.fetchFrom(0);
  return node;
}

const votersOf = (node: Driver) => [...node.raft.history.lastVoters.values()];
const observersOf = (node: Driver) => node.raft.status(node.nowMs)?.observers;

describe('a change of the voters', () => {
  test.each<[string, string, QuorumRequest[]]>([
    [
      'another cluster id',
      'INCONSISTENT_CLUSTER_ID',
      [addVoter, removeVoter, updateVoter].map((create) => create({ clusterId: 'other' })),
    ],
    [
      'no directory',
      'INVALID_REQUEST',
      [addVoter, removeVoter, updateVoter].map((create) =>
        create({ voter: keyWithoutDirectory(2) }),
      ),
    ],
    [
      'a negative id',
      'INVALID_REQUEST',
      [addVoter({ voter: keyOf(-1) }), updateVoter({ voter: keyOf(-1) })],
    ],
    [
      'another listener',
      'INVALID_REQUEST',
      [addVoter({ endpoints: OTHER_LISTENER }), updateVoter({ endpoints: OTHER_LISTENER })],
    ],
    [
      'an unknown id',
      'VOTER_NOT_FOUND',
      [removeVoter({ voter: keyOf(0) }), updateVoter({ voter: keyOf(0) })],
    ],
    [
      'another directory',
      'VOTER_NOT_FOUND',
      [removeVoter, updateVoter].map((create) => create({ voter: keyWithOtherDirectory(2) })),
    ],
    [
      'unusable levels',
      'INVALID_REQUEST',
      [
        updateVoter({ minKraftVersion: -1 }),
        updateVoter({ minKraftVersion: 2, maxKraftVersion: 2 }),
      ],
    ],
    ['a newer epoch', 'UNKNOWN_LEADER_EPOCH', [updateVoter({ epoch: 5 })]],
  ])('with %s gets %s', (_, error, changes) => {
    const node = startLeader();
    for (const request of changes) {
      expect(node.request(request)).toMatchObject({ kind: request.kind, error });
      expect([node.operations, node.sent]).toEqual([[], []]);
    }
  });

  function expectNoChangeIsPossible(node: Driver): void {
    for (const request of [addVoter({ voter: keyOf(9) }), removeVoter(), updateVoter()]) {
      expect(node.request(request)?.error).toBe('REQUEST_TIMED_OUT');
      expect([node.operations, node.sent]).toEqual([[], []]);
    }
  }

  test.each([true, false])('needs a commit in this epoch (static voters: %s)', (isStatic) => {
    const node = start.leader({ isStatic });
    expectNoChangeIsPossible(node);
    expect(node.request(updateVoter({ minKraftVersion: 2 }))?.error).toBe('INVALID_REQUEST');
  });

  test.each([addVoter(), updateVoter()])('is refused while $kind is in progress', (request) => {
    const node = startLeader();
    node.request(request);
    expectNoChangeIsPossible(node);
  });

  test.each([addVoter(), removeVoter()])('by $kind fails after the request timeout', (request) => {
    const node = startLeader();
    node.request(request);
    node.wait(REQUEST_TIMEOUT_MS - 1);
    expect(node.responses).toEqual([]);
    node.wait(1);
    expect(node.responses).toEqual([{ kind: request.kind, error: 'REQUEST_TIMED_OUT' }]);
  });

  test('updates the endpoints and levels of a voter', () => {
    const node = startLeader();
    const changes = { endpoints: endpointsOf(7), minKraftVersion: 1 };
    expect(node.request(updateVoter(changes))?.error).toBe('NONE');
    expect(votersOf(node)).toEqual([voterOf(1), voterOf(2, changes), voterOf(3)]);
    expect(node.raft.status(node.nowMs)?.voters[1]).toMatchObject({
      endpoints: changes.endpoints,
      endOffset: 8,
    });
  });

  test('is among the first records of a leader whose own entry is outdated', () => {
    const node = start.leader({ voters: [voterOf(1, { endpoints: endpointsOf(7) }), 2] });
    expect(node.raft.history.lastVotersInLog).toEqual({
      offset: 9,
      voters: voterSet([voterOf(1), voterOf(2)]),
    });
  });

  test('makes a removed voter an observer with the same progress', () => {
    const node = startLeader();
    node.request(removeVoter({ voter: keyOf(2) }));
    expect(observersOf(node)?.[1]).toMatchObject({ key: keyOf(2), endOffset: 8 });
  });

  test('makes a removed leader an observer, which does not count towards the majority', () => {
    const node = startLeader();
    node.request(removeVoter({ voter: keyOf(1) }));
    expect(observersOf(node)).toMatchObject([{ key: keyOf(0) }, { key: keyOf(1), endpoints: [] }]);
    node.wait(100);
    node.fetchFrom(2);
    expect(node.waitForTransition()).toBe(1.5 * FETCH_TIMEOUT_MS - 100);
  });
});

describe('a new voter', () => {
  test.each([true, false])('gets one response (after the commit: %s)', (ackWhenCommitted) => {
    const node = startLeader();
    const added = [{ kind: 'add-voter', error: 'NONE' }];
    node.request(addVoter({ ackWhenCommitted }));
    // The failure of another node does not concern the change.
    node.respond(3, responses.failed());
    node.respond(0, responses.apiVersions({ kraftVersions: { min: 1, max: 2 } }));
    expect(node.responses).toEqual(ackWhenCommitted ? [] : added);
    expect(votersOf(node)[3]).toEqual(voterOf(0, { minKraftVersion: 1, maxKraftVersion: 2 }));
    expect(observersOf(node)).toEqual([]);
    node.wait(FETCH_TIMEOUT_MS / 2);
    node.respond(0, responses.failed());
    node.fetchFrom(2);
    node.fetchFrom(0);
    expect(node.responses.slice(1)).toEqual(ackWhenCommitted ? added : []);
  });

  test.each([undefined, { min: 2, max: 2 }])(
    'that supports the levels %j is refused',
    (kraftVersions) => {
      const node = startLeader();
      node.request(addVoter());
      node.respond(0, responses.apiVersions({ kraftVersions }));
      expect([node.responses, node.operations]).toMatchObject([[{ error: 'INVALID_REQUEST' }], []]);
    },
  );

  test('whose ApiVersions fails is refused until the backoff ends', () => {
    const node = startLeader();
    node.request(addVoter());
    node.respond(0, responses.apiVersions({ error: 'INVALID_REQUEST' }));
    expect(node.responses).toMatchObject([{ error: 'REQUEST_TIMED_OUT' }]);
    expect(node.request(addVoter())?.error).toBe('REQUEST_TIMED_OUT');
    node.wait(BACKOFF_MS);
    node.request(addVoter());
    expect(node.sent).toEqual(['api-versions to 0']);
  });

  test.each([
    [9, 3_599_999, 'NONE'],
    [9, 3_600_000, 'REQUEST_TIMED_OUT'],
    [8, 0, 'REQUEST_TIMED_OUT'],
  ])('that had %d of 9 records %d ms ago gets %s', (fetchOffset, ageMs, error) => {
    const node = start.unattached({ voters: [1], saved: { epoch: 3 } });
    node.appendRecord();
    node.fetchFrom(0, fetchOffset);
    node.wait(ageMs);
    node.request(addVoter({ ackWhenCommitted: false }));
    node.respond(0, responses.apiVersions());
    expect(node.responses).toMatchObject([{ error }]);
  });
});

describe('an upgrade of kraft.version', () => {
  const upgrade = (node: Driver, level: number, validateOnly = false) =>
    node.run((raft, nowMs) => raft.upgradeKraftVersion(level, validateOnly, nowMs));

  test.each([
    [0, 'INVALID_UPDATE_VERSION'],
    [1, 'NONE'],
    [2, 'INVALID_UPDATE_VERSION'],
  ])('from 1 to %d gets %s and writes nothing', (level, error) => {
    const node = startLeader();
    expect([upgrade(node, level), node.operations]).toEqual([error, []]);
  });

  test('needs the support of all voters, and applies their latest updates at once', () => {
    const node = startLeader({ voters: [1, 2], isStatic: true });
    node.request(updateVoter({ voter: keyWithOtherDirectory(2), maxKraftVersion: 0 }));
    expect(upgrade(node, 1)).toBe('INVALID_UPDATE_VERSION');
    node.request(updateVoter());
    expect([upgrade(node, 1, true), node.operations]).toEqual(['NONE', []]);
    expect(upgrade(node, 1)).toBe('NONE');
    expect(node.operations.map(({ kind }) => kind)).toEqual(['append-control', 'flush']);
    expect(node.raft.history.lastKraftVersion).toBe(1);
    expect(votersOf(node)).toEqual([voterOf(1), voterOf(2)]);
    expect(node.raft.status(node.nowMs)?.voters.map(({ key }) => key)).toEqual([
      keyOf(1),
      keyOf(2),
    ]);
  });

  test.each([true, false])(
    'does not make a later update undo another (static at first: %s)',
    (isStatic) => {
      const node = startLeader({ voters: [1, 2], isStatic });
      node.request(updateVoter());
      upgrade(node, 1);
      for (const id of [1, 2]) {
        node.fetchFrom(2);
        node.request(updateVoter({ voter: keyOf(id), maxKraftVersion: 2 }));
      }
      expect(votersOf(node)).toMatchObject([{ maxKraftVersion: 2 }, { maxKraftVersion: 2 }]);
    },
  );
});

describe('once per fetch timeout, a follower', () => {
  const JOINING = { voters: [2, 3], settings: { autoJoinIsEnabled: true } };
  const REJOINING = { ...JOINING, voters: [voterOf(1, { key: keyWithOtherDirectory(1) }), 2] };
  const SELF = { voter: keyOf(1), endpoints: endpointsOf(1) };

  /** Completes two fetches in this time. Returns the request that follows. */
  function fetchFor(node: Driver, ms: number) {
    for (let round = 0; round < 2; round++) {
      node.wait(ms / 2);
      node.run((raft, nowMs) => raft.tick(nowMs));
      node.respond(2, responses.fetch());
    }
    return node.lastSendTo(2).request;
  }

  test.each<[string, DriverOptions, object]>([
    ['describes itself in a static quorum', { isStatic: true }, updateVoter(SELF)],
    [
      'updates its outdated entry',
      { voters: [voterOf(1, { maxKraftVersion: 0 }), 2] },
      updateVoter(SELF),
    ],
    ['leaves a correct entry alone', {}, { kind: 'fetch' }],
    ['asks to join', JOINING, addVoter({ ...SELF, ackWhenCommitted: false })],
    [
      'removes its old directory first',
      REJOINING,
      removeVoter({ voter: keyWithOtherDirectory(1) }),
    ],
    ['does not join without the setting', { voters: [2, 3] }, { kind: 'fetch' }],
    ['does not join as a broker', { ...JOINING, canBecomeVoter: false }, { kind: 'fetch' }],
    ['does not join a static quorum', { ...JOINING, isStatic: true }, { kind: 'fetch' }],
  ])('%s', (_, options, request) => {
    const node = start.unattached(options);
    node.request(requests.beginEpoch());
    expect(fetchFor(node, FETCH_TIMEOUT_MS)).toMatchObject(request);
  });

  const UPDATED = { kind: 'update-voter', error: 'NONE', leader: leaderOf(2) } as const;

  test.each<[string, InboundResponse]>([
    ['fetch', UPDATED],
    ['fetch', { ...UPDATED, error: 'UNSUPPORTED_VERSION' }],
    ['fetch', responses.failed({ error: 'UNSUPPORTED_VERSION' })],
    ['update-voter', { ...UPDATED, error: 'REQUEST_TIMED_OUT' }],
    ['update-voter', responses.failed()],
  ])('of a static quorum sends %s after %j', (kind, response) => {
    const node = start.follower({ isStatic: true, bootstrapServers: [] });
    fetchFor(node, FETCH_TIMEOUT_MS);
    node.respond(2, response);
    node.wait(BACKOFF_MS);
    expect(node.lastSendTo(2).request.kind).toBe('fetch');
    expect(fetchFor(node, FETCH_TIMEOUT_MS).kind).toBe(kind);
  });

  test('sends an update whose acceptance counts as a successful fetch', () => {
    const node = start.follower({ isStatic: true });
    fetchFor(node, FETCH_TIMEOUT_MS);
    node.wait(100);
    node.respond(2, UPDATED);
    expect(node.sent).toEqual(['fetch to 2']);
    expect(node.request(requests.vote({ isPreVote: true }))).toMatchObject({ isGranted: false });
    expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS);
  });

  test.each([
    ['add-voter', 'NONE', JOINING],
    ['add-voter', 'DUPLICATE_VOTER', JOINING],
    ['remove-voter', 'VOTER_NOT_FOUND', REJOINING],
  ] as const)('repeats %s after %s until its log has the change', (kind, error, options) => {
    const node = start.follower(options);
    fetchFor(node, FETCH_TIMEOUT_MS);
    node.wait(100);
    node.respond(2, { kind, error });
    expect(node.sent).toEqual(['fetch to 2']);
    expect(fetchFor(node, FETCH_TIMEOUT_MS - 2).kind).toBe('fetch');
    expect(fetchFor(node, 2).kind).toBe(kind);
  });

  test('asks to join, and looks for the leader if that is refused', () => {
    const node = start.follower(JOINING);
    fetchFor(node, FETCH_TIMEOUT_MS);
    node.respond(2, { kind: 'add-voter', error: 'NOT_LEADER_OR_FOLLOWER' });
    expect(node.lastSendTo(BOOTSTRAP_ID).request.kind).toBe('fetch');
  });
});

describe('a set of voters', () => {
  const endpoints = [...endpointsOf(2), ...OTHER_LISTENER];
  const voters = voterSet([voterOf(2, { endpoints })]);

  test.each<[string, boolean, Partial<Voter>]>([
    ['the order of the endpoints', false, { endpoints: [...OTHER_LISTENER, ...endpointsOf(2)] }],
    ['a host', true, { endpoints: [...endpointsOf(3), ...OTHER_LISTENER] }],
    ['a port', true, { endpoints: [...endpointsOf(2, { port: 1 }), ...OTHER_LISTENER] }],
    [
      'the number of endpoints',
      true,
      { endpoints: [...endpoints, ...endpointsOf(2, { name: 'THIRD' })] },
    ],
    ['the lowest level', true, { minKraftVersion: 1 }],
    ['the highest level', true, { maxKraftVersion: 2 }],
  ])('is outdated after a change of %s: %s', (_, isOutdated, changes) => {
    const voter = voterOf(2, { endpoints, ...changes });
    expect(voterNeedsUpdate(voters, voter)).toBe(isOutdated);
    expect(sameVoters(voters, voterSet([voter]))).toBe(!isOutdated);
  });

  test.each([keyOf(3), keyWithOtherDirectory(2)])('treats %j as another voter', (key) => {
    const voter = voterOf(2, { endpoints, key });
    expect(voterNeedsUpdate(voters, voter)).toBe(false);
    expect(withUpdatedVoter(voters, voter)).toBeUndefined();
    expect(sameVoters(voters, voterSet([voter]))).toBe(false);
    expect(sameVoters(voters, voterSet([...voters.values(), voter]))).toBe(false);
  });

  test('has each id once', () => {
    expect(withVoter(voters, voterOf(2, { key: keyWithOtherDirectory(2) }))).toBeUndefined();
  });

  test('is ordered by id, and then by directory', () => {
    const keys = [keyWithoutDirectory(1), keyOf(1), keyWithOtherDirectory(1), keyOf(2)];
    for (const [index, key] of keys.entries()) {
      const signs = keys.map((other) => Math.sign(compareReplicas(key, other)));
      expect(signs).toEqual(keys.map((_, otherIndex) => Math.sign(index - otherIndex)));
    }
  });
});

describe('the history of the voters', () => {
  const setOf = (id: number) => voterSet([voterOf(id)]);

  /** The offset 10 has voter 1 and level 1, and so on up to 30. The static voter is 0. */
  function createHistory(): VoterSetHistory {
    const history = new VoterSetHistory(setOf(0));
    for (const level of [1, 2, 3]) {
      const offset = 10 * level;
      history.add({ kraftVersion: { offset, level }, voters: { offset, set: setOf(level) } });
    }
    return history;
  }

  test.each([
    [9, 0],
    [10, 1],
    [19, 1],
    [20, 2],
    [99, 3],
  ])('at offset %d has entry %d, also after a snapshot up to there', (offset, entry) => {
    const history = createHistory();
    history.truncateBefore(offset + 1);
    expect(history.kraftVersionAt(offset)).toBe(entry);
    expect(history.votersAt(offset)).toEqual(entry === 0 ? undefined : setOf(entry));
    expect(history.votersAt(offset - 10)).toEqual(offset === 99 ? setOf(3) : undefined);
  });

  test.each([
    [21, 2],
    [20, 1],
    [0, 0],
  ])('that is truncated to %d returns to entry %d', (endOffset, entry) => {
    const history = createHistory();
    history.truncateTo(endOffset);
    expect([history.lastVoters, history.lastKraftVersion]).toEqual([setOf(entry), entry]);
  });

  test('returns to the static voters if a snapshot without voters replaces the log', () => {
    const history = createHistory();
    history.reset({});
    expect([history.lastVoters, history.lastKraftVersion]).toEqual([setOf(0), 0]);
  });
});
