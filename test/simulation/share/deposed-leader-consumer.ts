/**
 * A consumer that acts only while a partition has two leaders. It accepts records at the new one,
 * and then fetches from the deposed one. Other consumers rarely do that, because they wait for
 * their acknowledgements until the deposed leader has noticed that it was replaced.
 */
import type { ClientProcess } from '../clients/client';
import { shouldRetry } from '../clients/cluster-view';
import { CLIENT_PORT } from '../world/node';
import type { ConsumerContext } from './consumer';
import type { QueuePartition } from './plan';
import type { Lock } from './record-ledger';
import { ShareSession } from './session';

const SLOT = { name: 'straggler', acquireMode: 1, maxRecords: 50, maxPauseMs: 0 } as const;
const PAUSE_MS = 400;

export async function consumeFromDeposedLeader(
  { cluster, platform }: ClientProcess,
  { partitions, ledger, oracle }: ConsumerContext,
  isOver: () => boolean,
): Promise<void> {
  const fetchOnce = async (
    host: string,
    partition: QueuePartition,
    accepts: boolean,
  ): Promise<void> => {
    const wanted = [partition];
    const owner = {
      memberId: cluster.clientId,
      platform,
      slot: SLOT,
      ledger,
      oracle,
      wantedFrom: () => wanted.splice(0),
      chooseAcknowledgeType: ({ isGap }: Lock) =>
        accepts && !isGap ? ('accept' as const) : undefined,
      work: async () => undefined,
    };
    try {
      await new ShareSession(owner, host, await cluster.channel({ host, port: CLIENT_PORT })).run();
    } catch (error) {
      if (!shouldRetry(error)) throw error;
    }
  };
  while (!isOver()) {
    // Before its first delivery, a partition may have no state yet.
    for (const partition of partitions.filter(({ name }) => ledger.hasDelivered(name))) {
      const [current, deposed] = oracle.leaders(partition);
      if (current === undefined || deposed === undefined) continue;
      await fetchOnce(current, partition, true);
      await fetchOnce(deposed, partition, false);
    }
    await platform.clock.sleep(PAUSE_MS);
  }
}
