/** Makes the random choices for one batch, and damages some of the fields that pass through it. */
import { seededRandom } from '../../../test/support/seeded-random';

export const NOTHING = Buffer.alloc(0);

export class Mutator {
  /** What has been damaged. If this is empty, the batch is valid. */
  readonly mutations: string[] = [];
  readonly below: (bound: number) => number;
  readonly #fieldsPerMutation: number;

  constructor(seed: string) {
    this.below = seededRandom(seed);
    this.#fieldsPerMutation = this.pick([6, 12, 24]);
  }

  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)] as T;
  }

  randomBytes(length: number): Buffer {
    return Buffer.alloc(length).map(() => this.below(256)) as Buffer;
  }

  /** Cuts the bytes into one to three parts, of which none is empty. */
  split(bytes: Buffer): Buffer[] {
    const cuts = Array.from({ length: this.pick([0, 0, 1, 2]) }, () => this.below(bytes.length));
    const starts = [...new Set([0, ...cuts])].sort((one, other) => one - other);
    return starts.map((start, index) => bytes.subarray(start, starts[index + 1]));
  }

  /** Usually returns `valid`, and otherwise one of the `others`. */
  choose<T>(name: string, valid: T, others: readonly T[]): T {
    if (!this.oneIn(this.#fieldsPerMutation)) return valid;
    const index = this.below(others.length);
    this.mutations.push(`${name}: alternative ${index}`);
    return others[index] as T;
  }

  /** Usually returns the concatenated parts, and otherwise a damaged copy. */
  field(name: string, ...parts: Buffer[]): Buffer {
    const bytes = Buffer.concat(parts);
    if (bytes.length === 0 || !this.oneIn(this.#fieldsPerMutation)) return bytes;
    // Most of the structure is at the ends.
    const nearEnd = this.below(Math.min(bytes.length, 12));
    const at = this.pick([nearEnd, bytes.length - 1 - nearEnd, this.below(bytes.length)]);
    const [before, after] = [bytes.subarray(0, at), bytes.subarray(at + 1)];
    const replaced = (...others: number[]) => [before, Buffer.from(others), after];
    const byte = bytes.readUInt8(at);
    const [how, damaged] = this.pick(
      Object.entries({
        'is missing': [],
        'is repeated': [bytes, bytes],
        'has more bytes': [bytes, this.randomBytes(1 + this.below(20))],
        'has more zeros': [bytes, Buffer.alloc(1 + this.below(20))],
        [`is followed by its first ${at} bytes`]: [bytes, before],
        [`ends at ${at}`]: [before],
        [`has a flipped bit at ${at}`]: replaced(byte ^ (1 << this.below(8))),
        [`has another byte at ${at}`]: replaced(this.pick([0, 0x80, 0xff, byte + 1, byte - 1])),
        [`has an extra byte at ${at}`]: replaced(this.below(256), byte),
        [`lacks the byte at ${at}`]: replaced(),
      }),
    );
    this.mutations.push(`${name} ${how}`);
    return Buffer.concat(damaged);
  }
}
