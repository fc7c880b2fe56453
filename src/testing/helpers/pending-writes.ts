/**
 * Waits until acknowledged writes are visible. A client can get the acknowledgement before
 * consumers can see the write, and a helper that read in between would find nothing.
 */
import { TRANSACTIONS_TOPIC } from '../../base/ids';
import type { Clock } from '../../platform/platform';
import { type ClusterClient, toPartitionName } from '../../tools/admin/cluster-client';
import { ENDING_STATES, listTransactions } from '../../tools/admin/transactions';
import type { Nodes } from './nodes';
import { formatList, NotReadyError } from './wait';

/** After this time the attempt fails, so that the helper's wait can end or find a new leader. */
const ATTEMPT_TIMEOUT_MS = 200;
const POLL_INTERVAL_MS = 1;

/** Waits briefly until a topic's acknowledged writes are readable, or throws NotReadyError. */
export async function waitForWrites(
  nodes: Nodes,
  client: ClusterClient,
  topic: string,
): Promise<void> {
  await waitForFollowers(nodes, topic);
  const hasOpenTransaction = nodes
    .getLeaders(topic)
    .some((leader) => leader.lastStableOffset < leader.highWatermark);
  if (hasOpenTransaction) await waitForMarkers(nodes, client);
}

/**
 * Waits briefly for the transactions that are ending, or throws NotReadyError. The coordinator
 * acknowledges a commit or an abort first, and writes the markers afterwards.
 */
export async function waitForMarkers(nodes: Nodes, client: ClusterClient): Promise<void> {
  if (nodes.image.topicByName(TRANSACTIONS_TOPIC) === undefined) return;

  const pendingIds = await pollUntilDone(nodes.clock, async () => {
    // This throws if a coordinator is missing, whose transactions the list would silently omit.
    nodes.getLeaders(TRANSACTIONS_TOPIC);
    const transactions = await listTransactions(client, ENDING_STATES);
    return transactions.map(({ transactionalId }) => transactionalId);
  });
  if (pendingIds.length > 0) {
    throw new NotReadyError(
      `the markers of these transactions are not written yet: ${formatList(pendingIds)}`,
    );
  }
}

/** With `acks=1`, the leader acknowledges a write before the high watermark passes it. */
async function waitForFollowers(nodes: Nodes, topic: string): Promise<void> {
  const endOffsets = nodes.getLeaders(topic).map(({ log }) => log?.endOffset ?? 0);
  // A partition that is added during the wait has no end offset here, and nothing to wait for.
  const laggingNames = await pollUntilDone(nodes.clock, () =>
    nodes
      .getLeaders(topic)
      .filter(({ index, highWatermark }) => highWatermark < (endOffsets[index] ?? 0))
      .map(({ index }) => toPartitionName({ topic, partition: index })),
  );
  if (laggingNames.length > 0) {
    throw new NotReadyError(
      `the followers of these partitions lack the latest messages: ${formatList(laggingNames)}`,
    );
  }
}

/**
 * Polls until the names from the first call of `listPending` are gone, and returns those that
 * remain at the timeout. It ignores later names, because a busy client would always add some.
 */
async function pollUntilDone(
  clock: Clock,
  listPending: () => string[] | Promise<string[]>,
): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + ATTEMPT_TIMEOUT_MS;
  let pendingNames = await listPending();
  while (pendingNames.length > 0 && clock.monotonicMs() < deadlineMs) {
    await clock.sleep(POLL_INTERVAL_MS);
    const currentNames = new Set(await listPending());
    pendingNames = pendingNames.filter((name) => currentNames.has(name));
  }
  return pendingNames;
}
