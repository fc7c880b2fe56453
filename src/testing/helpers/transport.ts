/**
 * The transport with which the helpers use `admin`. It calls the handlers of the nodes in this
 * process. So passwords, ACLs, quotas, faults and the journal do not apply to its requests.
 */
import { types } from 'node:util';
import type { Transport } from '../../admin/transport';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import type { Clock, Timer } from '../../platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../protocol/api';
import { Fetch } from '../../protocol/apis/fetch';
import { Produce } from '../../protocol/apis/produce';
import { withDefaults } from '../../protocol/codec/codec';
import type { RequestContext } from '../../server/context';
import { errorResponse, handleRequest } from '../../server/dispatch';
import type { AnyHandler } from '../../server/handler';
import { REGISTRY } from '../../server/handlers';
import type { Services } from '../../server/services';
import { Session } from '../../server/session';
import { interBrokerListenerName } from '../../settings/listeners';
import type { FileSlice } from '../../storage/log/log';
import { takeBytes } from '../traffic/faulty-responses';

/** A node that is killed or paused never responds. Then the next attempt asks another one. */
const RESPONSE_TIMEOUT_MS = 400;

/**
 * `find` returns the running node with an id, or any running node for a negative id. A Produce
 * request cannot be repeated, so it gets `produceTimeoutMs`.
 */
export function localTransport(
  clock: Clock,
  find: (nodeId: number) => Services,
  produceTimeoutMs: number,
): Transport {
  return {
    bootstrap: [{ id: -1, host: '', port: 0 }],
    async connect({ id }) {
      const node = find(id);
      return {
        latestUsableVersion: (api) => api.servedVersions[1],
        async request(api, version, draft) {
          const timeoutMs = api.key === Produce.key ? produceTimeoutMs : RESPONSE_TIMEOUT_MS;
          const handled = handle(node, api, Number(version), draft);
          const response = await inTime(clock, `node ${node.nodeId}`, handled, timeoutMs);
          // The nodes and the clients can work between the parts of a long read or write.
          if (api.key === Produce.key || api.key === Fetch.key) await nextTurn(clock);
          return response;
        },
      };
    },
    close: () => undefined,
  };
}

/** Rejects with a ChannelError if the response is late. */
export function inTime<T>(
  clock: Clock,
  who: string,
  response: Promise<T>,
  timeoutMs = RESPONSE_TIMEOUT_MS,
): Promise<T> {
  let timer: Timer;
  return new Promise<T>((resolve, reject) => {
    const late = () => reject(new ChannelError('timed-out', `${who} does not respond`));
    timer = clock.setTimer(timeoutMs, late);
    response.then(resolve, reject);
  }).finally(() => timer.cancel());
}

async function handle<A extends AnyApi>(
  node: Services,
  api: A,
  apiVersion: number,
  draft: RequestDraft<A>,
): Promise<ResponseOf<A>> {
  const handler = REGISTRY.find(api.key, 'broker') as AnyHandler;
  // The controller would check the ACLs of a forwarded request.
  if (handler.needsRequestBytes) return node.controller.sendAsNode(api, draft, 'client');
  const body = withDefaults(api.request, draft);
  const context = contextOf(node, apiVersion);
  const withoutQuotas: Services = Object.create(node, { quotas: { value: undefined } });
  const result = await Promise.resolve(handleRequest(handler, body, context, withoutQuotas)).catch(
    (error) => errorResponse(handler, body, context, error, node),
  );
  const response = withDefaults(api.response, result);
  if (api.key === Fetch.key) readRecords(response as ResponseOf<typeof Fetch>);
  return response as ResponseOf<A>;
}

/** The handler returns parts of files, which a connection reads when it sends them. */
function readRecords({ responses }: ResponseOf<typeof Fetch>): void {
  for (const partition of responses.flatMap(({ partitions }) => partitions)) {
    const records: unknown = partition.records;
    if (records === null || types.isUint8Array(records)) continue;
    Object.assign(partition, { records: takeBytes(records as FileSlice) });
  }
}

const contextOf = ({ clock, settings }: Services, apiVersion: number): RequestContext => ({
  apiVersion,
  correlationId: 0,
  clientId: 'ottla',
  receivedAtMs: clock.monotonicMs(),
  // A session without an authorizer may do everything. All brokers have this listener.
  session: new Session({
    connectionId: 0,
    listener: interBrokerListenerName(settings),
    listenerType: 'broker',
    securityProtocol: 'PLAINTEXT',
    clientHost: '127.0.0.1',
    clientPort: 0,
  }),
  requestBytes: undefined,
  stopwatch: undefined,
  allowNextRequest: () => undefined,
  closeAfterResponse: () => undefined,
  onClosed: () => () => undefined,
});
