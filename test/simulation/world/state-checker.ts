/**
 * Checks the internal state of the nodes after each event: leaders, high watermarks, equal records
 * in all replicas, and metadata images that match the metadata log.
 */

import type { MetadataImage } from '../../../src/metadata/image/image';
import { baseOffset, crc, lastOffset, leaderEpoch } from '../../../src/protocol/records/batch';
import { batchPositions } from '../../../src/protocol/records/batches';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import type { Partition } from '../../../src/replication/partition/partition';
import type { Log } from '../../../src/storage/log/log';
import { Violation } from './history';
import { type MetadataLog, MetadataReplay } from './metadata-replay';

/** The internal state of one process of a node. */
export interface NodeInternals {
  partitions(): Iterable<Partition>;
  image(): MetadataImage;
  /** The number of voters in the metadata quorum, as far as this node knows. */
  voterCount(): number;
}

/** The last known state of a replica. */
interface ReplicaState {
  leaderEpoch: number;
  highWatermark: number;
  /** Records below this offset have been compared with other replicas. */
  comparedTo: number;
}

const READ_BYTES = 256 * 1024;

export class StateChecker {
  /** The leader of each epoch, for the metadata log and each partition. */
  readonly #leaders = new Map<string, number>();
  readonly #replicas = new WeakMap<Partition, ReplicaState>();
  readonly #quorums = new WeakMap<MetadataLog, number>();
  readonly #replay = new MetadataReplay();
  /** For each partition, the batches below the high watermark, by base offset. */
  readonly #committed = new Map<string, Map<number, string>>();
  readonly #ends = new Map<string, number>();
  /** The partitions of which some replica was compacted. Their batches can differ. */
  readonly #compacted = new Set<string>();
  /** The newest committed record of each key, by partition and last stable offset. */
  readonly #tables = new Map<string, string>();

  /** Checks that a log has one leader per epoch. */
  leads(log: string, epoch: number, nodeId: number): void {
    const key = `${log} in epoch ${epoch}`;
    const known = this.#leaders.get(key);
    if (known === nodeId) return;
    if (known !== undefined) throw new Violation(`nodes ${known} and ${nodeId} both lead ${key}`);
    this.#leaders.set(key, nodeId);
  }

  /** Call this after each event, for each running node. */
  check(nodeId: number, internals: NodeInternals): void {
    for (const partition of internals.partitions()) this.#checkReplica(nodeId, partition);
  }

  /**
   * Call this after each event, for each open metadata log. This includes nodes that are still
   * starting, because their old records may be deleted before they have started.
   */
  checkMetadata(nodeId: number, log: MetadataLog): void {
    const highWatermark = log.highWatermark();
    const before = this.#quorums.get(log) ?? 0;
    if (highWatermark === before) return;
    if (highWatermark < before) {
      throw new Violation(
        `the metadata log's high watermark decreased from ${before} to ${highWatermark} on node ${nodeId}`,
      );
    }
    this.#quorums.set(log, highWatermark);
    this.#replay.follow(log);
  }

  /**
   * Compares the committed records of all replicas. Records below a high watermark must never
   * change. Call this regularly.
   */
  compare(nodeId: number, internals: NodeInternals): void {
    for (const partition of internals.partitions()) this.#compare(nodeId, partition);
  }

  /** Replicas compact at different times, but must have the same values. Call this at the end. */
  compareCompacted(nodeId: number, internals: NodeInternals): void {
    for (const partition of internals.partitions()) {
      const { log } = partition;
      if (log === undefined || log.isClosed || !this.#compacted.has(nameOf(partition))) continue;
      const name = `${nameOf(partition)} up to ${log.lastStableOffset}`;
      const table = tableOf(log);
      if ((this.#tables.get(name) ?? table) !== table) {
        throw new Violation(`node ${nodeId} has other values in ${name} than another replica`);
      }
      this.#tables.set(name, table);
    }
  }

  /** Compares a node's image with the metadata log. Call this regularly. */
  compareImage(nodeId: number, log: MetadataLog): void {
    this.#replay.hold(nodeId, log);
  }

  /** Compares the image and the checkpoints at the end of the simulation. */
  compareAtEnd(nodeId: number, log: MetadataLog): void {
    this.#replay.verifyAll(nodeId, log);
  }

  #checkReplica(nodeId: number, partition: Partition): void {
    if (partition.isOffline) return;
    // A node that is still starting is not watched, but can finish a cleaning.
    const { cleaning, firstDirtyOffset = 0 } = partition.log?.segments ?? {};
    if (cleaning !== undefined || firstDirtyOffset > 0) this.#compacted.add(nameOf(partition));
    const { leaderEpoch: epoch, highWatermark } = partition;
    const seen = this.#seen(partition);
    if (seen.leaderEpoch !== epoch) {
      if (partition.leaderId >= 0) this.leads(nameOf(partition), epoch, partition.leaderId);
      const at = partition.registration;
      const mayLead = [...(at?.isr ?? []), ...(at?.elr ?? [])];
      const nonReplica = mayLead.find((id) => !at?.replicas.includes(id));
      if (nonReplica !== undefined) {
        throw new Violation(
          `${nonReplica} may lead ${nameOf(partition)} but is not one of its replicas`,
        );
      }
      seen.leaderEpoch = epoch;
    } else if (highWatermark < seen.highWatermark) {
      throw new Violation(
        `the high watermark of ${nameOf(partition)} decreased from ${seen.highWatermark} to ` +
          `${highWatermark} on node ${nodeId} in epoch ${epoch}`,
      );
    }
    seen.highWatermark = highWatermark;
  }

  #compare(nodeId: number, partition: Partition): void {
    const { log } = partition;
    if (log === undefined || log.isClosed || log.failure !== undefined) return;
    const name = nameOf(partition);
    if (this.#compacted.has(name)) return;
    const seen = this.#seen(partition);
    const until = log.highWatermark;
    let next = Math.max(seen.comparedTo, log.startOffset);
    while (next < until) {
      const read = log.readBytes(next, { maxBytes: READ_BYTES, until, atLeastOneBatch: true });
      if (read === undefined || read.bytes.length === 0) {
        throw new Violation(`node ${nodeId} has no batch of ${name} at ${next}, below ${until}`);
      }
      for (const position of batchPositions(read.bytes)) {
        this.#compareBatch(nodeId, name, read.bytes, position);
        next = lastOffset(read.bytes, position) + 1;
      }
    }
    seen.comparedTo = next;
  }

  #compareBatch(nodeId: number, name: string, bytes: Buffer, position: number): void {
    const base = baseOffset(bytes, position);
    const end = lastOffset(bytes, position) + 1;
    const text = `${end} ${leaderEpoch(bytes, position)} ${crc(bytes, position)}`;
    let committed = this.#committed.get(name);
    if (committed === undefined) {
      committed = new Map();
      this.#committed.set(name, committed);
    }
    const known = committed.get(base);
    if (known === text) return;
    const knownEnd = this.#ends.get(name) ?? 0;
    // A log can be pruned before its first batches are compared, and another replica still has
    // them.
    const overlaps = ([from, other]: [number, string]): boolean =>
      from < end && base < Number.parseInt(other, 10);
    if (base < knownEnd && [...committed].some(overlaps)) {
      throw new Violation(
        `node ${nodeId} has a different batch of ${name} at ${base} than was committed there: ` +
          `(end, epoch, checksum) ${text}, and not ${known ?? 'within one'}`,
      );
    }
    committed.set(base, text);
    this.#ends.set(name, Math.max(end, knownEnd));
  }

  #seen(partition: Partition): ReplicaState {
    let seen = this.#replicas.get(partition);
    if (seen === undefined) {
      seen = { leaderEpoch: -1, highWatermark: -1, comparedTo: 0 };
      this.#replicas.set(partition, seen);
    }
    return seen;
  }
}

function tableOf(log: Log): string {
  const table = new Map<string | undefined, string>();
  const until = log.lastStableOffset;
  for (let next = log.startOffset; next < until; ) {
    const bytes = log.readBytes(next, {
      maxBytes: READ_BYTES,
      until,
      atLeastOneBatch: true,
    })?.bytes;
    if (bytes === undefined || bytes.length === 0) break;
    const read = fetchedRecords(bytes, next, log.abortedTransactions(next, until));
    for (const { offset, key, value } of read.records) {
      table.delete(key?.toString('hex'));
      if (value !== null) table.set(key?.toString('hex'), `${offset} ${value.toString('hex')}`);
    }
    next = read.nextOffset;
  }
  return [...table].join();
}

/** Includes the id, because a topic can be recreated with the same name. */
const nameOf = ({ topic, topicId, index }: Partition): string => `${topic}-${index} (${topicId})`;
