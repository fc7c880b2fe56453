/** Cluster state that the checks can read but a real client cannot. */
import { SHARE_STATE_TOPIC } from '../../../src/base/ids';
import type { Simulation } from '../engine/simulation';
import type { SimulatedNode } from '../world/node';
import type { QueuePartition } from './plan';
import type { Exchange } from './record-ledger';

export class Oracle {
  constructor(
    private readonly simulation: Simulation,
    private readonly nodes: readonly SimulatedNode[],
  ) {}

  nowMs(): number {
    return this.simulation.nowMs;
  }

  /**
   * A ShareFetch response does not say in which leader epoch it was created, so this reads it from
   * the node.
   */
  leadership(host: string, partition: QueuePartition): Pick<Exchange, 'leader' | 'isDeposed'> {
    const node = this.nodes.find(({ machine }) => machine.name === host) as SimulatedNode;
    const replica = replicaOn(node, partition);
    if (replica?.leaderId !== node.id) return { leader: undefined, isDeposed: false };
    const epoch = replica.leaderEpoch;
    return {
      leader: `process ${node.machine.proc?.number} of ${host} in epoch ${epoch}`,
      isDeposed: this.nodes.some(
        (other) => (replicaOn(other, partition)?.leaderEpoch ?? 0) > epoch,
      ),
    };
  }

  /** The hosts that believe that they lead the partition. The actual leader comes first. */
  leaders(partition: QueuePartition): readonly string[] {
    const hosts = this.nodes.map(({ machine }) => machine.name);
    return hosts
      .map((host) => ({ host, ...this.leadership(host, partition) }))
      .filter(({ leader }) => leader !== undefined)
      .sort((one, other) => Number(one.isDeposed) - Number(other.isDeposed))
      .map(({ host }) => host);
  }

  countInStateLogs() {
    const logs = this.nodes.flatMap((node) =>
      replicasOn(node).filter((one) => one.topic === SHARE_STATE_TOPIC && one.leaderId === node.id),
    );
    return {
      'pruned state logs': logs.filter(({ log }) => (log?.startOffset ?? 0) > 0).length,
      'changes of a share coordinator': logs.reduce((sum, one) => sum + one.leaderEpoch, 0),
    };
  }
}

const replicasOn = ({ internals }: SimulatedNode) => [...(internals?.partitions() ?? [])];

const replicaOn = (node: SimulatedNode, { topicId, index }: QueuePartition) =>
  replicasOn(node).find((replica) => replica.topicId === topicId && replica.index === index);
