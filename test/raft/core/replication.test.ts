import type { FetchedBatch, QuorumRequest } from '../../../src/raft/core/messages';
import { voterSet } from '../../../src/raft/core/voter-set';
import {
  BACKOFF_MS,
  BOOTSTRAP_ID,
  createLogView,
  type Driver,
  ELECTION_MS,
  FETCH_TIMEOUT_MS,
  REQUEST_TIMEOUT_MS,
  START_MS,
  start,
} from './driver';
import {
  endAt,
  endpointsOf,
  keyOf,
  keyWithOtherDirectory,
  leaderOf,
  type Response,
  requests,
  responses,
  voterOf,
} from './messages';

const CHECK_QUORUM_MS = 1.5 * FETCH_TIMEOUT_MS;

function withBatch(offset: number, changes: Partial<FetchedBatch> = {}) {
  const batch = {
    baseOffset: offset,
    lastOffset: offset,
    epoch: 4,
    bytes: Buffer.alloc(1),
    records: {},
    ...changes,
  };
  return responses.fetch({ outcome: { kind: 'batches', batches: [batch] } });
}

const withDivergence = (offset: number, epoch: number) =>
  responses.fetch({ outcome: { kind: 'diverging', at: endAt(offset, epoch) }, highWatermark: 99 });

const withSnapshot = (id = endAt(20, 3)) => responses.fetch({ outcome: { kind: 'snapshot', id } });

const logWithSnapshot = () => ({ log: createLogView({ snapshots: [endAt(5, 3)] }) });

describe('a follower', () => {
  test('fetches with its end, its high watermark and its settings', () => {
    const node = start.follower();
    const request = requests.fetch({
      replica: keyOf(1),
      fetchOffset: 7,
      lastFetchedEpoch: 3,
      maxWaitMs: 500,
    });
    expect(node.lastSendTo(2).request).toEqual(request);
    node.respond(2, responses.fetch({ highWatermark: 5 }));
    expect(node.lastSendTo(2).request).toEqual({ ...request, highWatermark: 5 });
  });

  test.each([
    [-1, false],
    [0, true],
    [7, true],
    [8, false],
  ])(
    'with 7 records and a leader at high watermark %d is caught up: %s',
    (highWatermark, isCaughtUp) => {
      const node = start.follower();
      node.respond(2, responses.fetch({ highWatermark }));
      expect(node.raft.isCaughtUp).toBe(isCaughtUp);
    },
  );

  test('never lowers its high watermark, and stays caught up', () => {
    const node = start.follower();
    for (const highWatermark of [7, 5, 9]) {
      node.respond(2, responses.fetch({ highWatermark }));
      expect([node.raft.highWatermark, node.raft.isCaughtUp]).toEqual([7, true]);
    }
  });

  test.each<[string, Response<'fetch'>]>([
    ['a batch that it has', withBatch(6)],
    ['a batch after a gap', withBatch(8)],
    ['a batch that is older than its log', withBatch(7, { epoch: 2 })],
    ['a batch that is newer than its leader', withBatch(7, { epoch: 5 })],
    ['the leader of an older epoch', { ...withBatch(7), leader: leaderOf(2, 3) }],
    [
      'a second leader of its epoch',
      {
        ...withBatch(7),
        leader: { ...leaderOf(3), endpoints: [...endpointsOf(3), ...endpointsOf(4)] },
      },
    ],
    ['an unexpected error', { ...withBatch(7), error: 'CORRUPT_MESSAGE' }],
    ['an expected error', { ...withBatch(7), error: 'INVALID_REQUEST' }],
    ['a snapshot without offset', withSnapshot(endAt(-1, 3))],
    ['a snapshot without epoch', withSnapshot(endAt(20, -1))],
  ])('ignores %s, and looks for the leader elsewhere', (_, response) => {
    const node = start.follower();
    node.wait(100);
    node.respond(2, { ...response, highWatermark: 7 });
    expect([node.operations, node.raft.highWatermark]).toEqual([[], undefined]);
    expect(node.sent).toEqual(['fetch to bootstrap']);
    expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS - 100);
  });

  test.each([
    [4, []],
    [5, [5]],
    [6, [6]],
    [7, []],
  ])(
    'with 5 of 7 records committed that diverges at %d truncates to %j',
    (divergingOffset, offsets) => {
      const node = start.follower();
      node.respond(2, responses.fetch({ highWatermark: 5 }));
      node.respond(2, withDivergence(divergingOffset, 3));
      expect(node.operations).toEqual(offsets.map((offset) => ({ kind: 'truncate', offset })));
      expect(node.raft.highWatermark).toBe(5);
    },
  );

  test('acknowledges records that replace truncated ones to nobody before they are durable', () => {
    const node = start.follower();
    node.isFlushHeld = true;
    node.respond(2, withDivergence(5, 3));
    // This flush began before the truncation.
    node.run((raft, nowMs) => raft.flushed(7, nowMs));
    node.respond(2, withBatch(5));
    expect(node.sent).toEqual([]);
    node.request(requests.vote({ epoch: 5 }));
    expect([node.operations, node.sent]).toEqual([[], []]);
    node.run((raft, nowMs) => raft.flushed(6, nowMs));
    expect(node.sent).toEqual(['fetch to bootstrap']);
  });

  test('applies fetched voters before they are committed', () => {
    const node = start.follower();
    expect(node.raft.isVoter).toBe(true);
    node.respond(
      2,
      withBatch(7, { records: { voters: { offset: 7, set: voterSet([voterOf(2)]) } } }),
    );
    expect(node.raft.isVoter).toBe(false);
  });

  test('reports only applied records as committed, and pauses between fetches meanwhile', () => {
    const node = start.follower({ reportsAppliedOffset: true });
    node.respond(2, responses.fetch({ highWatermark: 7 }));
    expect(node.sent).toEqual([]);
    node.wait(99);
    expect(node.sent).toEqual([]);
    node.wait(1);
    expect(node.lastSendTo(2).request).toMatchObject({ highWatermark: 0 });
    node.run((raft, nowMs) => raft.applied(6, nowMs));
    node.run((raft, nowMs) => raft.applied(5, nowMs));
    node.respond(2, withBatch(7));
    expect(node.lastSendTo(2).request).toMatchObject({ fetchOffset: 8, highWatermark: 6 });
    node.respond(2, withDivergence(7, 3));
    expect(node.sent).toEqual(['fetch to 2']);
    node.respond(2, responses.fetch());
    node.run((raft, nowMs) => raft.applied(7, nowMs));
    expect(node.lastSendTo(2).request).toMatchObject({ highWatermark: 7 });
  });

  test('fetches at once at startup, although it has not applied its snapshot', () => {
    expect(start.follower({ ...logWithSnapshot(), reportsAppliedOffset: true }).sent).toEqual([
      'fetch to 2',
    ]);
  });

  test('alternates its only fetch between a silent leader and the bootstrap server', () => {
    const node = start.follower({ voters: [2, 3] });
    for (const request of ['fetch to bootstrap', 'fetch to 2', 'fetch to bootstrap']) {
      node.wait(REQUEST_TIMEOUT_MS - 1);
      node.run((raft, nowMs) => raft.tick(nowMs));
      expect(node.sent).toEqual([]);
      node.wait(1);
      expect(node.sent).toEqual([request]);
    }
  });

  test('fetches again when the first backoff ends', () => {
    const node = start.follower();
    node.respond(2, responses.failed());
    node.wait(5);
    node.respond(BOOTSTRAP_ID, responses.failed());
    node.wait(BACKOFF_MS - 5);
    expect(node.sent).toEqual(['fetch to 2']);
  });

  test('uses the bootstrap server if the leader lacks the listener', () => {
    const leader = voterOf(2, { endpoints: endpointsOf(2, { name: 'OTHER' }) });
    const node = start.follower({ voters: [leader], settings: { autoJoinIsEnabled: true } });
    node.wait(2 * REQUEST_TIMEOUT_MS);
    expect(node.sent).toEqual(['fetch to bootstrap', 'fetch to bootstrap']);
  });

  test('grants pre-votes until it has fetched from a new leader', () => {
    const node = start.unattached();
    node.request(requests.beginEpoch());
    expect(node.request(requests.vote({ isPreVote: true }))).toMatchObject({ isGranted: true });
  });
});

describe('a refused connection', () => {
  const REFUSED = responses.failed({ isGone: true });

  test.each([
    [true, 75],
    [false, FETCH_TIMEOUT_MS],
  ])('to the leader (%s) starts an election after %d ms', (isGone, delayMs) => {
    const node = start.follower();
    node.respond(2, responses.fetch());
    node.respond(2, responses.failed({ isGone }));
    expect(node.request(requests.vote({ isPreVote: true }))).toMatchObject({ isGranted: isGone });
    expect(node.waitForTransition()).toBe(delayMs);
  });

  test.each([
    ['host-2', 9093, 75],
    ['host-2', 9094, FETCH_TIMEOUT_MS],
    ['host-3', 9093, FETCH_TIMEOUT_MS],
  ])('to the bootstrap server %s:%d starts an election after %d ms', (host, port, delayMs) => {
    const endpoints = [...endpointsOf(2), ...endpointsOf(2, { name: 'OTHER', port: 9094 })];
    const node = start.follower({
      voters: [1, voterOf(2, { endpoints }), 3],
      bootstrapServers: [
        { id: -3, host: 'other', port: 9093 },
        { id: BOOTSTRAP_ID, host, port },
      ],
    });
    node.respond(2, responses.failed());
    node.respond(BOOTSTRAP_ID, REFUSED);
    expect(node.waitForTransition()).toBe(delayMs);
  });

  test('is retried while the node knows no leader', () => {
    const node = start.unattached();
    node.respond(BOOTSTRAP_ID, REFUSED);
    node.wait(BACKOFF_MS);
    expect(node.sent).toEqual(['fetch to bootstrap']);
  });

  function winElection(node: Driver): void {
    while (node.raft.state.kind !== 'prospective') node.waitForTransition();
    node.voteFrom(3, true);
    node.voteFrom(3, true);
  }

  test('counts from its first occurrence, and only the next leadership reports it', () => {
    const node = start.follower({ bootstrapServers: [] });
    node.respond(2, responses.fetch());
    for (let attempt = 0; attempt < 2; attempt++) {
      node.wait(BACKOFF_MS);
      node.respond(2, REFUSED);
    }
    expect(node.waitForTransition()).toBe(75 - BACKOFF_MS);
    winElection(node);
    expect(node.raft.previousLeader).toEqual({
      nodeId: 2,
      atMs: START_MS,
      goneAtMs: START_MS + BACKOFF_MS,
    });
    winElection(node);
    expect(node.raft.previousLeader).toBeUndefined();
  });

  test('to a new leader says nothing about the one before', () => {
    const node = start.follower();
    node.respond(2, responses.fetch());
    node.request(requests.beginEpoch({ epoch: 5, leaderId: 3 }));
    node.respond(3, REFUSED);
    winElection(node);
    expect(node.raft.previousLeader).toEqual({ nodeId: 2, atMs: START_MS });
  });
});

describe('the download of a snapshot', () => {
  const id = endAt(20, 3);

  /** The node has 5 of 10 bytes. */
  function downloadHalf(): Driver {
    const node = start.follower();
    node.respond(2, withSnapshot());
    node.wait(100);
    node.respond(2, responses.fetchSnapshot());
    return node;
  }

  test('continues after the received bytes, which count as a successful fetch', () => {
    const node = downloadHalf();
    expect(node.lastSendTo(2).request).toEqual(
      requests.fetchSnapshot({ replica: keyOf(1), snapshot: id, position: 5 }),
    );
    expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS);
    expect(node.operations).toEqual([{ kind: 'drop-snapshot', id }]);
  });

  test.each<[Partial<Response<'fetch-snapshot'>>, string]>([
    [{ error: 'SNAPSHOT_NOT_FOUND' }, 'fetch to 2'],
    [{ snapshot: endAt(-1, -1) }, 'fetch to 2'],
    [{ error: 'POSITION_OUT_OF_RANGE' }, 'fetch to bootstrap'],
    [{ snapshot: endAt(0, 3) }, 'fetch to bootstrap'],
    [{ snapshot: endAt(21, 3) }, 'fetch to bootstrap'],
    [{ snapshot: endAt(20, 2) }, 'fetch to bootstrap'],
    [{ snapshot: endAt(20, 4) }, 'fetch to bootstrap'],
    [{ position: 4 }, 'fetch to bootstrap'],
    [{ position: 6 }, 'fetch to bootstrap'],
    [{ size: 9 }, 'fetch to bootstrap'],
    [{ bytes: Buffer.alloc(0) }, 'fetch to bootstrap'],
  ])('is dropped after %j, and a %s follows', (changes, request) => {
    const node = downloadHalf();
    node.wait(100);
    node.respond(2, responses.fetchSnapshot({ position: 5, ...changes }));
    expect([node.operations, node.sent]).toEqual([[{ kind: 'drop-snapshot', id }], [request]]);
    expect(node.waitForTransition()).toBe(FETCH_TIMEOUT_MS);
  });

  test('ignores a response with another error', () => {
    const node = downloadHalf();
    node.respond(2, responses.fetchSnapshot({ position: 5, error: 'CORRUPT_MESSAGE' }));
    expect(node.operations).toEqual([]);
  });

  test('that is complete replaces the log and the voters, even if a new epoch begins', () => {
    const node = downloadHalf();
    node.respond(2, responses.fetchSnapshot({ position: 5 }));
    node.request(requests.vote({ epoch: 5 }));
    expect([node.operations, node.sent]).toEqual([[], []]);
    node.wait(10_000);
    expect(node.state).toBe('unattached in 5');
    const set = voterSet([voterOf(2)]);
    node.run((raft, nowMs) => raft.installed(id, { voters: { offset: 19, set } }, nowMs));
    expect(node.raft.history.lastVoters).toEqual(set);
    expect([node.operations, node.sent]).toEqual([[], ['fetch to bootstrap']]);
  });

  test('that makes an observer a voter lets it start an election in a newer epoch', () => {
    const node = start.follower({ voters: [2, 3] });
    node.respond(2, withSnapshot());
    node.respond(2, responses.fetchSnapshot({ size: 5 }));
    node.request(requests.vote({ epoch: 5, end: endAt(0, 0) }));
    node.wait(100);
    const set = voterSet([voterOf(1), voterOf(2)]);
    node.run((raft, nowMs) => raft.installed(id, { voters: { offset: 19, set } }, nowMs));
    node.request(requests.vote({ epoch: 6 }));
    expect(node.waitForTransition()).toBe(ELECTION_MS);
  });

  test('does not start if the node has the snapshot', () => {
    const node = start.follower(logWithSnapshot());
    node.respond(2, withSnapshot(endAt(5, 3)));
    expect([node.operations, node.sent]).toEqual([[], ['fetch to 2']]);
  });
});

describe('a leader', () => {
  const statusOf = (node: Driver) => node.raft.status(node.nowMs);
  const observerIds = (node: Driver) => statusOf(node)?.observers.map(({ key }) => key.id);

  test('of four voters commits with three, and never lowers its high watermark', () => {
    const node = start.leader({ voters: [1, 2, 3, 4] });
    node.appendRecord();
    node.fetchFrom(2);
    expect([statusOf(node)?.highWatermark, node.raft.isCaughtUp]).toEqual([-1, false]);
    node.fetchFrom(3);
    node.fetchFrom(3, 8);
    expect(statusOf(node)).toMatchObject({ leaderId: 1, epoch: 4, highWatermark: 9 });
    expect(node.raft.isCaughtUp).toBe(true);
  });

  test.each<[string, QuorumRequest, string]>([
    ['an observer', requests.fetch({ replica: keyOf(9) }), 'NONE'],
    ['another directory', requests.fetch({ replica: keyWithOtherDirectory(2) }), 'NONE'],
    ['a diverging log', requests.fetch({ lastFetchedEpoch: 3 }), 'NONE'],
    ['a negative epoch', requests.fetch({ lastFetchedEpoch: -1 }), 'INVALID_REQUEST'],
    ['a newer epoch', requests.fetchSnapshot({ epoch: 5 }), 'UNKNOWN_LEADER_EPOCH'],
    ['another cluster', requests.fetchSnapshot({ clusterId: 'other' }), 'INCONSISTENT_CLUSTER_ID'],
    ['itself', requests.fetchSnapshot({ replica: keyOf(1) }), 'NONE'],
  ])('neither commits nor leads longer after a request from %s', (_, request, error) => {
    const node = start.leader(logWithSnapshot());
    node.wait(100);
    expect(node.request(request)?.error).toBe(error);
    expect(statusOf(node)?.highWatermark).toBe(-1);
    expect(node.waitForTransition()).toBe(CHECK_QUORUM_MS - 100);
  });

  test.each(['fetch', 'fetchSnapshot', 'updateVoter'] as const)(
    'leads longer after a %s request of a voter',
    (kind) => {
      const node = start.leader(logWithSnapshot());
      node.fetchFrom(3);
      node.wait(100);
      node.request(requests[kind]());
      expect(node.waitForTransition()).toBe(CHECK_QUORUM_MS);
    },
  );

  test('of five voters needs fetches of two different voters in each period', () => {
    const node = start.leader({ voters: [1, 2, 3, 4, 5] });
    for (const id of [2, 3, 4, 4]) {
      node.wait(100);
      node.fetchFrom(id);
    }
    expect(node.waitForTransition()).toBe(CHECK_QUORUM_MS - 200);
  });

  test('that is the only voter needs neither fetches nor a timer', () => {
    const node = start.unattached({ voters: [1] });
    node.wait(10_000);
    node.appendRecord();
    expect([node.state, node.raft.nextTickAtMs]).toEqual(['leader in 5', Infinity]);
  });

  test('announces itself again only to voters that have not fetched lately', () => {
    const node = start.leader();
    for (const id of [2, 3])
      node.respond(id, { kind: 'begin-quorum-epoch', error: 'NONE', leader: leaderOf(1) });
    node.wait(1);
    node.fetchFrom(2);
    node.wait(FETCH_TIMEOUT_MS / 2 - 1);
    expect(node.sent).toEqual(['begin-quorum-epoch to 3']);
    expect(node.lastSendTo(3).request).toEqual(
      requests.beginEpoch({ leaderId: 1, voter: keyOf(3), leaderEndpoints: endpointsOf(1) }),
    );
  });

  test('announces itself again only after the backoff if a voter responds with an error', () => {
    const node = start.leader();
    const response = { kind: 'begin-quorum-epoch', error: 'NONE', leader: leaderOf(1) } as const;
    node.wait(FETCH_TIMEOUT_MS / 2 - 1);
    node.respond(2, response);
    node.respond(3, { ...response, error: 'UNKNOWN_TOPIC_OR_PARTITION' });
    node.wait(1);
    expect(node.sent).toEqual(['begin-quorum-epoch to 2']);
  });

  test('responds at once if it has records, with their offset and size limit', () => {
    const request = requests.fetch({ fetchOffset: 7, lastFetchedEpoch: 3, maxWaitMs: 500 });
    expect(start.leader().request(request)).toMatchObject({
      startOffset: 0,
      outcome: { kind: 'read', from: 7, maxBytes: 1000 },
    });
  });

  test('responds at once if the logs diverge', () => {
    const request = requests.fetch({ fetchOffset: 9, maxWaitMs: 500 });
    expect(start.leader().request(request)).toMatchObject({
      outcome: { kind: 'diverging', at: endAt(8, 4) },
    });
  });

  test('completes a waiting fetch with a new high watermark, or at its timeout', () => {
    const node = start.leader();
    expect(node.request(requests.fetch({ replica: keyOf(9), maxWaitMs: 300 }))).toBeUndefined();
    node.request(requests.fetch({ highWatermark: 8, maxWaitMs: 300 }));
    expect(node.responses).toMatchObject([{ highWatermark: 8 }]);
    node.wait(299);
    expect(node.responses).toEqual([]);
    node.wait(1);
    expect(node.responses).toMatchObject([{ error: 'NONE', highWatermark: 8 }]);
  });

  test('sends an empty replica the latest snapshot, although it has the whole log', () => {
    const node = start.leader();
    const request = requests.fetch({ fetchOffset: 0, lastFetchedEpoch: 0 });
    expect(node.request(request)).toMatchObject({ outcome: { kind: 'read', from: 0 } });
    node.raft.snapshotWritten(endAt(3, 1));
    node.raft.snapshotWritten(endAt(5, 3));
    expect(node.request(request)).toMatchObject({ outcome: { kind: 'snapshot', id: endAt(5, 3) } });
  });

  test('counts a replica as caught up as of the last fetch whose log end it has reached', () => {
    const node = start.leader();
    const caughtUpTimes = [8, 9, 9, 12].map((fetchOffset) => {
      node.wait(100);
      node.appendRecord();
      node.fetchFrom(2, fetchOffset);
      return statusOf(node)?.voters[1]?.lastCaughtUpAtMs;
    });
    expect(caughtUpTimes).toEqual([undefined, START_MS + 100, START_MS + 100, START_MS + 400]);
  });

  test('lists an observer for five minutes after its last fetch, and never a consumer', () => {
    const node = start.unattached({ voters: [1], saved: { epoch: 3 } });
    node.fetchFrom(0);
    node.fetchFrom(-1);
    node.wait(299_999);
    expect(observerIds(node)).toEqual([0]);
    node.wait(1);
    expect(observerIds(node)).toEqual([]);
  });

  test('ranks successors by their log end, and then by their id', () => {
    const node = start.leader({ voters: [3, 2, 5, 1, 4] });
    node.request(requests.fetch({ replica: keyOf(5), fetchOffset: 0, lastFetchedEpoch: 0 }));
    node.shutDown();
    expect(node.lastSendTo(2).request).toEqual(
      requests.endEpoch({
        leaderId: 1,
        successors: [5, 2, 3, 4].map(keyOf),
        leaderEndpoints: endpointsOf(1),
      }),
    );
  });

  test('that has resigned serves no requests for a leader', () => {
    const node = start.resigned(logWithSnapshot());
    for (const request of [
      requests.fetch({ replica: keyOf(1) }),
      requests.fetchSnapshot(),
      requests.addVoter(),
      requests.removeVoter(),
      requests.updateVoter(),
    ]) {
      expect(node.request(request)).toMatchObject({
        kind: request.kind,
        error: 'NOT_LEADER_OR_FOLLOWER',
      });
    }
    expect(node.raft.upgradeKraftVersion(1, false, node.nowMs)).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(statusOf(node)).toBeUndefined();
  });
});
