/**
 * Queries partition leaders for the offsets and timestamps that the lag metrics need, and the
 * coordinator for the offsets of share groups. A slow or dead broker must not fail the scrape, so
 * whatever does not arrive in time stays unknown.
 */
import type { LeaderEpoch, NodeId, Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { Timer } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, isRequestError } from '../admin/cluster-client';
import { fetchOffsetsOfGroups, type GroupOffsets } from '../admin/group-offsets';
import { inspect } from '../admin/inspect';
import { EARLIEST, LATEST, listOffsetsOnLeader } from '../admin/partitions';
import { MAX_AGE_POSITIONS } from '../observer/reports/inspection';

/** A partition that groups read. `LagClient.fillPartitions` sets its offsets and ages. */
export interface ConsumedPartition extends TopicPartition {
  readonly currentLeaderEpoch: LeaderEpoch;
  /** The log start offset, or null if it is unknown. */
  startOffset: Offset | null;
  /** The high watermark, or null if it is unknown. */
  endOffset: Offset | null;
  /**
   * The age of the next batch after each committed offset. The caller adds the keys. A value stays
   * null if it is unknown, or if the offset has no lag.
   */
  readonly agesMs: Map<Offset, number | null>;
}

/** A committed offset in a partition. */
interface Position {
  readonly partition: ConsumedPartition;
  readonly offset: Offset;
}

/** What a scrape waits for: a leader, or the offsets of all share groups. */
type Target = NodeId | 'share groups';

/** Tells work that is still running that the scrape has continued without it. */
interface Deadline {
  readonly hasPassed: boolean;
}

/** Prometheus waits 10 s by default, and a scrape may have to wait for the previous one. */
const TIMEOUT_MS = 2_000;
/** Encoding and decoding cannot pause, so a request must be small. */
const PARTITIONS_PER_REQUEST = 250;
const GROUPS_PER_REQUEST = 20;

/** Sends the requests of a node's scrapes, with at most one in flight for each target. */
export class LagClient {
  /** Targets that have not responded to an earlier scrape yet. They are skipped in this one. */
  readonly #busyTargets = new Set<Target>();

  constructor(private readonly client: ClusterClient) {}

  /**
   * Sets the offsets and ages of the partitions to what their leaders report. It resolves within
   * `TIMEOUT_MS`, and changes nothing after that.
   */
  async fillPartitions(byLeader: ReadonlyMap<NodeId, readonly ConsumedPartition[]>): Promise<void> {
    await this.#runWithDeadline((deadline) => {
      const queries = Array.from(byLeader, ([leader, partitions]) =>
        this.#tryQuery(leader, () => this.#fillFromLeader(leader, partitions, deadline)),
      );
      return Promise.all(queries);
    });
  }

  /** Returns the offsets of those share groups that the coordinator reports within `TIMEOUT_MS`. */
  async fetchShareOffsets(
    coordinator: NodeId,
    groupIds: readonly string[],
  ): Promise<GroupOffsets[]> {
    const { client } = this;
    const offsets: GroupOffsets[] = [];
    if (groupIds.length === 0) return offsets;
    await this.#runWithDeadline((deadline) =>
      this.#tryQuery('share groups', async () => {
        for (const batch of batchUntilDeadline(groupIds, GROUPS_PER_REQUEST, deadline)) {
          await nextTurn(client.platform.clock);
          offsets.push(...(await fetchOffsetsOfGroups(client, coordinator, 'share', batch)));
        }
      }),
    );
    // Return a copy, because a late response would still be added to the original.
    return [...offsets];
  }

  close(): void {
    this.client.close();
  }

  /** Resolves when `run` has finished or the time is up, whichever comes first. */
  async #runWithDeadline(run: (deadline: Deadline) => Promise<unknown>): Promise<void> {
    const deadline = { hasPassed: false };
    let timer: Timer | undefined;
    try {
      await new Promise((resolve, reject) => {
        timer = this.client.platform.clock.setTimer(TIMEOUT_MS, () => resolve(undefined));
        run(deadline).then(resolve, reject);
      });
    } finally {
      timer?.cancel();
      deadline.hasPassed = true;
    }
  }

  /** Calls `run` unless the target is busy, and ignores a failed request. */
  async #tryQuery(target: Target, run: () => Promise<void>): Promise<void> {
    if (this.#busyTargets.has(target)) return;
    this.#busyTargets.add(target);
    try {
      // A request for no topics refreshes the client's addresses of the brokers.
      await this.client.fetchMetadata([]);
      await run();
    } catch (error) {
      // The lag stays unknown. Other metrics show that the leader is gone.
      if (!isRequestError(error)) throw error;
    } finally {
      this.#busyTargets.delete(target);
    }
  }

  async #fillFromLeader(
    leader: NodeId,
    partitions: readonly ConsumedPartition[],
    deadline: Deadline,
  ): Promise<void> {
    // All offsets come first, because the ages matter less if the time runs out.
    for (const batch of batchUntilDeadline(partitions, PARTITIONS_PER_REQUEST, deadline)) {
      await this.#fillOffsets(leader, batch, 'startOffset', deadline);
      await this.#fillOffsets(leader, batch, 'endOffset', deadline);
    }

    const laggingPositions = findLaggingPositions(partitions);
    for (const positions of batchUntilDeadline(laggingPositions, MAX_AGE_POSITIONS, deadline)) {
      await this.#fillAges(leader, positions, deadline);
    }
  }

  async #fillOffsets(
    leader: NodeId,
    partitions: readonly ConsumedPartition[],
    field: 'startOffset' | 'endOffset',
    deadline: Deadline,
  ): Promise<void> {
    await nextTurn(this.client.platform.clock);
    const timestamp = field === 'startOffset' ? EARLIEST : LATEST;
    const results = await listOffsetsOnLeader(this.client, leader, partitions, { timestamp });
    if (deadline.hasPassed) return;
    for (const { partition, result } of results) {
      if (result.errorCode === Errors.NONE) partition[field] = result.offset;
    }
  }

  async #fillAges(
    leader: NodeId,
    laggingPositions: readonly Position[],
    deadline: Deadline,
  ): Promise<void> {
    await nextTurn(this.client.platform.clock);
    const positions = laggingPositions.map(({ partition: { topic, partition }, offset }) => ({
      topic,
      partition,
      offset,
    }));
    const result = await inspect(this.client, leader, { kind: 'recordAges', positions });
    if (deadline.hasPassed) return;
    for (const [index, { partition, offset }] of laggingPositions.entries()) {
      partition.agesMs.set(offset, result?.agesMs[index] ?? null);
    }
  }
}

function* findLaggingPositions(partitions: readonly ConsumedPartition[]): Generator<Position> {
  for (const partition of partitions) {
    const { endOffset } = partition;
    if (endOffset === null) continue;
    for (const offset of partition.agesMs.keys()) {
      if (offset < endOffset) yield { partition, offset };
    }
  }
}

/** Splits the items into batches lazily, and stops once the deadline has passed. */
function* batchUntilDeadline<Item>(
  items: Iterable<Item>,
  batchSize: number,
  deadline: Deadline,
): Generator<Item[]> {
  let batch: Item[] = [];
  for (const item of items) {
    if (deadline.hasPassed) return;
    batch.push(item);
    if (batch.length < batchSize) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0 && !deadline.hasPassed) yield batch;
}
