/** What the core of one node sends is what the core of the other node receives. */
import { METADATA_TOPIC, METADATA_TOPIC_ID } from '../../../src/base/ids';
import type { Channel } from '../../../src/client/channel';
import type { NetworkClient } from '../../../src/client/network-client';
import type { AnyApi, AnyMessage } from '../../../src/protocol/api';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { decodeMessage, encodeMessage } from '../../../src/protocol/codec/codec';
import { Errors } from '../../../src/protocol/errors';
import type {
  CurrentLeader,
  OutboundRequest,
  QuorumRequest,
} from '../../../src/raft/core/messages';
import { fetchedBatches } from '../../../src/raft/log/batches';
import type { ServedResponse } from '../../../src/raft/pending-requests';
import { leaderFrom, metadataPartition } from '../../../src/raft/wire/fields';
import * as inbound from '../../../src/raft/wire/inbound';
import { PeerNetworkChannel } from '../../../src/raft/wire/network-channel';
import { sendRequest } from '../../../src/raft/wire/outbound';
import {
  endAt,
  endpointsOf,
  keyOf,
  keyWithoutDirectory,
  leaderOf,
  requests,
  responses,
} from '../core/messages';
import { batchOf } from '../log/files';

const CONVERSIONS = {
  vote: [inbound.voteRequest, inbound.voteResponse],
  'begin-quorum-epoch': [inbound.beginQuorumEpochRequest, inbound.epochResponse],
  'end-quorum-epoch': [inbound.endQuorumEpochRequest, inbound.epochResponse],
  fetch: [inbound.fetchRequest, inbound.fetchResponse],
  'fetch-snapshot': [inbound.fetchSnapshotRequest, inbound.fetchSnapshotResponse],
  'add-voter': [inbound.addVoterRequest, inbound.voterChangeResponse],
  'remove-voter': [inbound.removeVoterRequest, inbound.voterChangeResponse],
  'update-voter': [inbound.updateVoterRequest, inbound.updateVoterResponse],
} as const;

const ALL_REQUESTS = Object.values(requests).map((create) => create());
const PARTITION_REQUESTS = ALL_REQUESTS.filter(({ kind }) => !kind.endsWith('-voter'));
const FAILED = responses.failed({ error: 'INCONSISTENT_CLUSTER_ID' });
const UNSUPPORTED = responses.failed({ error: 'UNSUPPORTED_VERSION' });

const transmit = (message: AnyMessage, version: number, draft: unknown) =>
  decodeMessage(message, version, encodeMessage(message, version, draft));

/** Encodes and decodes both messages. With a negative `maxVersion`, the peer lacks the API. */
function createChannel(serve: (body: never, version: number) => unknown, maxVersion = Infinity) {
  const channel = {
    latestUsableVersion: (api: AnyApi) =>
      maxVersion < 0 ? undefined : Math.min(maxVersion, api.servedVersions[1]),
    async request(api: AnyApi, version: number, draft: unknown) {
      const body = transmit(api.request, version, draft) as never;
      return transmit(api.response, version, serve(body, version));
    },
  };
  return channel as unknown as Channel;
}

/** Returns both messages as they arrive. `changes` replaces fields of Kafka's response. */
async function exchange(
  sent: QuorumRequest,
  served: ServedResponse,
  maxVersion = Infinity,
  changes = {},
) {
  const [toRequest, toResponse] = CONVERSIONS[sent.kind];
  let request: QuorumRequest | undefined;
  const channel = createChannel((body, apiVersion) => {
    request = toRequest(body, apiVersion);
    return {
      ...toResponse(served, { apiVersion, session: { listener: 'CONTROLLER' } }),
      ...changes,
    };
  }, maxVersion);
  const response = await sendRequest(channel, sent, 'CONTROLLER');
  return { request, response };
}

const SERVED_FETCH = {
  ...responses.fetch({ highWatermark: 6 }),
  startOffset: 2,
  outcome: { kind: 'nothing' },
  bytes: Buffer.alloc(0),
} as const;

/** Each request whose response names the leader, with such a response. */
function responsesNaming(leader: CurrentLeader): [QuorumRequest, ServedResponse][] {
  const head = { error: 'FENCED_LEADER_EPOCH', leader } as const;
  return [
    [requests.vote(), responses.vote(head)],
    [requests.beginEpoch(), { kind: 'begin-quorum-epoch', ...head }],
    [requests.endEpoch(), { kind: 'end-quorum-epoch', ...head }],
    [requests.fetch(), { ...SERVED_FETCH, ...head }],
    [
      requests.fetchSnapshot(),
      { ...responses.fetchSnapshot(head), bytes: Buffer.alloc(0), maxBytes: 0 },
    ],
    [requests.updateVoter(), { kind: 'update-voter', ...head }],
  ];
}

describe('a request', () => {
  test.each([
    ...ALL_REQUESTS,
    requests.vote({ voter: undefined, isPreVote: true }),
    requests.vote({ voter: keyWithoutDirectory(0) }),
    requests.beginEpoch({ voter: undefined }),
    requests.beginEpoch({ voter: keyOf(0) }),
    requests.endEpoch({ successors: [keyWithoutDirectory(3)] }),
    requests.fetch({ lastFetchedEpoch: 3, highWatermark: 6, maxWaitMs: 500 }),
    requests.fetchSnapshot({ position: 9 }),
    requests.addVoter({ ackWhenCommitted: false }),
  ])('$kind arrives unchanged, and so does its error ($#)', async (sent) => {
    const { request, response } = await exchange(sent, FAILED);
    expect([request, response.error]).toEqual([sent, FAILED.error]);
  });

  test.each([
    [requests.vote(), 0, { candidate: keyWithoutDirectory(2), voter: undefined }],
    [requests.endEpoch(), 0, { successors: [1, 3].map(keyWithoutDirectory) }],
    [requests.fetch(), 15, { replica: keyWithoutDirectory(2) }],
    [requests.addVoter(), 0, { ackWhenCommitted: true }],
  ])('reaches an older node with the fields of its version (%#)', async (sent, version, fields) => {
    expect((await exchange(sent, FAILED, version)).request).toMatchObject(fields);
  });

  test('is not sent if the other node lacks the API or a field that it needs', async () => {
    const cases: (readonly [OutboundRequest, number])[] = [
      ...ALL_REQUESTS.map((request) => [request, -1] as const),
      [{ kind: 'api-versions' }, -1],
      [requests.vote({ isPreVote: true }), 1],
      [requests.fetch(), 14],
      [requests.addVoter({ ackWhenCommitted: false }), 0],
    ];
    const serve = jest.fn();
    for (const [request, version] of cases) {
      expect(await sendRequest(createChannel(serve, version), request, 'CONTROLLER')).toEqual(
        UNSUPPORTED,
      );
    }
    expect(serve).not.toHaveBeenCalled();
  });

  test('to fetch has the replica id in another field before version 15', () => {
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 0 }];
    const topics = [{ topicId: METADATA_TOPIC_ID, partitions }];
    const draft = { replicaId: 2, maxWaitMs: 0, minBytes: 0, topics, forgottenTopicsData: [] };
    const body = decodeMessage(Fetch.request, 14, encodeMessage(Fetch.request, 14, draft));
    expect(inbound.fetchRequest(body, 14)).toMatchObject({ replica: { id: 2 } });
  });

  test('must not have a second topic', () => {
    const topic = { name: METADATA_TOPIC, partitions: [0] };
    expect(metadataPartition([topic, topic], (index) => index)).toBeUndefined();
  });
});

describe('a response', () => {
  const OTHER_LISTENER = endpointsOf(9, { name: 'OTHER' });

  test.each([
    [leaderOf(undefined), []],
    [{ ...leaderOf(0), endpoints: [...OTHER_LISTENER, ...endpointsOf(0)] }, endpointsOf(0)],
    [{ ...leaderOf(2), endpoints: OTHER_LISTENER }, []],
  ])('names the leader %j with the endpoint of the listener', async (leader, endpoints) => {
    for (const [request, served] of responsesNaming(leader)) {
      const { response } = await exchange(request, served, 16);
      expect(response).toMatchObject({
        kind: served.kind,
        error: served.error,
        leader: { ...leader, endpoints },
      });
    }
  });

  test('does not give the leader the endpoint of another node', () => {
    const others = [{ nodeId: 3, host: 'host-3', port: 9093 }];
    expect(leaderFrom({ leaderId: 2, leaderEpoch: 4 }, others, 'CONTROLLER').endpoints).toEqual([]);
  });

  test('with an error for the whole request is a failure, even with a partition', async () => {
    for (const [request, served] of responsesNaming(leaderOf(2))) {
      const { response } = await exchange(request, served, Infinity, {
        errorCode: Errors[FAILED.error],
      });
      expect(response.error).toBe(FAILED.error);
    }
  });

  test.each(PARTITION_REQUESTS)('to $kind without the partition is a failure', async (request) => {
    const { response } = await exchange(request, responses.failed({ error: 'NONE' }));
    expect(response).toEqual(responses.failed({ error: 'UNKNOWN_SERVER_ERROR' }));
  });

  test.each<[QuorumRequest, ServedResponse]>([
    [requests.vote(), responses.vote({ isGranted: true })],
    [requests.vote(), responses.vote({ isGranted: false })],
    [requests.addVoter(), { kind: 'add-voter', error: 'DUPLICATE_VOTER' }],
    [requests.removeVoter(), { kind: 'remove-voter', error: 'VOTER_NOT_FOUND' }],
  ])('keeps the decision (%#)', async (request, served) => {
    expect((await exchange(request, served)).response).toEqual(served);
  });

  test.each([
    { kind: 'diverging', at: endAt(5, 0) },
    { kind: 'snapshot', id: endAt(5, 3) },
    { kind: 'snapshot', id: endAt(0, -1) },
    { kind: 'snapshot', id: endAt(-1, 0) },
  ] as const)('to a fetch keeps the outcome %j', async (outcome) => {
    const { response } = await exchange(requests.fetch(), { ...SERVED_FETCH, outcome });
    expect(response).toEqual(responses.fetch({ highWatermark: 6, outcome }));
  });

  test('carries the bytes of the log or of a snapshot', async () => {
    const bytes = batchOf(8, 4, 'a');
    const fetched = await exchange(requests.fetch(), { ...SERVED_FETCH, bytes });
    expect(fetched.response).toMatchObject({
      outcome: { kind: 'batches', batches: fetchedBatches(bytes) },
    });
    const part = { ...responses.fetchSnapshot({ position: 9, size: 500 }), bytes };
    expect((await exchange(requests.fetchSnapshot(), { ...part, maxBytes: 100 })).response).toEqual(
      part,
    );
  });

  test('is correct in the fields that only Kafka and tools read', () => {
    const context = { apiVersion: 18, session: { listener: 'CONTROLLER' } };
    expect(inbound.fetchResponse(SERVED_FETCH, context)).toHaveProperty(
      'responses.0.partitions.0.logStartOffset',
      2,
    );
    const diverging = { ...SERVED_FETCH, outcome: { kind: 'diverging', at: endAt(5, 3) } } as const;
    expect(inbound.fetchResponse(diverging, context)).not.toHaveProperty(
      'responses.0.partitions.0.snapshotId',
    );
    expect(inbound.voterChangeResponse({ ...FAILED, message: 'why' }).errorMessage).toBe('why');
  });

  test.each([
    ['kraft.version', { min: 1, max: 2 }],
    ['metadata.version', undefined],
  ])('to ApiVersions with the feature %s has the levels %j', async (name, kraftVersions) => {
    const supportedFeatures = [{ name, minVersion: 1, maxVersion: 2 }];
    const channel = createChannel(() => ({ errorCode: 0, apiKeys: [], supportedFeatures }));
    expect(await sendRequest(channel, { kind: 'api-versions' }, 'CONTROLLER')).toEqual(
      responses.apiVersions({ kraftVersions }),
    );
  });
});

test.each([
  ['CLUSTER_AUTHORIZATION_FAILED', 3],
  ['INCONSISTENT_CLUSTER_ID', 0],
] as const)(
  'fetches have their own connections, and %s reports %d denials',
  async (error, denialCount) => {
    const channel = createChannel(() => ({
      errorCode: Errors[error],
      sessionId: 0,
      topics: [],
      responses: [],
    }));
    const clients = [0, 1].map(() => ({
      channelTo: jest.fn(async () => channel),
      close: jest.fn(),
    }));
    const unused = [...clients];
    const onDenied = jest.fn();
    const network = new PeerNetworkChannel(
      () => unused.shift() as unknown as NetworkClient,
      'CONTROLLER',
      onDenied,
    );
    for (const request of [requests.fetch(), requests.vote(), requests.beginEpoch()]) {
      expect(await network.send({ id: 2, host: 'host-2', port: 9093 }, request)).toEqual(
        responses.failed({ error }),
      );
    }
    network.close();
    expect(clients.map(({ channelTo }) => channelTo.mock.calls.length).sort()).toEqual([1, 2]);
    for (const { close } of clients) expect(close).toHaveBeenCalledTimes(1);
    expect(onDenied).toHaveBeenCalledTimes(denialCount);
  },
);
