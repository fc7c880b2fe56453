/** A server with three handlers that the test controls, on a simulated network. */
import type { Clock } from '../../../src/platform/platform';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { Heartbeat } from '../../../src/protocol/apis/heartbeat';
import { SyncGroup } from '../../../src/protocol/apis/sync-group';
import { ApiError, Errors } from '../../../src/protocol/errors';
import type { OpaqueBytes } from '../../../src/protocol/schema';
import { CloseConnection } from '../../../src/server/close-connection';
import type { RequestContext } from '../../../src/server/context';
import { type AnyHandler, serve } from '../../../src/server/handler';
import { Registry } from '../../../src/server/registry';
import { Server, type ServerLimits } from '../../../src/server/server';
import type { Services } from '../../../src/server/services';
import { testSettings } from '../../support/settings';
import { TestWorld } from '../../support/world';
import { RawClient, requestBytes } from '../support/raw-client';

const LIMITS: ServerLimits = {
  maxFrameBytes: 1024 * 1024,
  maxQueuedBytes: 1024 * 1024,
  maxIdleMs: 600_000,
};

interface PendingSync {
  readonly groupId: string;
  readonly context: RequestContext;
  respond(errorCode?: number, assignment?: Buffer): void;
  fail(error: Error): void;
}

/** The size of the response to a SyncGroup for the group `large`. */
const LARGE_BYTES = 512 * 1024;

/** Handlers that respond to Heartbeat immediately, and to the others when the test wants. */
function testHandlers(spend: (ms: number) => void) {
  const pending: PendingSync[] = [];
  const executed: string[] = [];
  const heartbeat = serve({
    api: Heartbeat,
    handle({ groupId }) {
      executed.push(groupId);
      if (groupId === 'slow') spend(5);
      if (groupId === 'refuse') throw new ApiError(Errors.UNKNOWN_MEMBER_ID, 'no');
      if (groupId === 'close') throw new CloseConnection('the handler closes it');
      if (groupId === 'bug') throw new Error('a bug');
      if (groupId === 'promise') return Promise.resolve({ errorCode: 0 });
      return groupId === 'silent' ? undefined : { errorCode: 0 };
    },
  });
  const syncGroup = serve({
    api: SyncGroup,
    handle({ groupId }, context) {
      executed.push(groupId);
      if (groupId === 'large') return { errorCode: 0, assignment: Buffer.alloc(LARGE_BYTES) };
      if (groupId === 'huge') return { errorCode: 0, assignment: Buffer.alloc(45 * 1024 * 1024) };
      if (groupId.startsWith('released')) context.allowNextRequest();
      return new Promise((resolve, reject) => {
        pending.push({
          groupId,
          context,
          respond: (errorCode = 0, assignment = Buffer.from(groupId)) =>
            resolve({ errorCode, assignment }),
          fail: reject,
        });
      });
    },
  });
  /** Each function responds to one Fetch. */
  const fetches: ((records: OpaqueBytes) => void)[] = [];
  const fetch = serve({
    api: Fetch,
    async handle(_, context) {
      context.allowNextRequest();
      const records = await new Promise<OpaqueBytes>((resolve) => fetches.push(resolve));
      const partitions = [{ partitionIndex: 0, errorCode: 0, highWatermark: 0, records }];
      return { responses: [{ topic: 't', partitions }] };
    },
  });
  return { pending, fetches, executed, handlers: [heartbeat, syncGroup, fetch] as AnyHandler[] };
}

export async function setUp(limits: Partial<ServerLimits> = {}, isStarted = true) {
  const world = new TestWorld();
  const node = world.machine('node');
  const clientMachine = world.machine('client');
  /** How much time the handlers used. */
  let spentMs = 0;
  const { pending, fetches, executed, handlers } = testHandlers((ms) => {
    spentMs += ms;
  });
  /** How many requests had been handled each time the server yielded to the event loop. */
  const yields: number[] = [];
  const { clock: real } = node;
  const clock: Clock = {
    // Like the real one in a turn that is late, it does not see the time of the handlers.
    monotonicMs: () => real.monotonicMs(),
    preciseMs: () => real.preciseMs() + spentMs,
    wallMs: () => real.wallMs(),
    setTimer: (delayMs, callback) => real.setTimer(delayMs, callback),
    sleep: (delayMs) => real.sleep(delayMs),
    afterTurn: (callback) => real.afterTurn(callback),
    nextTurn: (callback) => {
      yields.push(executed.length);
      real.nextTurn(callback);
    },
    onGap: (listener) => real.onGap(listener),
  };
  const server = new Server({
    clock,
    network: node.network,
    logger: node.log,
    registry: new Registry(handlers),
    limits: { ...LIMITS, ...limits },
  });
  const start = () => server.start({ clock: node.clock, settings: testSettings() } as Services);
  if (isStarted) start();
  const listener = {
    name: 'PLAINTEXT',
    type: 'broker',
    host: 'node',
    port: 9092,
    protocol: 'PLAINTEXT',
  } as const;
  await world.outcome(server.listen(listener));
  const connect = async (): Promise<RawClient> => {
    const client = new RawClient(clientMachine.network, 'node', 9092);
    await world.advance(10);
    return client;
  };
  return { world, node, server, start, pending, fetches, executed, yields, connect };
}

export const heartbeat = (client: RawClient, groupId: string): number =>
  client.send(Heartbeat, 4, { groupId, generationId: 1, memberId: 'm' });
export const sync = (client: RawClient, groupId: string): number =>
  client.send(SyncGroup, 5, { groupId, generationId: 1, memberId: 'm', assignments: [] });
export const heartbeatBytes = (groupId: string, correlationId: number): Buffer =>
  requestBytes(Heartbeat, 4, { groupId, generationId: 1, memberId: 'm' }, correlationId);
export const ids = (client: RawClient): number[] =>
  client.responses().map(({ correlationId }) => correlationId);
