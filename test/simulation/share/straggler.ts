/**
 * A consumer with outdated metadata, which fetches only from deposed leaders. Other consumers rarely
 * do, because they wait for their acknowledgements until the leader has learned the truth.
 */
import type { ClientProcess } from '../clients/client';
import { isPassing } from '../clients/cluster-view';
import { CLIENT_PORT } from '../world/node';
import type { ConsumerContext } from './consumer';
import type { QueuePartition } from './plan';
import { ShareSession } from './session';

const SLOT = { name: 'straggler', acquireMode: 1, maxRecords: 5, maxPauseMs: 0 } as const;
const PAUSE_MS = 400;

export async function straggle(
  { cluster, platform }: ClientProcess,
  { partitions, ledger, oracle }: ConsumerContext,
  isOver: () => boolean,
): Promise<void> {
  const fetchOnce = async (host: string, partition: QueuePartition): Promise<void> => {
    const wanted = [partition];
    const owner = {
      memberId: cluster.clientId,
      platform,
      slot: SLOT,
      ledger,
      oracle,
      wantedFrom: () => wanted.splice(0),
      judge: () => undefined,
      work: async () => undefined,
    };
    try {
      await new ShareSession(owner, host, await cluster.channel({ host, port: CLIENT_PORT })).run();
    } catch (error) {
      if (!isPassing(error)) throw error;
    }
  };
  while (!isOver()) {
    // Before its first delivery, a partition may have no state yet.
    for (const partition of partitions.filter(({ name }) => ledger.hasDelivered(name))) {
      for (const host of oracle.deposedLeaders(partition)) await fetchOnce(host, partition);
    }
    await platform.clock.sleep(PAUSE_MS);
  }
}
