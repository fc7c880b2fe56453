/** The topics that the service under a check reads. */
import type { Offset } from '../../base/ids';
import type { ResponseDraft } from '../../protocol/api';
import type { Fetch } from '../../protocol/apis/fetch';
import { partitionName } from '../../tools/admin/cluster-client';
import { countMessagesIn } from '../../tools/admin/unread-messages';
import { topicName } from '../../tools/observer/request-names';
import type { TestCluster } from '../cluster';
import { Nodes } from '../helpers/nodes';
import type { Group } from '../helpers/types';
import { waitFor } from '../helpers/wait';
import { isChangelog } from '../idle/pending-work';
import { discard } from '../traffic/faulty-responses';
import type { ClientRequest, Stage } from '../traffic/traffic';

/** Fetches resume after this time, in case the user's `produce` waits for the service. */
const MAX_PAUSE_MS = 5000;
/** Without a delay, a consumer would repeat its empty fetch in a busy loop. */
const EMPTY_FETCH_MS = 20;

/** By `partitionName`. */
export type Offsets = ReadonlyMap<string, Offset>;

export class InputTopics implements Stage {
  readonly type = 'check';
  names: readonly string[] = [];
  #pausedUntilMs = 0;
  readonly #nodes: Nodes;

  constructor(
    private readonly cluster: TestCluster,
    private readonly timeout: number,
  ) {
    this.#nodes = new Nodes(cluster);
  }

  /** Sets `names` to the topics of the group. Returns whether it has read all their messages. */
  select(group: Group): Promise<boolean> {
    return this.#retry(() => {
      const inputs = group.partitions.filter(({ topic, partition, committedOffset }) => {
        const { log } = this.#nodes.readable(topic, partition);
        return log && !isChangelog(this.cluster, group, log, committedOffset ?? undefined);
      });
      this.names = [...new Set(inputs.map(({ topic }) => topic))];
      return inputs.length > 0 && inputs.every(({ unread }) => unread === 0);
    });
  }

  endOffsets(): Promise<Offsets> {
    return this.#retry(() => new Map(this.#logs().map(({ name, end }) => [name, end])));
  }

  /** The number of messages from these offsets on, for each partition that has any. */
  unread(offsets: Offsets): Promise<Map<string, number>> {
    return this.#retry(async () => {
      const counts = new Map<string, number>();
      for (const { name, topic, partition, start, end, isStable } of this.#logs()) {
        const offset = offsets.get(name) ?? 0;
        if (offset >= end) continue;
        const range = { from: Math.max(offset, start), to: end };
        // A committed transaction looks open until its markers are written.
        const count = await this.#nodes.attempt((client) =>
          countMessagesIn(client, { topic, partition }, range, end, !isStable),
        );
        // Kafka Streams deletes records of its own topics, possibly since these offsets applied.
        const deleted = range.from - offset;
        if (count + deleted > 0) counts.set(name, count + deleted);
      }
      return counts;
    });
  }

  /** Consumers get the records that `produce` writes in one fetch, as they do under load. */
  async deliverTogether<T>(produce: () => Promise<T>): Promise<T> {
    this.#pausedUntilMs = this.#nodes.clock.monotonicMs() + MAX_PAUSE_MS;
    try {
      return await produce();
    } finally {
      this.#pausedUntilMs = 0;
    }
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    return call.entry.api === 'Fetch' ? this.#onFetch(call, next) : next();
  }

  /** Changes the response, because the request may have been waiting since before the pause. */
  async #onFetch(call: ClientRequest, next: () => unknown): Promise<unknown> {
    const response = (await next()) as ResponseDraft<typeof Fetch>;
    if (this.#nodes.clock.monotonicMs() >= this.#pausedUntilMs) return response;
    await this.#nodes.clock.sleep(EMPTY_FETCH_MS);
    const responses = response.responses?.map((topic) => {
      if (!this.names.includes(topicName(topic, call.services.image()))) return topic;
      discard(call, { ...response, responses: [topic] });
      const partitions = topic.partitions.map((one) => ({ ...one, records: Buffer.alloc(0) }));
      return { ...topic, partitions };
    });
    return { ...response, responses };
  }

  #logs() {
    return this.names.flatMap((topic) =>
      this.#nodes.leaders(topic).map(({ log, lastStableOffset }, partition) => {
        const [start, end] = [log?.startOffset ?? 0, log?.endOffset ?? 0];
        const name = partitionName({ topic, partition });
        return { name, topic, partition, start, end, isStable: lastStableOffset >= end };
      }),
    );
  }

  #retry<T>(attempt: () => T | Promise<T>): Promise<T> {
    return waitFor(
      { timeout: this.timeout, clock: this.#nodes.clock, call: 'checkGuarantee()' },
      attempt,
    );
  }
}
