/**
 * Handles the clients that are still connected when a test calls `stop()`: names them in a warning,
 * and stops those that would keep the test runner from exiting.
 */
import { groupBy } from '../../base/group-by';
import type { Clock } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { pollUntil } from '../poll-until';
import { type ClientConnection, formatClients } from './client-connection';
import { failRequest } from './faulty-responses';
import type { Traffic } from './traffic';

/** A client that has just disconnected may still look connected for a moment. */
const CLOSE_TIMEOUT_MS = 30;
const LEAVE_GROUP_TIMEOUT_MS = 1000;
/** A few turns of the event loop are usually enough, so most waits never sleep. */
const POLLING = { eagerTurns: 10, intervalMs: 1 };
const CONSUMER_APIS = ['Fetch', 'Heartbeat', 'JoinGroup', 'SyncGroup', 'OffsetCommit'];

/**
 * Waits briefly for connections to close. Then returns a warning that lists the connected clients,
 * or undefined if there are none.
 */
export async function describeConnectedClients(
  traffic: Traffic,
  clock: Clock,
): Promise<string | undefined> {
  const haveAllClosed = () => traffic.connections.size === 0;
  await pollUntil(clock, haveAllClosed, { ...POLLING, timeoutMs: CLOSE_TIMEOUT_MS });
  if (haveAllClosed()) return undefined;

  const connectionsByClient = groupBy(traffic.connections.values(), ({ clientId }) => clientId);
  const clients = Array.from(connectionsByClient, ([clientId, connections]) =>
    describeClient(clientId, connections),
  );
  const list = formatClients(clients);
  return `ottla: these clients were still connected at stop(): ${list}. Disconnect them first.`;
}

function describeClient(clientId: string, connections: readonly ClientConnection[]): string {
  const quotedGroupIds = new Set<string>();
  for (const { consumer } of connections) {
    if (consumer === undefined) continue;
    const { memberId, groupId } = consumer.membership;
    if (memberId !== null && groupId !== null) quotedGroupIds.add(JSON.stringify(groupId));
  }
  const name = JSON.stringify(clientId);
  return quotedGroupIds.size === 0 ? name : `${name} (group ${[...quotedGroupIds].join(', ')})`;
}

/**
 * Sends KafkaJS consumers an error that is not retriable, and waits for them to leave their groups.
 * Without such an error they reconnect forever, and the test runner never exits.
 */
export async function stopKafkaJsConsumers(traffic: Traffic, clock: Clock): Promise<void> {
  // KafkaJS is the only current client for Node.js that does not report its name (KIP-511).
  // Others may report it on only one of their connections.
  const nonKafkaJsClientIds = [...traffic.connections.values()]
    .filter(({ session }) => session.clientSoftwareName !== 'unknown')
    .map(({ clientId }) => clientId);
  const mayBeKafkaJs = ({ clientId }: ClientConnection) => !nonKafkaJsClientIds.includes(clientId);

  // The stage takes the place of injected faults. It is never removed, as the broker stops next.
  traffic.addStage({
    type: 'fault',
    handle(call, next) {
      if (!mayBeKafkaJs(call.connection) || !CONSUMER_APIS.includes(call.entry.api)) return next();
      return failRequest(call, next, Errors.BROKER_NOT_AVAILABLE);
    },
  });

  const isKafkaJsMember = (connection: ClientConnection) =>
    mayBeKafkaJs(connection) && connection.consumer?.membership.state === 'classic-member';
  const haveAllLeft = () => ![...traffic.connections.values()].some(isKafkaJsMember);
  await pollUntil(clock, haveAllLeft, { ...POLLING, timeoutMs: LEAVE_GROUP_TIMEOUT_MS });
}
