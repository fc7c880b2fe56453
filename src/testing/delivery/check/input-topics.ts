/**
 * The topics that the service under a check reads. The check counts their messages to learn what
 * the user's `produce` has written, and what a commit has left unread.
 */
import type { Offset, TopicPartition } from '../../../base/ids';
import { describeCall } from '../../../base/language';
import type { ResponseDraft } from '../../../protocol/api';
import type { Fetch } from '../../../protocol/apis/fetch';
import { toPartitionName } from '../../../tools/admin/cluster-client';
import { countPartitionMessages } from '../../../tools/admin/unread-messages';
import { resolveTopicName } from '../../../tools/observer/request-names';
import type { TestCluster } from '../../cluster';
import { Nodes } from '../../helpers/nodes';
import type { Group } from '../../helpers/types';
import { waitFor } from '../../helpers/wait';
import { isChangelog } from '../../idle/inputs';
import { discardResponse } from '../../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../../traffic/traffic';
import { EMPTY_FETCH_DELAY_MS, MAX_FETCH_PAUSE_MS } from './durations';

/** Offsets by `toPartitionName`. A missing partition stands for offset 0. */
export type Offsets = ReadonlyMap<string, Offset>;

interface LogBounds extends TopicPartition {
  readonly startOffset: Offset;
  readonly endOffset: Offset;
  readonly hasOpenTransaction: boolean;
}

/**
 * Reads the input topics, and waits up to `timeoutMs` for a missing leader. As a traffic stage, it
 * can also keep their records from consumers for a moment.
 */
export class InputTopics implements Stage {
  readonly type = 'check';
  readonly #nodes: Nodes;
  #names: readonly string[] = [];
  /** On the monotonic clock. Undefined if fetches are not paused. */
  #pausedUntilMs: number | undefined;

  constructor(
    private readonly cluster: TestCluster,
    private readonly timeoutMs: number,
  ) {
    this.#nodes = new Nodes(cluster);
  }

  /** Empty until `updateFromGroup` has run. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** Sets `names` to the topics of the group, except changelogs. Returns their partitions. */
  updateFromGroup(group: Group): Promise<Group['partitions']> {
    return this.#retry(() => {
      const partitions = group.partitions.filter(({ topic, partition, committedOffset }) => {
        const { log } = this.#nodes.getLeader(topic, partition);
        if (log === undefined) return false;
        return !isChangelog(this.cluster.traffic, group.groupId, log, committedOffset ?? undefined);
      });
      this.#names = [...new Set(partitions.map(({ topic }) => topic))];
      return partitions;
    });
  }

  readEndOffsets(): Promise<Offsets> {
    return this.#retry(
      () =>
        new Map(this.#readBounds().map((bounds) => [toPartitionName(bounds), bounds.endOffset])),
    );
  }

  /** Counts the messages from these offsets on, by `toPartitionName`. Omits counts of 0. */
  countMessagesAfter(offsets: Offsets): Promise<Map<string, number>> {
    return this.#retry(async () => {
      const counts = new Map<string, number>();
      for (const bounds of this.#readBounds()) {
        const name = toPartitionName(bounds);
        const offset = offsets.get(name) ?? 0;
        if (offset >= bounds.endOffset) continue;
        const count = await this.#countMessages(bounds, offset);
        if (count > 0) counts.set(name, count);
      }
      return counts;
    });
  }

  async hasMessagesAfter(offsets: Offsets): Promise<boolean> {
    const counts = await this.countMessagesAfter(offsets);
    return counts.size > 0;
  }

  /**
   * Returns no input to consumers while `produce` runs, so that they get it all in one fetch. The
   * pause ends after `MAX_FETCH_PAUSE_MS` at the latest.
   */
  async pauseFetchesDuring<T>(produce: () => Promise<T>): Promise<T> {
    this.#pausedUntilMs = this.#nodes.clock.monotonicMs() + MAX_FETCH_PAUSE_MS;
    try {
      return await produce();
    } finally {
      this.#pausedUntilMs = undefined;
    }
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    return call.entry.api === 'Fetch' ? this.#onFetch(call, next) : next();
  }

  /** A pause empties the response, because the request may have been waiting since before it. */
  async #onFetch(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const { clock } = this.#nodes;
    const response = (await next()) as ResponseDraft<typeof Fetch>;
    const isPaused = this.#pausedUntilMs !== undefined && clock.monotonicMs() < this.#pausedUntilMs;
    if (!isPaused) return response;

    await clock.sleep(EMPTY_FETCH_DELAY_MS);
    const responses = response.responses?.map((topic) => {
      if (!this.#names.includes(resolveTopicName(topic, call.services.image()))) return topic;
      // The records that are left out refer to segment files, which must be released.
      discardResponse(call, { ...response, responses: [topic] });
      const partitions = topic.partitions.map((partition) => ({
        ...partition,
        records: Buffer.alloc(0),
      }));
      return { ...topic, partitions };
    });
    return { ...response, responses };
  }

  async #countMessages(bounds: LogBounds, offset: Offset): Promise<number> {
    const range = { from: Math.max(offset, bounds.startOffset), to: bounds.endOffset };
    // A committed transaction looks open until its markers are written, but its records must count.
    // During that time, the records of aborted transactions count too.
    const countsAbortedAndOpen = bounds.hasOpenTransaction;
    const storedCount = await this.#nodes.attempt((client) =>
      countPartitionMessages(
        client,
        bounds,
        { ...range, logEnd: bounds.endOffset },
        { countsAbortedAndOpen },
      ),
    );
    // Kafka Streams deletes records of its own topics, possibly since the offset was recorded.
    const deletedCount = range.from - offset;
    return storedCount + deletedCount;
  }

  #readBounds(): LogBounds[] {
    return this.#names.flatMap((topic) =>
      this.#nodes.getLeaders(topic).map(({ log, lastStableOffset }, partition) => {
        const startOffset = log?.startOffset ?? 0;
        const endOffset = log?.endOffset ?? 0;
        const hasOpenTransaction = lastStableOffset < endOffset;
        return { topic, partition, startOffset, endOffset, hasOpenTransaction };
      }),
    );
  }

  #retry<T>(attempt: () => T | Promise<T>): Promise<T> {
    const call = describeCall('checkGuarantee');
    return waitFor({ timeout: this.timeoutMs, clock: this.#nodes.clock, call }, attempt);
  }
}
