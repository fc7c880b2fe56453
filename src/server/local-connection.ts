/**
 * A connection without a network: it calls the handlers of a node in this process. So passwords,
 * ACLs, quotas, injected faults and the journal do not apply to its requests.
 */
import { types } from 'node:util';
import { nextTurn } from '../base/next-turn';
import { inTurns, type Steps } from '../base/steps';
import { type Channel, ChannelError, withResponseTimeout } from '../client/channel';
import type { Clock, Timer } from '../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../protocol/api';
import { DescribeQuorum } from '../protocol/apis/describe-quorum';
import { Fetch } from '../protocol/apis/fetch';
import { Produce } from '../protocol/apis/produce';
import { withDefaults } from '../protocol/codec/codec';
import { type Shape, structWithDefaults } from '../protocol/schema';
import { interBrokerListenerName } from '../settings/listeners';
import { type FileSlice, takeBytes } from '../storage/segment/data-file';
import { CloseConnection } from './close-connection';
import { withoutQuotas } from './console-requests';
import type { RequestContext } from './context';
import { errorResponse, handleRequest } from './dispatch';
import { REGISTRY } from './handlers';
import type { Services } from './services';
import { Session } from './session';

const WATCH_INTERVAL_MS = 250;
const TURN_BYTES = 1024 * 1024;

export interface LocalOptions {
  /** A clock that keeps running while the node is paused or killed. */
  readonly clock: Clock;
  readonly clientId: string;
  /** See `Session.isConsole`. */
  readonly isConsole: boolean;
  /** How long a request may take, unless the caller gives a `timeoutMs`. */
  timeoutMs(api: AnyApi): number;
  /** With this, a request fails soon after its node is killed or paused, and not at its timeout. */
  readonly isRunning?: (node: Services) => boolean;
  /** To close the connection, call these functions. Each one cancels a pending request. */
  readonly pending: Set<() => void>;
}

/** `node` must be a broker. Requests reject with a ChannelError, as those of a `Channel` do. */
export function localConnection(
  node: Services,
  options: LocalOptions,
): Pick<Channel, 'latestUsableVersion' | 'request'> {
  const { clock, pending, isRunning } = options;
  const who = `node ${node.nodeId}`;
  return {
    latestUsableVersion: (api) => REGISTRY.find(api.key, 'broker') && api.servedVersions[1],
    async request(api, version, draft, { timeoutMs = options.timeoutMs(api) } = {}) {
      const onClosed = new Set<() => void>();
      const context = contextOf(node, Number(version), options, onClosed);
      let cancel = (): void => undefined;
      const handled = new Promise<ResponseOf<typeof api>>((resolve, reject) => {
        cancel = () => reject(new ChannelError('closed', `the connection to ${who} was closed`));
        handle(node, api, draft, context).then(resolve, reject);
      });
      pending.add(cancel);
      const watch = (): Timer | undefined =>
        isRunning &&
        clock.setTimer(WATCH_INTERVAL_MS, () => {
          if (isRunning(node)) watching = watch();
          else cancel();
        });
      let watching = watch();
      try {
        const response = await withResponseTimeout(clock, who, handled, timeoutMs);
        // The nodes and the clients can work between the parts of a long read or write.
        if (api.key === Produce.key || api.key === Fetch.key) await nextTurn(clock);
        return response;
      } catch (error) {
        // A long poll ends now, as it does when a client disconnects.
        for (const callback of [...onClosed]) callback();
        if (!(error instanceof CloseConnection)) throw error;
        throw new ChannelError('closed', `${who} rejected the request: ${error.message}`, error);
      } finally {
        pending.delete(cancel);
        watching?.cancel();
      }
    },
  };
}

async function handle<A extends AnyApi>(
  node: Services,
  api: A,
  draft: RequestDraft<A>,
  context: RequestContext,
): Promise<ResponseOf<A>> {
  const handler = REGISTRY.find(api.key, 'broker');
  if (handler === undefined) throw new ChannelError('unsupported', `${api.name} is not served`);
  // The controller would check the ACLs of a forwarded request.
  const asNode = <B extends AnyApi>(other: B, request: RequestDraft<B>) =>
    node.controller.sendAsNode(
      other,
      request,
      'client',
      other.key === api.key ? context.apiVersion : undefined,
    );
  const isAnsweredHere = api.key === DescribeQuorum.key && node.quorum.status() !== undefined;
  if (handler.needsRequestBytes && !isAnsweredHere) return asNode(api, draft);
  const controller = { send: asNode, sendAsNode: asNode, leaderId: node.controller.leaderId };
  const services = Object.create(withoutQuotas(node), { controller: { value: controller } });
  const body = withDefaults(api.request, draft);
  const result = await Promise.resolve(handleRequest(handler, body, context, services)).catch(
    (error) => errorResponse(handler, body, context, error, node),
  );
  const response = await inTurns(node.clock, fillDefaults(api.response.shape, result as Struct));
  if (api.key === Fetch.key) await readRecords(response as ResponseOf<typeof Fetch>, node.clock);
  return response as ResponseOf<A>;
}

type Struct = Readonly<Record<string, unknown>>;

/** Like `withDefaults`, with one step for each struct in a list. */
function* fillDefaults(shape: Shape, draft: Struct): Steps<unknown> {
  const lists = listsOf(shape);
  const emptied = { ...draft };
  for (const [name] of lists) if (Array.isArray(draft[name])) emptied[name] = undefined;
  const struct = structWithDefaults(shape, emptied) as Record<string, unknown>;
  for (const [name, element] of lists) {
    const items = draft[name];
    if (!Array.isArray(items)) continue;
    const isFlat = listsOf(element).length === 0;
    const list = new Array(items.length);
    for (let at = 0; at < list.length; at++) {
      list[at] = isFlat
        ? structWithDefaults(element, items[at])
        : yield* fillDefaults(element, items[at]);
      yield;
    }
    struct[name] = list;
  }
  return struct;
}

const knownLists = new Map<Shape, readonly (readonly [string, Shape])[]>();

/** The fields that are lists of structs, each with the shape of its elements. */
function listsOf(shape: Shape) {
  let lists = knownLists.get(shape);
  if (lists === undefined) {
    lists = Object.entries(shape).flatMap(([name, { spec }]) =>
      spec.type.kind === 'array' && spec.type.element.kind === 'struct'
        ? [[name, spec.type.element.shape] as const]
        : [],
    );
    knownLists.set(shape, lists);
  }
  return lists;
}

/** The handler returns parts of files, which a connection reads when it sends them. */
async function readRecords({ responses }: ResponseOf<typeof Fetch>, clock: Clock): Promise<void> {
  for (const partition of responses.flatMap(({ partitions }) => partitions)) {
    const records: unknown = partition.records;
    if (records === null || types.isUint8Array(records)) continue;
    const slice = records as FileSlice;
    const bytes = slice.length > TURN_BYTES ? await takeInTurns(slice, clock) : takeBytes(slice);
    Object.assign(partition, { records: bytes });
  }
}

/** Like `takeBytes`. A batch is never split, so one slice can have many megabytes. */
async function takeInTurns(slice: FileSlice, clock: Clock): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(slice.length);
  try {
    for (let at = 0; ; await nextTurn(clock)) {
      const length = Math.min(TURN_BYTES, bytes.length - at);
      const count = slice.file.read(bytes, at, length, slice.position + at);
      at += count;
      if (count < length || at === bytes.length) return bytes.subarray(0, at);
    }
  } finally {
    slice.release();
  }
}

function contextOf(
  { clock, settings }: Services,
  apiVersion: number,
  { clientId, isConsole }: LocalOptions,
  onClosed: Set<() => void>,
): RequestContext {
  // A session without an authorizer may do everything. All brokers have this listener.
  const session = new Session({
    connectionId: 0,
    listener: interBrokerListenerName(settings),
    listenerType: 'broker',
    securityProtocol: 'PLAINTEXT',
    clientHost: '127.0.0.1',
    clientPort: 0,
    clientId: clientId ?? '',
  });
  session.isConsole = isConsole;
  return {
    apiVersion,
    correlationId: 0,
    clientId,
    receivedAtMs: clock.monotonicMs(),
    session,
    requestBytes: undefined,
    stopwatch: undefined,
    allowNextRequest: () => undefined,
    closeAfterResponse: () => undefined,
    onClosed(callback) {
      onClosed.add(callback);
      return () => onClosed.delete(callback);
    },
  };
}
