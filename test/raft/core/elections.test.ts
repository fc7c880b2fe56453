import {
  BACKOFF_MS,
  BOOTSTRAP_ID,
  type Driver,
  ELECTION_MS,
  FETCH_TIMEOUT_MS,
  REQUEST_TIMEOUT_MS,
  start,
} from './driver';
import {
  endAt,
  endpointsOf,
  keyOf,
  keyWithOtherDirectory,
  keyWithoutDirectory,
  leaderOf,
  type Request,
  requests,
  responses,
  voterOf,
} from './messages';

const FIVE_VOTERS = { voters: [1, 2, 3, 4, 5] };

describe.each(['vote', 'beginEpoch', 'endEpoch'] as const)('a %s request', (kind) => {
  test.each([
    [5, 4, 'FENCED_LEADER_EPOCH'],
    [5, 5, 'NONE'],
    [5, 2 ** 30, 'NONE'],
    [5, 2 ** 30 + 1, 'INVALID_REQUEST'],
    [2 ** 30, 2 ** 30 + 1, 'NONE'],
    [2 ** 30, 2 ** 30 + 2, 'INVALID_REQUEST'],
    [2 ** 31 - 2, 2 ** 31 - 1, 'INVALID_REQUEST'],
  ])('in epoch %d for epoch %d gets %s', (ownEpoch, epoch, error) => {
    const node = start.unattached({ saved: { epoch: ownEpoch } });
    expect(node.request(requests[kind]({ epoch }))?.error).toBe(error);
    expect(node.saved?.epoch).toBe(error === 'NONE' ? epoch : undefined);
  });

  test.each([
    ['other', 'INCONSISTENT_CLUSTER_ID', 4],
    [null, 'NONE', 5],
  ])('with the cluster id %s gets %s', (clusterId, error, epochAfter) => {
    const node = start.unattached();
    expect(node.request(requests[kind]({ clusterId, epoch: 5 }))?.error).toBe(error);
    expect(node.raft.epoch).toBe(epochAfter);
  });
});

describe('a voter', () => {
  test.each<[Partial<Request<'vote'>>, string]>([
    [{ voter: keyWithoutDirectory(1) }, 'NONE'],
    [{ voter: keyWithOtherDirectory(1) }, 'INVALID_VOTER_KEY'],
    [{ candidate: keyOf(0) }, 'NONE'],
    [{ candidate: keyOf(-1) }, 'INVALID_REQUEST'],
    [{ end: endAt(7, -1) }, 'INVALID_REQUEST'],
  ])('responds to %j with %s', (changes, error) => {
    const response = start.unattached().request(requests.vote(changes));
    expect(response).toMatchObject({ error, isGranted: error === 'NONE' });
  });

  test.each(['unattached', 'prospective'] as const)(
    'that is %s saves its only vote, and restarts its election timeout',
    (state) => {
      const node = start[state]();
      node.wait(100);
      node.request(requests.vote());
      expect(node.saved).toEqual({ epoch: 4, voted: keyOf(2), voters: [1, 2, 3], kraftVersion: 1 });
      expect(node.request(requests.vote())).toMatchObject({ isGranted: true });
      for (const candidate of [keyOf(3), keyWithOtherDirectory(2)]) {
        expect(node.request(requests.vote({ candidate }))).toMatchObject({ isGranted: false });
      }
      expect(node.waitForTransition()).toBe(ELECTION_MS);
    },
  );

  test('that knows the leader of its epoch denies its vote, even without an endpoint', () => {
    const node = start.unattached({ saved: { leaderId: 9 } });
    expect(node.request(requests.vote())).toMatchObject({ isGranted: false });
  });

  test.each([
    [4, keyOf(3)],
    [5, undefined],
  ])('that voted in epoch 4 and follows in epoch %d saves the vote %j', (epoch, voted) => {
    const node = start.unattached({ saved: { voted: keyOf(3) } });
    node.request(requests.beginEpoch({ epoch }));
    expect(node.saved).toMatchObject({ epoch, leaderId: 2, voted });
  });

  test.each([
    ['unattached', undefined],
    ['candidate', undefined],
    ['follower', 2],
    ['leader', 1],
    ['resigned', 1],
  ] as const)('that is %s names the leader %s with its endpoints', (state, leaderId) => {
    const node = start[state]();
    const response = node.request(requests.vote({ end: endAt(0, 0) }));
    expect(response).toMatchObject({ leader: leaderOf(leaderId), isGranted: false });
    const destination = leaderId === 2 ? { id: 2, host: 'host-2', port: 9093 } : undefined;
    expect(node.raft.leaderDestination).toEqual(destination);
  });
});

describe('an election', () => {
  test('records the voters and those that granted their votes', () => {
    const node = start.candidate();
    expect(node.lastSendTo(3).request).toEqual(
      requests.vote({ candidate: keyOf(1), voter: keyOf(3) }),
    );
    node.voteFrom(2, false);
    node.voteFrom(3, true);
    const records = [
      { kind: 'leader-change', leaderId: 1, voters: [1, 2, 3], grantingVoters: [1, 3] },
    ];
    expect(node.operations).toEqual([
      { kind: 'append-control', baseOffset: 7, epoch: 4, records },
      { kind: 'flush' },
    ]);
  });

  test('is not won with half of the votes, and continues until its timeout', () => {
    const node = start.candidate({ voters: [1, 2, 3, 4] });
    node.voteFrom(2, true);
    expect(node.waitForTransition()).toBe(ELECTION_MS);
    expect(node.state).toBe('prospective in 4');
  });

  test('does not count a late pre-vote as a vote', () => {
    const node = start.prospective();
    const preVote = node.lastSendTo(3);
    node.voteFrom(2, true);
    node.respond(3, responses.vote({ leader: leaderOf(undefined, 5) }), preVote);
    expect(node.state).toBe('candidate in 5');
  });

  test.each([
    responses.vote({ leader: leaderOf(undefined, 3) }),
    responses.vote({ error: 'UNKNOWN_TOPIC_OR_PARTITION' }),
    responses.failed({ error: 'UNSUPPORTED_VERSION' }),
  ])('does not count %j, and asks again after the backoff', (response) => {
    const node = start.candidate();
    node.respond(2, response);
    node.wait(BACKOFF_MS - 1);
    expect([node.state, node.sent]).toEqual(['candidate in 4', []]);
    node.wait(1);
    expect(node.sent).toEqual(['vote to 2']);
  });

  test('does not count the vote of another directory, and asks again', () => {
    const node = start.candidate();
    node.respond(2, responses.vote({ error: 'INVALID_VOTER_KEY' }));
    expect([node.state, node.sent]).toEqual(['candidate in 4', ['vote to 2']]);
  });

  test('ends if a voter names a leader of the same epoch', () => {
    const node = start.candidate();
    node.respond(2, responses.vote({ isGranted: false, leader: leaderOf(3) }));
    expect([node.state, node.sent]).toEqual(['follower in 4', ['fetch to 3']]);
  });

  test('that is lost requests no more votes, and restarts 150 ms after the first denial', () => {
    const node = start.candidate(FIVE_VOTERS);
    node.voteFrom(2, false);
    node.voteFrom(3, false);
    node.voteFrom(4, false);
    node.respond(5, responses.failed());
    node.wait(149);
    expect(node.sent).toEqual([]);
    expect(node.waitForTransition()).toBe(1);
  });

  test('starts only when the end of the log is durable', () => {
    const node = start.leader();
    node.isFlushHeld = true;
    node.appendRecord();
    node.appendRecord();
    node.request(requests.endEpoch({ epoch: 5 }));
    expect([node.state, node.sent]).toEqual(['prospective in 5', []]);
    node.run((raft, nowMs) => raft.flushed(9, nowMs));
    expect([node.operations, node.sent]).toEqual([[{ kind: 'flush' }], []]);
    node.run((raft, nowMs) => raft.flushed(10, nowMs));
    expect(node.sent).toEqual(['vote to 2', 'vote to 3']);
  });

  test.each([
    ['candidate', 'vote to 2'],
    ['leader', 'begin-quorum-epoch to 2'],
    ['resigned', 'end-quorum-epoch to 2'],
  ] as const)('skips a voter without the listener while the node is %s', (state, request) => {
    const unreachable = voterOf(3, { endpoints: endpointsOf(3, { name: 'OTHER' }) });
    expect(start[state]({ voters: [1, unreachable, 2] }).sent).toEqual([request]);
  });
});

describe('a pre-vote', () => {
  test('asks only the voters again that denied it', () => {
    const node = start.prospective(FIVE_VOTERS);
    node.voteFrom(2, true);
    for (let round = 0; round < 2; round++) {
      node.voteFrom(3, false);
      node.wait(149);
      expect(node.sent).toEqual([]);
      node.wait(1);
      expect(node.sent).toEqual(['vote to 3']);
    }
    node.voteFrom(3, true);
    expect(node.state).toBe('candidate in 5');
  });

  test('starts over when the node votes for another one', () => {
    const node = start.prospective(FIVE_VOTERS);
    node.voteFrom(3, true);
    node.request(requests.vote());
    expect(node.sent).toEqual(['vote to 3']);
    node.voteFrom(4, true);
    expect(node.state).toBe('prospective in 4');
  });

  test('that is lost keeps a leader without endpoints, and restarts the election timeout', () => {
    const node = start.prospective({ saved: { leaderId: 9 } });
    node.wait(100);
    node.voteFrom(2, false);
    node.voteFrom(3, false);
    expect([node.state, node.raft.leaderId]).toEqual(['unattached in 4', 9]);
    expect(node.waitForTransition()).toBe(ELECTION_MS);
  });
});

describe('the election timeout', () => {
  const SHORT_TIMEOUT = { settings: { electionTimeoutMs: 200 } };

  test.each([
    ['unattached', ELECTION_MS - 100],
    ['prospective', ELECTION_MS - 100],
    ['candidate', ELECTION_MS - 100],
    ['resigned', ELECTION_MS - 100],
    ['follower', ELECTION_MS],
    ['leader', ELECTION_MS],
  ] as const)('of a node that was %s for 100 ms is %d ms in a newer epoch', (state, timeoutMs) => {
    const node = start[state]();
    node.wait(100);
    node.request(requests.vote({ epoch: 5, end: endAt(0, 0) }));
    expect(node.state).toBe('unattached in 5');
    expect(node.waitForTransition()).toBe(timeoutMs);
  });

  test('applies to a node that has records but no saved state', () => {
    const node = start.unattached({ electionState: undefined });
    expect(node.state).toBe('unattached in 3');
    expect(node.waitForTransition()).toBe(ELECTION_MS);
  });

  test('doubles up to the maximum backoff, also if the node returns to its old leader', () => {
    const node = start.follower(SHORT_TIMEOUT);
    for (const timeoutMs of [300, 600, 1200, 1200]) {
      expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS);
      expect(node.waitForTransition()).toBe(timeoutMs);
    }
  });

  test.each<[string, (node: Driver) => void]>([
    ['follows in a newer epoch', (node) => node.request(requests.beginEpoch({ epoch: 9 }))],
    [
      'loses to another candidate',
      (node) => {
        node.voteFrom(2, true);
        node.request(requests.beginEpoch({ epoch: 5 }));
      },
    ],
    [
      'leads',
      (node) => {
        node.voteFrom(2, true);
        node.voteFrom(2, true);
      },
    ],
  ])('and the delay after a denied vote are reset when the node %s', (_, findLeader) => {
    const node = start.candidate(SHORT_TIMEOUT);
    node.voteFrom(2, false);
    node.waitForTransition();
    node.waitForTransition();
    findLeader(node);
    while (node.raft.state.kind !== 'prospective') node.waitForTransition();
    expect(node.raft.nextTickAtMs - node.nowMs).toBe(300);
    node.voteFrom(2, true);
    node.voteFrom(2, false);
    expect(node.waitForTransition()).toBe(150);
  });
});

describe('a node learns the leader', () => {
  test.each([
    ['the request', 2, endpointsOf(7), 'host-7'],
    ['the voters', 2, [], 'host-2'],
    ['nowhere', 9, [], undefined],
  ])('with an endpoint from %s', (_, leaderId, leaderEndpoints, host) => {
    const node = start.unattached();
    node.request(requests.beginEpoch({ epoch: 5, leaderId, leaderEndpoints }));
    expect(node.saved).toMatchObject({ epoch: 5, leaderId });
    expect(node.raft.leaderDestination?.host).toBe(host);
  });

  test('again only if the leader announces more endpoints', () => {
    const node = start.follower();
    expect(node.request(requests.beginEpoch())?.error).toBe('NONE');
    expect(node.saved).toBeUndefined();
    const endpoints = [...endpointsOf(2), ...endpointsOf(2, { name: 'OTHER' })];
    const response = node.request(requests.beginEpoch({ leaderEndpoints: endpoints }));
    expect(response).toMatchObject({ leader: { endpoints } });
  });

  test.each(['NOT_LEADER_OR_FOLLOWER', 'FENCED_LEADER_EPOCH', 'KAFKA_STORAGE_ERROR'] as const)(
    'from a response with %s, and ignores the rest of it',
    (error) => {
      const node = start.unattached();
      node.respond(BOOTSTRAP_ID, responses.fetch({ error, highWatermark: 7 }));
      expect([node.sent, node.raft.highWatermark]).toEqual([['fetch to 2'], undefined]);
    },
  );

  test('neither from UNKNOWN_LEADER_EPOCH nor from a response that names the node itself', () => {
    for (const changes of [
      { error: 'UNKNOWN_LEADER_EPOCH' as const },
      { leader: leaderOf(1) },
      { leader: leaderOf(1, 5) },
    ]) {
      const node = start.unattached();
      node.respond(BOOTSTRAP_ID, responses.fetch(changes));
      expect([node.state, node.sent]).toEqual(['unattached in 4', []]);
    }
  });

  test.each([
    [1, 4, 'NONE'],
    [1, 5, 'UNKNOWN_SERVER_ERROR'],
    [2, 4, 'UNKNOWN_SERVER_ERROR'],
  ])('but keeps leading if a request names leader %d in epoch %d', (leaderId, epoch, error) => {
    const node = start.leader();
    const leaderEndpoints = [...endpointsOf(leaderId), ...endpointsOf(leaderId, { name: 'OTHER' })];
    expect(node.request(requests.beginEpoch({ leaderId, epoch, leaderEndpoints }))?.error).toBe(
      error,
    );
    expect(node.state).toBe('leader in 4');
  });
});

describe('when a leader resigns', () => {
  test.each([
    [[3, 1, 4, 5], 100],
    [[3, 4, 1, 5], 200],
    [[3, 4, 5, 1], 400],
    [[3, 4, 5], 800],
  ])('with the successors %j, node 1 starts an election after %d ms', (ids, delayMs) => {
    const node = start.follower(FIVE_VOTERS);
    node.request(requests.endEpoch({ successors: ids.map(keyOf) }));
    expect(node.waitForTransition()).toBe(delayMs);
  });

  test.each([
    [{ epoch: 3 }, 'FENCED_LEADER_EPOCH'],
    [{ leaderId: 3 }, 'UNKNOWN_SERVER_ERROR'],
  ])('with %j, a follower responds with %s and keeps its timeout', (changes, error) => {
    const node = start.follower();
    expect(node.request(requests.endEpoch(changes))?.error).toBe(error);
    expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS);
  });

  test('it repeats EndQuorumEpoch until each voter has acknowledged it', () => {
    const node = start.resigned();
    const response = { kind: 'end-quorum-epoch', error: 'NONE', leader: leaderOf(1) } as const;
    node.respond(2, { ...response, error: 'UNKNOWN_TOPIC_OR_PARTITION' });
    expect(node.sent).toEqual([]);
    node.wait(BACKOFF_MS);
    expect(node.sent).toEqual(['end-quorum-epoch to 2']);
    node.respond(2, response);
    node.shutDown();
    node.wait(REQUEST_TIMEOUT_MS);
    expect(node.sent).toEqual(['end-quorum-epoch to 3']);
  });

  test.each([3, 5])('from epoch %d, it keeps leading epoch 4', (epoch) => {
    const node = start.leader();
    node.run((raft, nowMs) => raft.resign(epoch, nowMs));
    expect(node.state).toBe('leader in 4');
  });
});

describe('a node that shuts down', () => {
  test.each(['unattached', 'prospective', 'candidate', 'resigned'] as const)(
    'stays %s and waits for a leader',
    (state) => {
      const node = start[state]();
      node.shutDown();
      node.wait(10_000);
      expect([node.state, node.raft.isDone]).toEqual([`${state} in 4`, false]);
    },
  );

  test('does not wait if it is an observer', () => {
    expect(start.unattached({ voters: [2, 3] }).raft.isDone).toBe(true);
  });

  test('waits exactly while a majority is available', () => {
    const node = start.leader(FIVE_VOTERS);
    node.shutDown();
    node.respond(2, responses.failed());
    node.respond(3, responses.failed());
    expect(node.raft.isDone).toBe(false);
    node.respond(4, responses.failed());
    expect(node.raft.isDone).toBe(true);
    node.wait(BACKOFF_MS);
    node.respond(4, responses.failed({ error: 'UNKNOWN_SERVER_ERROR' }));
    expect(node.raft.isDone).toBe(false);
  });
});
