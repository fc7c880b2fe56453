/**
 * A cluster without a data directory keeps its files in memory, and all nodes share one limit.
 * Replication is never refused, so the limit must leave room for slow or stopped followers to catch
 * up. This file measures how much they still need.
 */
import type { NodeId } from '../../base/ids';
import { sum } from '../../base/sum';
import { MemoryAccount } from '../../platform/disk/memory-account';
import { MemoryDisk } from '../../platform/disk/memory-disk';
import type { Disk } from '../../platform/platform';
import type { SavedMetadata } from '../cluster';

type MetadataImage = SavedMetadata['image'];

/** The in-memory disks of all nodes. */
export class ClusterMemory {
  /** Counts the bytes on all disks against the limit. */
  readonly account: MemoryAccount;
  readonly #disks = new Map<NodeId, MemoryDisk>();
  /** The newest metadata so far. It is still needed while no node runs. */
  #image: MetadataImage | undefined;

  /**
   * @param listImages Returns the metadata of each running node.
   * @param warn Tells the user that the memory is full.
   */
  constructor(
    private readonly listImages: () => readonly MetadataImage[],
    warn: (message: string) => void,
  ) {
    this.account = new MemoryAccount({
      warn,
      measureUnreplicated: () => this.#measureUnreplicatedBytes(),
    });
  }

  /** Creates the disk that a node uses across all of its restarts. */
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

  #measureUnreplicatedBytes(): number {
    // A single node has no followers.
    if (this.#disks.size === 1) return 0;
    this.#refreshImage();
    if (this.#image === undefined) return 0;

    const dirSizes = new Map<NodeId, ReadonlyMap<string, number>>();
    for (const [nodeId, disk] of this.#disks) dirSizes.set(nodeId, disk.dirSizes());

    let missingBytes = 0;
    for (const { name, partitions } of this.#image.topics()) {
      for (let index = 0; index < partitions.length; index++) {
        const partition = partitions.get(index);
        if (partition === undefined) continue;
        missingBytes += measureLagBytes(partition, `${name}-${index}`, dirSizes);
      }
    }
    return missingBytes;
  }

  #refreshImage(): void {
    for (const image of this.listImages()) {
      if (this.#image === undefined || image.offset > this.#image.offset) this.#image = image;
    }
  }
}

/**
 * Sums up the bytes by which the replicas of a partition are smaller than its leader, or than the
 * largest replica while there is no leader. `dirSizes` has the bytes by node and directory name.
 */
function measureLagBytes(
  { leader, replicas }: { readonly leader: NodeId; readonly replicas: readonly NodeId[] },
  dirName: string,
  dirSizes: ReadonlyMap<NodeId, ReadonlyMap<string, number>>,
): number {
  const getSize = (nodeId: NodeId): number => dirSizes.get(nodeId)?.get(dirName) ?? 0;
  const replicaSizes = replicas.filter((nodeId) => dirSizes.has(nodeId)).map(getSize);
  const fullSize = dirSizes.has(leader) ? getSize(leader) : Math.max(...replicaSizes);
  return sum(replicaSizes.map((size) => Math.max(fullSize - size, 0)));
}
