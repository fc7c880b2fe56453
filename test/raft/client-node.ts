/** The `RaftClient` of node 1 on a disk in memory. The test responds for the other nodes. */
import { invariant } from '../../src/base/invariant';
import type { Clock, Timer } from '../../src/platform/platform';
import { RaftClient } from '../../src/raft/client';
import type { ElectionState } from '../../src/raft/core/epoch-state';
import type { InboundResponse, OutboundRequest } from '../../src/raft/core/messages';
import type { Destination } from '../../src/raft/core/voter-set';
import { fetchedBatches } from '../../src/raft/log/batches';
import { encodeQuorumState } from '../../src/raft/log/quorum-state-file';
import type { NetworkChannel, QuorumSettings, RaftClientOptions } from '../../src/raft/options';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import type { FaultyDisk } from '../storage/faulty-disk';
import { DEFAULT_QUORUM_SETTINGS } from '../support/settings';
import { TestWorld } from '../support/world';
import { endpointsOf, keyOf, leaderOf, requests, responses } from './core/messages';
import { createDisk, LOG } from './log/files';
import { StringListener, stringSerde } from './string-listener';

interface Options extends Partial<Omit<RaftClientOptions<string>, 'settings' | 'listener'>> {
  readonly disk?: FaultyDisk;
  readonly settings?: Partial<QuorumSettings>;
  readonly voterIds?: readonly number[];
}

interface SentRequest {
  readonly to: Destination;
  readonly request: OutboundRequest;
  readonly complete: (outcome: InboundResponse | Error) => void;
}

class ManualTransport implements NetworkChannel {
  readonly sent: SentRequest[] = [];
  isClosed = false;

  send(to: Destination, request: OutboundRequest): Promise<InboundResponse> {
    return new Promise((resolve, reject) => {
      this.sent.push({
        to,
        request,
        complete: (outcome) => (outcome instanceof Error ? reject(outcome) : resolve(outcome)),
      });
    });
  }

  close(): void {
    this.isClosed = true;
  }
}

/** Keeps the timers in `pending` until they fire or are cancelled. */
function trackTimers(clock: Clock, pending: Set<Timer>): Clock {
  const setTimer = (delayMs: number, callback: () => void): Timer => {
    const timer = clock.setTimer(delayMs, () => {
      pending.delete(timer);
      callback();
    });
    pending.add(timer);
    return {
      cancel: () => {
        pending.delete(timer);
        timer.cancel();
      },
    };
  };
  return { ...clock, setTimer };
}

export type ClientNode = Awaited<ReturnType<typeof startNode>>;

/** By default, the node is the only voter and leads epoch 1. */
export async function startNode({ disk = createDisk(), voterIds = [1], ...options }: Options = {}) {
  const world = new TestWorld();
  const machine = world.machine('one', disk);
  const timers = new Set<Timer>();
  const clock = trackTimers(machine.clock, timers);
  const dir = new LogDir('/data', keyOf(1).directoryId);
  const listener = new StringListener();
  const transport = new ManualTransport();
  const opening = RaftClient.open({
    platform: { ...machine, clock },
    dir,
    clusterId: 'cluster',
    nodeId: 1,
    isController: true,
    listenerName: 'CONTROLLER',
    endpoints: endpointsOf(1),
    staticVoters: voterIds.map((id) => ({ id, host: `host-${id}`, port: 9093 })),
    bootstrapServers: [],
    serde: stringSerde,
    listener,
    transport: voterIds.length > 1 ? transport : undefined,
    ...options,
    settings: { ...DEFAULT_QUORUM_SETTINGS, ...options.settings },
  });
  const client = await world.outcome(opening);
  await world.settle();
  return { world, clock, timers, disk, dir, listener, transport, client, lines: machine.lines };
}

async function startInEpoch4(saved: Partial<ElectionState>, options: Options): Promise<ClientNode> {
  const { disk = createDisk() } = options;
  const state = { epoch: 4, leaderId: undefined, voted: undefined, voters: [], kraftVersion: 0 };
  await disk.replace(`${LOG}/quorum-state`, encodeQuorumState({ ...state, ...saved }));
  return startNode({ voterIds: [1, 2, 3], ...options, disk });
}

/** Node 2 leads epoch 4. */
export const startFollower = (options: Options = {}) => startInEpoch4({ leaderId: 2 }, options);

/** The node leads epoch 4, and has not committed its LeaderChange record. */
export async function startLeader(options: Options = {}): Promise<ClientNode> {
  const node = await startInEpoch4({ voted: keyOf(1) }, options);
  for (const { complete } of node.transport.sent) complete(responses.vote());
  await node.world.settle();
  return node;
}

/** Completes the last request that the node has sent. */
export async function respond(node: ClientNode, outcome: InboundResponse | Error): Promise<void> {
  const last = node.transport.sent.at(-1);
  invariant(last !== undefined, 'the node has sent a request');
  last.complete(outcome);
  await node.world.settle();
}

export function respondWithBatches(
  node: ClientNode,
  batches: readonly Buffer[],
  highWatermark: number,
): Promise<void> {
  const outcome = { kind: 'batches', batches: fetchedBatches(Buffer.concat(batches)) } as const;
  const leader = { leaderId: 2, epoch: node.client.election.epoch, endpoints: [] };
  return respond(node, responses.fetch({ leader, outcome, highWatermark }));
}

/** The leader resigns, and the node wins the pre-vote and the vote for the next epoch. */
export async function winNextElection(node: ClientNode): Promise<void> {
  const { epoch } = node.client.election;
  await node.client.request(requests.endEpoch({ epoch }));
  await respond(node, responses.vote({ leader: leaderOf(undefined, epoch) }));
  await respond(node, responses.vote({ leader: leaderOf(undefined, epoch + 1) }));
}

/** Another voter tells the leader that it has the records before `fetchOffset`. */
export async function acknowledge(node: ClientNode, fetchOffset: number, id = 2): Promise<void> {
  await node.client.request(requests.fetch({ replica: keyOf(id), fetchOffset }));
  await node.world.settle();
}

export async function append({ client, world }: ClientNode, ...records: string[]): Promise<void> {
  client.append(client.leader.epoch, records);
  await world.settle();
}

export async function releaseSyncs({ disk, world }: ClientNode): Promise<void> {
  disk.isSyncHeld = false;
  disk.releaseSyncs();
  await world.settle();
}

/** The result is undefined until the promise resolves. */
export function watch<Value>(promise: Promise<Value>): { result?: { value: Value } } {
  const watched: { result?: { value: Value } } = {};
  void promise.then((value) => {
    watched.result = { value };
  });
  return watched;
}
