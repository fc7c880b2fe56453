/**
 * Keeps a table in a compacted topic. It sets and deletes keys, and from time to time restores the
 * table from the start of the topic, as a Kafka Streams application does after a crash.
 */
import type { Platform } from '../../../src/platform/platform';
import { Produce } from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import { fetchedRecords } from '../../../src/protocol/records/fetched';
import { Violation } from '../world/history';
import { FinishingClient } from './client';
import { type ClusterView, expectNoError } from './cluster-view';
import { fetchBatches } from './reader';

export const TABLE_TOPIC = 'table';
const KEYS = 12;
/** Idempotent, so that a late retry cannot overwrite a newer value. No broker assigns this id. */
const PRODUCER = { producerId: 2 ** 40, producerEpoch: 0 };

export class SimulatedTableWriter extends FinishingClient {
  readonly #platform: Platform;
  readonly #cluster: ClusterView;
  readonly #table = new Map<string, string | null>();
  /** Also the next sequence, because nobody else writes. */
  #endOffset = 0;

  constructor(platform: Platform, cluster: ClusterView) {
    super();
    this.#platform = platform;
    this.#cluster = cluster;
  }

  async run(): Promise<void> {
    const { random, clock } = this.#platform;
    while (!this.isFinishing) {
      await this.#write();
      if (random.below(15) === 0) await this.#restore();
      await clock.sleep(random.below(300));
    }
    await this.#restore();
    this.rest();
  }

  async #write(): Promise<void> {
    const { random, clock } = this.#platform;
    const records = Array.from({ length: 1 + random.below(3) }, (_, index) => ({
      timestamp: clock.wallMs(),
      key: `k${random.below(KEYS)}`,
      value: random.below(4) === 0 ? null : `v${this.#endOffset + index}`,
    }));
    const bytes = buildBatch(records, { ...PRODUCER, baseSequence: this.#endOffset });
    await this.#cluster.retry(async () => {
      const channel = await this.#cluster.leader(TABLE_TOPIC, 0);
      const { responses } = await channel.request(Produce, 9, {
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: TABLE_TOPIC, partitionData: [{ index: 0, records: bytes }] }],
      });
      const { errorCode = -1, baseOffset } = responses[0]?.partitionResponses[0] ?? {};
      expectNoError(errorCode, 'Produce');
      if (baseOffset === this.#endOffset) return;
      throw new Violation(`the table continues at ${baseOffset} instead of ${this.#endOffset}`);
    });
    this.#endOffset += records.length;
    for (const { key, value } of records) this.#table.set(key, value);
  }

  async #restore(): Promise<void> {
    const restored = new Map<string, string | undefined>();
    for (let offset = 0; offset < this.#endOffset; ) {
      const bytes = await this.#cluster.retry(() =>
        fetchBatches(this.#cluster, TABLE_TOPIC, 0, offset, { maxWaitMs: 100, maxBytes: 400 }),
      );
      const { records, nextOffset } = fetchedRecords(bytes ?? Buffer.alloc(0), offset, []);
      for (const { key, value } of records) restored.set(`${key}`, value?.toString());
      offset = nextOffset;
    }
    for (const [key, value] of this.#table) {
      if ((restored.get(key) ?? null) === value) continue;
      throw new Violation(`the table has ${restored.get(key)} for ${key} instead of ${value}`);
    }
  }
}
