/** The disks of a cluster without a data directory, and the account of their memory. */
import type { NodeId } from '../../base/ids';
import type { KafkaNode } from '../../broker/node';
import { MemoryAccount } from '../../platform/disk/memory-account';
import { MemoryDisk } from '../../platform/disk/memory-disk';
import type { Disk } from '../../platform/platform';

type Image = KafkaNode['quorum']['metadata']['image'];

export class ClusterMemory {
  readonly account: MemoryAccount;
  readonly #disks = new Map<NodeId, MemoryDisk>();
  /** The newest metadata so far. It is still needed while no node runs. */
  #image: Image | undefined;

  /** `images` returns the metadata of the running nodes. */
  constructor(
    private readonly images: () => readonly Image[],
    warn: (message: string) => void,
  ) {
    this.account = new MemoryAccount({ warn, measureUnreplicated: () => this.#measure() });
  }

  createDisk(nodeId: NodeId): Disk {
    const disk = new MemoryDisk({ account: this.account });
    this.#disks.set(nodeId, disk);
    return disk;
  }

  /** Frees the data, even if the test keeps a reference to its stopped broker. */
  close(): void {
    this.account.close();
    for (const disk of this.#disks.values()) disk.clear();
  }

  /** Replication is never refused, so a slow or stopped follower needs room to catch up. */
  #measure(): number {
    if (this.#disks.size === 1) return 0;
    for (const image of this.images()) {
      if (this.#image === undefined || image.offset > this.#image.offset) this.#image = image;
    }
    const sizes = new Map([...this.#disks].map(([nodeId, disk]) => [nodeId, disk.dirSizes()]));
    let missingBytes = 0;
    for (const { name, partitions } of this.#image?.topics() ?? []) {
      for (let index = 0; index < partitions.length; index++) {
        const { leader = -1, replicas = [] } = partitions.get(index) ?? {};
        const sizeOn = (nodeId: NodeId) => sizes.get(nodeId)?.get(`${name}-${index}`) ?? 0;
        const replicaSizes = replicas.filter((nodeId) => sizes.has(nodeId)).map(sizeOn);
        const fullSize = sizes.has(leader) ? sizeOn(leader) : Math.max(...replicaSizes);
        for (const size of replicaSizes) missingBytes += Math.max(fullSize - size, 0);
      }
    }
    return missingBytes;
  }
}
