/**
 * Records what transactional clients did and saw, and checks the guarantees: only committed
 * transactions are visible, each completely or not at all, and each input is processed once.
 */
import { type ReadRecord, Violation } from '../world/history';

/**
 * How the transaction ended, according to its client. `committing` means that the request was sent
 * and the result is unknown.
 */
type Outcome = 'open' | 'committing' | 'committed' | 'aborted';

interface Producer {
  readonly id: number;
  readonly epoch: number;
}

/** One transaction of one process. */
export class TrackedTransaction {
  readonly name: string;
  /** Its producer id and epoch. The next owner of the transactional id gets a higher epoch. */
  readonly producer: Producer;
  /** All records and their partitions. They must be acknowledged before the commit. */
  readonly sent = new Map<string, string>();
  /** The offsets up to which it has read, by `offsetKey`. */
  readonly offsets = new Map<string, number>();
  #outcome: Outcome = 'open';
  /** A consumer with read_committed has read a part of it. */
  #isSeen = false;

  constructor(name: string, producer: Producer) {
    this.name = name;
    this.producer = producer;
  }

  get outcome(): Outcome {
    return this.#outcome;
  }

  get isSeen(): boolean {
    return this.#isSeen;
  }

  /** Called before the first request to commit. */
  committing(): void {
    this.#outcome = 'committing';
  }

  committed(): void {
    this.#outcome = 'committed';
  }

  /** From now on, no part of it may be visible. */
  aborted(): void {
    if (this.#isSeen) throw new Violation(`${this.name} was seen and is aborted`);
    this.#outcome = 'aborted';
  }

  seen(where: string): void {
    if (this.#outcome === 'open' || this.#outcome === 'aborted') {
      throw new Violation(`${this.name} is ${this.#outcome} and was seen ${where}`);
    }
    this.#isSeen = true;
  }
}

export interface TransactionCounts {
  committed: number;
  aborted: number;
  /** The number of transactions whose result their clients do not know. */
  unknown: number;
  /** The number of processes that were fenced. */
  fenced: number;
}

export class TransactionHistory {
  readonly #transactions = new Map<string, TrackedTransaction>();
  /** For each partition, the record at each offset, as consumers with read_committed saw it. */
  readonly #visible = new Map<string, Map<number, string>>();
  /** The output of each input. */
  readonly #inputs = new Map<string, string>();
  readonly #given = new Map<string, string>();
  /** The newest producer id and epoch of each process. */
  readonly #producers = new Map<string, Producer>();
  readonly #stable = new WeakMap<object, Map<string, number>>();
  fenced = 0;

  /** `incarnation` identifies the process that owns the transactional id. */
  begin(incarnation: string, number: number): TrackedTransaction {
    const producer = this.#producers.get(incarnation) ?? { id: -1, epoch: -1 };
    const transaction = new TrackedTransaction(`${incarnation}.${number}`, producer);
    this.#transactions.set(transaction.name, transaction);
    return transaction;
  }

  /** Checks that each epoch of a producer id is given to one process only. */
  producerIdAssigned(incarnation: string, producerId: number, epoch: number): void {
    const key = `${producerId}/${epoch}`;
    const owner = this.#given.get(key);
    if (owner !== undefined) {
      throw new Violation(`producer id ${key} was assigned to ${owner} and to ${incarnation}`);
    }
    this.#given.set(key, incarnation);
    this.#producers.set(incarnation, { id: producerId, epoch });
  }

  /**
   * Returns the transactions that are committed now. Take this before a request, and compare it
   * with the response.
   */
  committed(): readonly TrackedTransaction[] {
    return [...this.#transactions.values()].filter(({ outcome }) => outcome === 'committed');
  }

  /**
   * Checks a committed offset. `before` contains the transactions that were committed before the
   * request, or nothing if an open transaction could still change the offset.
   */
  offsetFetched(
    group: string,
    partition: string,
    offset: number,
    before: readonly TrackedTransaction[],
  ): void {
    const key = offsetKey(group, partition);
    const all = [...this.#transactions.values()];
    if (offset > 0) {
      const candidates = all.filter(
        ({ offsets, outcome }) =>
          offsets.get(key) === offset && outcome !== 'open' && outcome !== 'aborted',
      );
      if (candidates.length === 0) {
        throw new Violation(`${group} is at ${offset} of ${partition}, which was never committed`);
      }
      const [only] = candidates;
      if (candidates.length === 1)
        only?.seen(`as the committed offset of ${group} in ${partition}`);
    }
    for (const { name, offsets } of before) {
      const place = offsets.get(key) ?? -1;
      if (place > offset) {
        throw new Violation(`${group} is at ${offset} of ${partition}, ${name} committed ${place}`);
      }
    }
  }

  /**
   * Checks a record that a consumer with read_committed saw. Non-transactional records are ignored.
   */
  read(partition: string, { offset, value }: ReadRecord): void {
    const parsed = parseOutput(value);
    if (parsed === undefined) return;
    const transaction = this.#transactions.get(parsed.transaction);
    if (transaction?.sent.get(value) !== partition) {
      throw new Violation(
        `${value} is at offset ${offset} of ${partition}, but was not sent there`,
      );
    }
    transaction.seen(`at offset ${offset} of ${partition}`);
    const visible = this.#visible.get(partition) ?? new Map<number, string>();
    this.#visible.set(partition, visible);
    const known = visible.get(offset);
    if (known !== undefined && known !== value) {
      throw new Violation(`${partition} showed ${known} at offset ${offset}, and now ${value}`);
    }
    visible.set(offset, value);
    const place = `${partition}@${offset}`;
    const before = this.#inputs.get(parsed.input);
    if (before !== undefined && before !== place) {
      throw new Violation(
        `${parsed.input} has two outputs: at ${before}, and ${value} at ${place}`,
      );
    }
    this.#inputs.set(parsed.input, place);
  }

  /**
   * Checks a last stable offset. It must not decrease over one connection in one epoch, and must
   * not exceed the high watermark.
   */
  stableOffsetReported(
    partition: string,
    by: object,
    told: { readonly epoch: number; readonly stable: number; readonly highWatermark: number },
  ): void {
    const { epoch, stable, highWatermark } = told;
    if (stable > highWatermark) {
      throw new Violation(
        `${partition} has the last stable offset ${stable}, above ${highWatermark}`,
      );
    }
    const known = this.#stable.get(by) ?? new Map<string, number>();
    this.#stable.set(by, known);
    const key = `${partition} in epoch ${epoch}`;
    const before = known.get(key) ?? 0;
    if (stable < before)
      throw new Violation(`${key} had the last stable offset ${before}, and now ${stable}`);
    known.set(key, stable);
  }

  /** Checks the final contents of all output partitions, and the end of each input partition. */
  verify(
    output: ReadonlyMap<string, readonly ReadRecord[]>,
    inputEnds: ReadonlyMap<string, number>,
  ): void {
    for (const [partition, records] of output) {
      for (const record of records) this.read(partition, record);
      this.#verifyKept(partition, records);
      this.#verifyOrder(partition, records);
    }
    this.#verifyAtomicity(output);
    for (const [partition, end] of inputEnds) {
      for (let offset = 0; offset < end; offset += 1) {
        const input = inputName(partition, offset);
        if (!this.#inputs.has(input)) throw new Violation(`${input} has no output`);
      }
    }
  }

  get counts(): TransactionCounts {
    const counts = { committed: 0, aborted: 0, unknown: 0, fenced: this.fenced };
    for (const { outcome } of this.#transactions.values()) {
      if (outcome === 'committed') counts.committed += 1;
      else if (outcome === 'aborted') counts.aborted += 1;
      else counts.unknown += 1;
    }
    return counts;
  }

  /** Records that were visible once must stay. */
  #verifyKept(partition: string, records: readonly ReadRecord[]): void {
    const found = new Map(records.map(({ offset, value }) => [offset, value]));
    for (const [offset, value] of this.#visible.get(partition) ?? []) {
      if (found.get(offset) !== value) {
        throw new Violation(`${value} was read at offset ${offset} of ${partition} and is gone`);
      }
    }
  }

  /**
   * The records of a producer id must be ordered by epoch, and those of one process in the order in
   * which it sent them.
   */
  #verifyOrder(partition: string, records: readonly ReadRecord[]): void {
    const last = new Map<number, readonly number[]>();
    for (const { offset, value } of records) {
      const parsed = parseOutput(value);
      if (parsed === undefined) continue;
      const { id, epoch } = this.#producerOf(parsed.transaction);
      const place = [epoch, ...parsed.place];
      const before = last.get(id);
      if (before !== undefined && !isBehind(place, before)) {
        throw new Violation(`${value} at offset ${offset} of ${partition} is out of order`);
      }
      last.set(id, place);
    }
  }

  #producerOf(transaction: string): Producer {
    const known = this.#transactions.get(transaction);
    if (known === undefined) throw new Violation(`unknown transaction ${transaction}`);
    return known.producer;
  }

  /** Of each transaction, all records must exist or none, depending on its result. */
  #verifyAtomicity(output: ReadonlyMap<string, readonly ReadRecord[]>): void {
    const found = new Set([...output.values()].flat().map(({ value }) => value));
    for (const { name, sent, outcome, isSeen } of this.#transactions.values()) {
      const missing = [...sent.keys()].filter((value) => !found.has(value));
      const isThere = isSeen || outcome === 'committed';
      if (!isThere || missing.length === 0) continue;
      throw new Violation(
        `${name} (${outcome}) lacks ${missing.length} of ${sent.size} records: ${missing[0]}`,
      );
    }
  }
}

const isBehind = (place: readonly number[], before: readonly number[]): boolean => {
  const at = place.findIndex((number, index) => number !== before[index]);
  return at >= 0 && (place[at] as number) > (before[at] as number);
};

export const offsetKey = (group: string, partition: string): string => `${group} ${partition}`;

export const inputName = (partition: string, offset: number): string => `${partition}@${offset}`;

/** `id/incarnation.transaction:number input`. Other values contain no slash. */
export const createOutput = (transaction: string, number: number, input: string): string =>
  `${transaction}:${number} ${input}`;

interface ParsedOutput {
  readonly transaction: string;
  /** The process, the transaction and the number of the record. */
  readonly place: readonly number[];
  readonly input: string;
}

function parseOutput(value: string): ParsedOutput | undefined {
  const match = /^(.+\/(\d+)\.(\d+)):(\d+) (\S+)$/.exec(value);
  if (match === null) return undefined;
  const [, transaction = '', ...rest] = match;
  return { transaction, place: rest.slice(0, 3).map(Number), input: rest[3] ?? '' };
}
