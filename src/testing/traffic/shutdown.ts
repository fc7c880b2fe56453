/** Handles the clients that are still connected at `stop()`. */
import { nextTurn } from '../../base/next-turn';
import type { Clock } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import type { ClientConnection } from './client-connection';
import { failedResponse } from './faulty-responses';
import type { Traffic } from './traffic';

/** A client that has just disconnected may still look connected for a moment. */
const CLOSING_MS = 30;
const LEAVING_MS = 1000;
const MAX_LISTED = 10;
const CONSUMER_APIS = ['Fetch', 'Heartbeat', 'JoinGroup', 'SyncGroup', 'OffsetCommit'];

/** The line that lists the connected clients. Undefined if there are none. */
export async function describeConnectedClients(traffic: Traffic, clock: Clock) {
  await untilNone(traffic, clock, CLOSING_MS, () => true);
  const groupsByClient = new Map<string, string[]>();
  for (const { clientId, consumer } of traffic.connections.values()) {
    const { memberId = null, groupId = null } = consumer?.membership ?? {};
    const groups = memberId !== null && groupId !== null ? [groupId] : [];
    groupsByClient.set(clientId, [...(groupsByClient.get(clientId) ?? []), ...groups]);
  }
  if (groupsByClient.size === 0) return undefined;
  const clients = [...groupsByClient].map(([clientId, groups]) => {
    const ids = [...new Set(groups)].map((id) => JSON.stringify(id)).join(', ');
    return `${JSON.stringify(clientId)}${ids && ` (group ${ids})`}`;
  });
  const more = clients.length > MAX_LISTED ? ` and ${clients.length - MAX_LISTED} more` : '';
  const list = `${clients.slice(0, MAX_LISTED).join(', ')}${more}`;
  return `ottla: these clients were still connected at stop(): ${list}. Disconnect them first.`;
}

/**
 * A KafkaJS consumer that loses its broker reconnects forever, so the test runner never exits. It
 * only gives up after an error that is not retriable. Sends such an error, and waits for the
 * consumers to leave their groups.
 */
export async function stopKafkaJsConsumers(traffic: Traffic, clock: Clock): Promise<void> {
  // KafkaJS is the only current client for Node.js that does not report its name (KIP-511).
  // Others may report it on only one of their connections.
  const others = [...traffic.connections.values()]
    .filter(({ session }) => session.clientSoftwareName !== 'unknown')
    .map(({ clientId }) => clientId);
  const mayBeKafkaJs = ({ clientId }: ClientConnection) => !others.includes(clientId);
  traffic.addStage({
    type: 'fault',
    handle: (call, next) =>
      mayBeKafkaJs(call.connection) && CONSUMER_APIS.includes(call.entry.api)
        ? failedResponse(call, next, Errors.BROKER_NOT_AVAILABLE)
        : next(),
  });
  await untilNone(
    traffic,
    clock,
    LEAVING_MS,
    (one) => mayBeKafkaJs(one) && one.consumer?.membership.state === 'classic-member',
  );
}

async function untilNone(
  { connections }: Traffic,
  clock: Clock,
  timeoutMs: number,
  isAwaited: (connection: ClientConnection) => boolean,
): Promise<void> {
  const untilMs = clock.monotonicMs() + timeoutMs;
  // The first turns need no timer, and are usually enough.
  for (let turn = 0; [...connections.values()].some(isAwaited); turn++) {
    if (turn < 10) await nextTurn(clock);
    else if (clock.monotonicMs() < untilMs) await clock.sleep(1);
    else return;
  }
}
