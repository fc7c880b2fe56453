/** Tracks the sent records, their acknowledgements, and what groups consumed and committed. */

export interface SentRecord {
  readonly id: number;
  /** The number of the producer. Each one sends its records in sequence to one partition. */
  readonly producer: number;
  /** `topic-partition`. */
  readonly partition: string;
  /** -1 unless the record was acknowledged. */
  offset: number;
  /** `unknown` if the client gave up. Such a record may be in the log, but only once. */
  outcome: 'pending' | 'acknowledged' | 'unknown';
}

export type AddViolation = (message: string) => void;

export class Ledger {
  readonly groups: GroupLedger[] = [];
  acknowledged = 0;
  unknown = 0;
  /** The longest time between two acknowledgements. */
  longestPauseMs = 0;
  /** Indexed by id. */
  readonly #records: SentRecord[] = [];
  #lastAcknowledgedAtMs: number | undefined;

  constructor(private readonly addViolation: AddViolation) {}

  get sent(): number {
    return this.#records.length;
  }

  /** Adds a record before it is sent, and returns its id. */
  add(producer: number, partition: string): number {
    const id = this.#records.length;
    this.#records.push({ id, producer, partition, offset: -1, outcome: 'pending' });
    return id;
  }

  acknowledge(id: number, offset: number): void {
    Object.assign(this.#records[id] as SentRecord, { outcome: 'acknowledged', offset });
    this.acknowledged++;
    const nowMs = Date.now();
    const pauseMs = nowMs - (this.#lastAcknowledgedAtMs ?? nowMs);
    this.longestPauseMs = Math.max(this.longestPauseMs, pauseMs);
    this.#lastAcknowledgedAtMs = nowMs;
  }

  markUnknown(id: number): void {
    (this.#records[id] as SentRecord).outcome = 'unknown';
    this.unknown++;
  }

  record(id: number): SentRecord | undefined {
    return this.#records[id];
  }

  records(): readonly SentRecord[] {
    return this.#records;
  }

  addGroup(name: string): GroupLedger {
    const group = new GroupLedger(name, this.addViolation);
    this.groups.push(group);
    return group;
  }
}

export class GroupLedger {
  /** For each partition, the greatest offset whose commit was acknowledged. */
  readonly committed = new Map<string, number>();
  /** The number of consumed records, including redelivered ones. */
  consumed = 0;
  joins = 0;
  /** For each partition, the id of the record at each offset. */
  readonly #ids = new Map<string, number[]>();

  constructor(
    readonly name: string,
    private readonly addViolation: AddViolation,
  ) {}

  consume(partition: string, offset: number, id: number): void {
    this.consumed++;
    const ids = this.#ids.get(partition) ?? [];
    this.#ids.set(partition, ids);
    const before = ids[offset];
    ids[offset] = id;
    if (before === undefined || before === id) return;
    this.addViolation(`${this.name} consumed ${before}, later ${id} at ${partition}@${offset}`);
  }

  commit(partition: string, offset: number): void {
    this.committed.set(partition, Math.max(offset, this.committed.get(partition) ?? -1));
  }

  /** The acknowledged records that the group has not consumed. */
  *missing(ledger: Ledger): Generator<SentRecord> {
    for (const record of ledger.records()) {
      if (record.outcome !== 'acknowledged') continue;
      if (this.#ids.get(record.partition)?.[record.offset] !== record.id) yield record;
    }
  }
}
