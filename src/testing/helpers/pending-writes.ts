/**
 * A client can get the acknowledgement of a write before consumers can see it. A helper that read
 * in between would find nothing. So the helpers first wait for such writes.
 */
import { TRANSACTIONS_TOPIC } from '../../base/ids';
import type { ClusterClient } from '../../tools/admin/cluster-client';
import { ENDING_STATES, listTransactions } from '../../tools/admin/transactions';
import type { Nodes } from './nodes';
import { formatList, NotReadyError } from './wait';

/** After this time the attempt fails, so that the wait can end or find a new leader. */
const ATTEMPT_TIMEOUT_MS = 200;

/** The coordinator acknowledges a commit or an abort first, and writes the markers afterwards. */
export async function waitForMarkers(nodes: Nodes, client: ClusterClient): Promise<void> {
  if (nodes.image.topicByName(TRANSACTIONS_TOPIC) === undefined) return;
  await waitUntilGone(nodes, 'the markers of these transactions are not written yet', async () => {
    // A list silently leaves out the transactions that have no coordinator.
    nodes.leaders(TRANSACTIONS_TOPIC);
    const ending = await listTransactions(client, ENDING_STATES);
    return ending.map(({ transactionalId }) => transactionalId);
  });
}

/** Waits for the markers and, after a write with `acks=1`, for the followers. */
export async function waitForWrites(nodes: Nodes, client: ClusterClient, topic: string) {
  const ends = nodes.leaders(topic).map(({ log }) => log?.endOffset ?? 0);
  await waitUntilGone(nodes, 'the followers of these partitions lack the latest messages', () =>
    nodes
      .leaders(topic)
      .filter(({ index, highWatermark }) => highWatermark < (ends[index] ?? 0))
      .map(({ index }) => `${topic}-${index}`),
  );
  const hasTransactions = nodes
    .leaders(topic)
    .some((one) => one.lastStableOffset < one.highWatermark);
  if (hasTransactions) await waitForMarkers(nodes, client);
}

/** Waits only for the names that `list` returns first. A busy client would always add new ones. */
async function waitUntilGone(
  { clock }: Nodes,
  problem: string,
  list: () => string[] | Promise<string[]>,
): Promise<void> {
  const deadlineMs = clock.monotonicMs() + ATTEMPT_TIMEOUT_MS;
  let remaining = await list();
  while (remaining.length > 0) {
    if (clock.monotonicMs() >= deadlineMs)
      throw new NotReadyError(`${problem}: ${formatList(remaining)}`);
    await clock.sleep(1);
    const current = new Set(await list());
    remaining = remaining.filter((name) => current.has(name));
  }
}
