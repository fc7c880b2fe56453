/** Queries partition leaders for the offsets and timestamps that the lag metrics need. */
import type { LeaderEpoch, NodeId, Offset, TopicPartition } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { Timer } from '../../platform/platform';
import { Errors } from '../../protocol/errors';
import { type ClusterClient, isRequestError } from '../admin/cluster-client';
import { type GroupOffsets, offsetsOfGroups } from '../admin/group-offsets';
import { inspect } from '../admin/inspect';
import { EARLIEST, LATEST, offsetsOnLeader } from '../admin/partitions';
import { MAX_AGE_POSITIONS } from '../observer/reports/inspection';

/** A partition that groups read. `Leaders.query` fills in what it can find out. */
export interface ReadPartition extends TopicPartition {
  readonly currentLeaderEpoch: LeaderEpoch;
  /** The log start offset and the high watermark. */
  start: Offset | null;
  end: Offset | null;
  /** By committed offset: the age of the next batch. Only for offsets that are behind. */
  readonly agesMs: Map<Offset, number | undefined>;
}

/** Prometheus waits 10 s by default, and a scrape may have to wait for the previous one. */
const TIMEOUT_MS = 2_000;
/** Encoding and decoding cannot pause, so a request must be small. */
const PARTITIONS_PER_REQUEST = 250;
const GROUPS_PER_REQUEST = 20;

export class Leaders {
  /** Leaders that have not responded to an earlier scrape yet. They are skipped in this one. */
  readonly #busy = new Set<Target>();

  constructor(private readonly client: ClusterClient) {}

  /** Changes nothing after it has resolved, which is within two seconds. */
  async query(byLeader: ReadonlyMap<NodeId, readonly ReadPartition[]>): Promise<void> {
    await this.#inTime((scrape) =>
      Promise.all(
        Array.from(byLeader, ([leader, partitions]) =>
          this.#unlessBusy(leader, () => this.#queryOne(leader, partitions, scrape)),
        ),
      ),
    );
  }

  /** What the coordinator of these share groups can collect within two seconds. */
  async shareOffsets(coordinator: NodeId, groupIds: readonly string[]): Promise<GroupOffsets[]> {
    const { client } = this;
    const found: GroupOffsets[] = [];
    if (groupIds.length === 0) return found;
    await this.#inTime((scrape) =>
      this.#unlessBusy('share groups', async () => {
        for (const some of inParts(groupIds, GROUPS_PER_REQUEST, scrape)) {
          await nextTurn(client.platform.clock);
          found.push(...(await offsetsOfGroups(client, coordinator, 'share', some)));
        }
      }),
    );
    // A late response would still be added to `found`.
    return [...found];
  }

  close(): void {
    this.client.close();
  }

  async #inTime(run: (scrape: Scrape) => Promise<unknown>): Promise<void> {
    const scrape = { isOver: false };
    let timer: Timer | undefined;
    try {
      await new Promise((resolve, reject) => {
        timer = this.client.platform.clock.setTimer(TIMEOUT_MS, () => resolve(undefined));
        run(scrape).then(resolve, reject);
      });
    } finally {
      timer?.cancel();
      scrape.isOver = true;
    }
  }

  async #unlessBusy(target: Target, run: () => Promise<void>): Promise<void> {
    if (this.#busy.has(target)) return;
    this.#busy.add(target);
    try {
      await this.client.metadata([]);
      await run();
    } catch (error) {
      // The lag stays unknown. Other metrics show that the leader is gone.
      if (!isRequestError(error)) throw error;
    } finally {
      this.#busy.delete(target);
    }
  }

  async #queryOne(leader: NodeId, all: readonly ReadPartition[], scrape: Scrape): Promise<void> {
    const { client } = this;
    // First all offsets, because the ages matter less if the time runs out.
    for (const partitions of inParts(all, PARTITIONS_PER_REQUEST, scrape)) {
      await nextTurn(client.platform.clock);
      await queryOffsets(client, leader, partitions, 'start', scrape);
      await nextTurn(client.platform.clock);
      await queryOffsets(client, leader, partitions, 'end', scrape);
    }
    for (const positions of inParts(positionsBehind(all), MAX_AGE_POSITIONS, scrape)) {
      await nextTurn(client.platform.clock);
      await queryAges(client, leader, positions, scrape);
    }
  }
}

type Target = NodeId | 'share groups';

interface Scrape {
  readonly isOver: boolean;
}

type Position = readonly [ReadPartition, Offset];

async function queryOffsets(
  client: ClusterClient,
  leader: NodeId,
  partitions: readonly ReadPartition[],
  field: 'start' | 'end',
  scrape: Scrape,
): Promise<void> {
  const timestamp = field === 'start' ? EARLIEST : LATEST;
  const results = await offsetsOnLeader(client, leader, partitions, timestamp);
  if (scrape.isOver) return;
  for (const {
    partition: one,
    result: { errorCode, offset },
  } of results) {
    if (errorCode === Errors.NONE) one[field] = offset;
  }
}

async function queryAges(
  client: ClusterClient,
  leader: NodeId,
  requested: readonly Position[],
  scrape: Scrape,
): Promise<void> {
  const positions = requested.map(([{ topic, partition }, offset]) => ({
    topic,
    partition,
    offset,
  }));
  const result = await inspect(client, leader, { kind: 'recordAges', positions });
  if (scrape.isOver) return;
  for (const [at, [{ agesMs }, offset]] of requested.entries()) {
    agesMs.set(offset, result?.agesMs[at] ?? undefined);
  }
}

function* positionsBehind(partitions: readonly ReadPartition[]): Generator<Position> {
  for (const partition of partitions) {
    const { agesMs, end } = partition;
    for (const offset of agesMs.keys()) if (offset < (end ?? 0)) yield [partition, offset];
  }
}

function* inParts<Item>(items: Iterable<Item>, size: number, scrape: Scrape): Generator<Item[]> {
  let part: Item[] = [];
  for (const item of items) {
    if (part.push(item) < size) continue;
    yield part;
    if (scrape.isOver) return;
    part = [];
  }
  if (part.length > 0 && !scrape.isOver) yield part;
}
