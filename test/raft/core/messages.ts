/** Messages that node 1 receives from node 2 in epoch 4. A test names the fields that differ. */
import type {
  CurrentLeader,
  InboundResponse,
  QuorumRequest,
} from '../../../src/raft/core/messages';
import type { Endpoint, ReplicaKey, Voter } from '../../../src/raft/core/voter-set';

export type Request<Kind> = Extract<QuorumRequest, { kind: Kind }>;
export type Response<Kind> = Extract<InboundResponse, { kind: Kind }>;

export const keyOf = (id: number) => ({
  id,
  directoryId: Buffer.alloc(16, id + 0x40).toString('base64url'),
});

export const keyWithOtherDirectory = (id: number): ReplicaKey => ({ ...keyOf(99), id });
export const keyWithoutDirectory = (id: number): ReplicaKey => ({ id, directoryId: undefined });

export const endpointsOf = (id: number, changes: Partial<Endpoint> = {}): Endpoint[] => [
  { name: 'CONTROLLER', host: `host-${id}`, port: 9093, ...changes },
];

export const voterOf = (id: number, changes: Partial<Voter> = {}): Voter => ({
  key: keyOf(id),
  endpoints: endpointsOf(id),
  minKraftVersion: 0,
  maxKraftVersion: 1,
  ...changes,
});

export const leaderOf = (leaderId: number | undefined, epoch = 4): CurrentLeader => ({
  leaderId,
  epoch,
  endpoints: leaderId === undefined ? [] : endpointsOf(leaderId),
});

export const endAt = (offset: number, epoch: number) => ({ offset, epoch });

function withDefaults<Message>(defaults: Message) {
  return (changes: Partial<Message> = {}): Message => ({ ...defaults, ...changes });
}

const HEADER = { clusterId: 'cluster', epoch: 4 };

export const requests = {
  vote: withDefaults<Request<'vote'>>({
    kind: 'vote',
    ...HEADER,
    candidate: keyOf(2),
    voter: keyOf(1),
    end: endAt(7, 3),
    isPreVote: false,
  }),
  beginEpoch: withDefaults<Request<'begin-quorum-epoch'>>({
    kind: 'begin-quorum-epoch',
    ...HEADER,
    leaderId: 2,
    voter: keyOf(1),
    leaderEndpoints: endpointsOf(2),
  }),
  endEpoch: withDefaults<Request<'end-quorum-epoch'>>({
    kind: 'end-quorum-epoch',
    ...HEADER,
    leaderId: 2,
    successors: [keyOf(1), keyOf(3)],
    leaderEndpoints: endpointsOf(2),
  }),
  fetch: withDefaults<Request<'fetch'>>({
    kind: 'fetch',
    ...HEADER,
    replica: keyOf(2),
    fetchOffset: 8,
    lastFetchedEpoch: 4,
    highWatermark: -1,
    maxWaitMs: 0,
    maxBytes: 1000,
  }),
  fetchSnapshot: withDefaults<Request<'fetch-snapshot'>>({
    kind: 'fetch-snapshot',
    ...HEADER,
    replica: keyOf(2),
    snapshot: endAt(5, 3),
    position: 0,
    maxBytes: 100,
  }),
  addVoter: withDefaults<Request<'add-voter'>>({
    kind: 'add-voter',
    clusterId: 'cluster',
    timeoutMs: 1800,
    voter: keyOf(0),
    endpoints: endpointsOf(0),
    ackWhenCommitted: true,
  }),
  removeVoter: withDefaults<Request<'remove-voter'>>({
    kind: 'remove-voter',
    clusterId: 'cluster',
    voter: keyOf(3),
  }),
  updateVoter: withDefaults<Request<'update-voter'>>({
    kind: 'update-voter',
    ...HEADER,
    voter: keyOf(2),
    endpoints: endpointsOf(2),
    minKraftVersion: 0,
    maxKraftVersion: 1,
  }),
};

export const responses = {
  vote: withDefaults<Response<'vote'>>({
    kind: 'vote',
    error: 'NONE',
    leader: leaderOf(undefined),
    isGranted: true,
  }),
  fetch: withDefaults<Response<'fetch'>>({
    kind: 'fetch',
    error: 'NONE',
    leader: leaderOf(2),
    highWatermark: -1,
    outcome: { kind: 'batches', batches: [] },
  }),
  fetchSnapshot: withDefaults<Response<'fetch-snapshot'>>({
    kind: 'fetch-snapshot',
    error: 'NONE',
    leader: leaderOf(2),
    snapshot: endAt(20, 3),
    position: 0,
    size: 10,
    bytes: Buffer.alloc(5),
  }),
  apiVersions: withDefaults<Response<'api-versions'>>({
    kind: 'api-versions',
    error: 'NONE',
    kraftVersions: { min: 0, max: 1 },
  }),
  failed: withDefaults<Response<'failed'>>({ kind: 'failed', error: 'BROKER_NOT_AVAILABLE' }),
};
