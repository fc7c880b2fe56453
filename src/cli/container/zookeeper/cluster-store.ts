/** Keeps the records of the clusters of a substitute for ZooKeeper in one JSON file. */

import { existsSync, readFileSync } from 'node:fs';
import { OperatorError } from '../../../base/operator-error';
import type { Disk } from '../../../platform/platform';
import { CLUSTERS_FILE } from './config';
import type { Cluster } from './messages';
import { parseClusters } from './parse';

const MAX_CLUSTERS = 16;
/** The limit for a cluster's JSON record. The records of all clusters must fit into one message. */
const MAX_CLUSTER_BYTES = 60 * 1024;

/** The records by chroot path. Readers see a change only once it is on disk. */
export class ClusterStore {
  readonly #disk: Disk;
  readonly #file: string;
  #clustersByChroot: ReadonlyMap<string, Cluster> = new Map();

  constructor(disk: Disk, dir: string) {
    this.#disk = disk;
    this.#file = `${dir}/${CLUSTERS_FILE}`;
  }

  /** Reads the file if it exists. Throws an OperatorError if it is corrupt. */
  load(): void {
    if (!existsSync(this.#file)) return;
    const clusters = parseClusters(readFileSync(this.#file, 'utf8'));
    if (clusters === undefined) {
      throw new OperatorError(
        `${this.#file} is corrupt: restore it, or delete the volumes of ZooKeeper and its brokers.`,
      );
    }
    this.#clustersByChroot = new Map(clusters.map((cluster) => [cluster.chroot, cluster]));
  }

  /** All records, in the order in which they were first saved. */
  get records(): readonly Cluster[] {
    return [...this.#clustersByChroot.values()];
  }

  get(chroot: string): Cluster | undefined {
    return this.#clustersByChroot.get(chroot);
  }

  /** Throws an OperatorError if there is no room for the record. */
  checkLimits(cluster: Cluster): void {
    if (
      !this.#clustersByChroot.has(cluster.chroot) &&
      this.#clustersByChroot.size >= MAX_CLUSTERS
    ) {
      throw new OperatorError(`At most ${MAX_CLUSTERS} chroot paths are supported.`);
    }
    if (Buffer.byteLength(JSON.stringify(cluster)) > MAX_CLUSTER_BYTES) {
      throw new OperatorError(
        'Too many brokers are registered: give each broker a fixed broker.id.',
      );
    }
  }

  /** Adds or replaces a record that has passed `checkLimits`. Calls must not overlap. */
  async save(cluster: Cluster): Promise<void> {
    const updated = new Map(this.#clustersByChroot).set(cluster.chroot, cluster);
    await this.#disk.replace(this.#file, Buffer.from(JSON.stringify([...updated.values()])));
    this.#clustersByChroot = updated;
  }
}
