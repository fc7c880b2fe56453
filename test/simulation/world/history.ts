/**
 * Records the responses that clients received, and checks the guarantees. The first violation ends
 * the simulation.
 */

/** A violated guarantee, described in one sentence. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

export interface ReadRecord {
  readonly offset: number;
  readonly value: string;
}

interface PartitionHistory {
  /** The acknowledged and read values, by offset. */
  readonly values: Map<number, string>;
  /** The offset of each value, for producers that write each value once. */
  readonly places: Map<string, number>;
}

export interface HistoryCounts {
  acknowledged: number;
  read: number;
  commits: number;
  rebalances: number;
}

export class History {
  readonly counts: HistoryCounts = { acknowledged: 0, read: 0, commits: 0, rebalances: 0 };
  readonly #partitions = new Map<string, PartitionHistory>();
  readonly #onceOnly = new Set<string>();
  readonly #committed = new Map<string, number>();
  readonly #owners = new Map<string, string>();
  readonly #producers = new Set<string>();

  /** This producer writes each of its values once. */
  expectNoDuplicates(producer: string): void {
    this.#onceOnly.add(producer);
  }

  /** Checks that a producer id is never assigned twice with the same epoch. */
  producerIdAssigned(producerId: number, epoch: number): void {
    const key = `${producerId}/${epoch}`;
    if (this.#producers.has(key)) throw new Violation(`producer id ${key} was assigned twice`);
    this.#producers.add(key);
  }

  /** The record has this offset from now on. */
  acknowledged(partition: string, offset: number, value: string): void {
    this.counts.acknowledged += 1;
    this.#recordValue(partition, offset, value, 'acknowledged');
  }

  /** Counts acknowledged records that are tracked elsewhere. */
  countAcknowledged(records: number): void {
    this.counts.acknowledged += records;
  }

  /** A consumer has read the record. */
  read(partition: string, record: ReadRecord): void {
    this.counts.read += 1;
    this.#recordValue(partition, record.offset, record.value, 'read');
  }

  committed(group: string, partition: string, offset: number): void {
    this.counts.commits += 1;
    const key = `${group} ${partition}`;
    this.#committed.set(key, Math.max(offset, this.#committed.get(key) ?? -1));
  }

  /** Checks that committed offsets never decrease. */
  committedOffsetFetched(group: string, partition: string, offset: number): void {
    const acknowledged = this.#committed.get(`${group} ${partition}`) ?? -1;
    if (offset < acknowledged) {
      throw new Violation(
        `group ${group} had committed ${acknowledged} on ${partition} but fetched ${offset}`,
      );
    }
  }

  /** Checks that a partition has at most one owner in a generation. */
  assigned(group: string, generation: number, member: string, partition: string): void {
    const key = `${group}/${generation} ${partition}`;
    const owner = this.#owners.get(key);
    if (owner !== undefined && owner !== member) {
      throw new Violation(`${owner} and ${member} both own ${partition} in ${group}/${generation}`);
    }
    this.#owners.set(key, member);
  }

  rebalanced(): void {
    this.counts.rebalances += 1;
  }

  /** Compares the final contents of a partition with all responses that clients received. */
  verify(partition: string, records: readonly ReadRecord[]): void {
    records.forEach(({ offset }, index) => {
      if (offset !== index) {
        throw new Violation(`${partition} has offset ${offset} instead of ${index}`);
      }
    });
    this.verifySome(partition, records);
  }

  /** The same, if others also write to the partition. */
  verifySome(partition: string, records: readonly ReadRecord[]): void {
    for (const record of records)
      this.#recordValue(partition, record.offset, record.value, 'found');
    const found = new Map(records.map(({ offset, value }) => [offset, value]));
    for (const [offset, value] of this.#of(partition).values) {
      if (found.get(offset) !== value) {
        throw new Violation(
          `${partition} has ${found.get(offset) ?? 'nothing'} at offset ${offset}, ` +
            `where ${value} was acknowledged or read`,
        );
      }
    }
    this.#verifyOrder(partition, records);
  }

  /** Checks that the records of these producers are in the order in which they were sent. */
  #verifyOrder(partition: string, records: readonly ReadRecord[]): void {
    const last = new Map<string, number>();
    for (const { offset, value } of records) {
      const { producer, number } = parseValue(value);
      if (!this.#onceOnly.has(producer)) continue;
      if (number <= (last.get(producer) ?? -1)) {
        throw new Violation(`${value} at offset ${offset} of ${partition} is out of order`);
      }
      last.set(producer, number);
    }
  }

  #recordValue(partition: string, offset: number, value: string, how: string): void {
    const { values, places } = this.#of(partition);
    const known = values.get(offset);
    if (known !== undefined && known !== value) {
      throw new Violation(`${partition} had ${known} at offset ${offset}, ${how} ${value}`);
    }
    values.set(offset, value);
    if (!this.#onceOnly.has(parseValue(value).producer)) return;
    const place = places.get(value);
    if (place !== undefined && place !== offset) {
      throw new Violation(`${value} is at offsets ${place} and ${offset} of ${partition}`);
    }
    places.set(value, offset);
  }

  #of(partition: string): PartitionHistory {
    let history = this.#partitions.get(partition);
    if (history === undefined) {
      history = { values: new Map(), places: new Map() };
      this.#partitions.set(partition, history);
    }
    return history;
  }
}

/** A value contains the name of its producer, a number, and padding. */
export const createValue = (producer: string, number: number, padding: number): string =>
  `${producer}:${number} ${'.'.repeat(padding)}`;

/** Replaces the padding of a value by its length, for storing and printing. */
export const shortValue = (value: string): string => {
  const end = value.indexOf(' ');
  return `${value.slice(0, end)}+${value.length - end - 1}`;
};

function parseValue(value: string): { readonly producer: string; readonly number: number } {
  const [producer = '', number = ''] = value.split(':');
  return { producer, number: Number.parseInt(number, 10) };
}
