/**
 * The producer snapshots (`.snapshot`) of a log: the producer state at an offset, so that opening
 * the log does not have to read all of it. Format: version 1 (int16), CRC-32C of the rest (uint32),
 * number of entries (int32), then entries of 46 bytes.
 *
 * An entry has room for one batch. If several batches of a producer are known, it gets one entry
 * for each, oldest first. Kafka uses the last one; ottla uses all. With only the last one, a
 * producer could not resend the batches before it after a clean restart: they would be rejected as
 * out of order.
 */
import type { Offset, ProducerId } from '../../base/ids';
import type { Disk } from '../../platform/platform';
import { crc32c } from '../../protocol/records/crc32c';
import { segmentPath } from '../files/names';
import { writeFile } from '../files/sync';
import { BATCHES_TO_RETAIN, type BatchMetadata, type ProducerStateEntry } from './state-manager';

const VERSION = 1;
const CRC_AT = 2;
const COUNT_AT = 6;
const ENTRIES_AT = 10;
const ENTRY_BYTES = 46;

export class ProducerSnapshots {
  readonly #disk: Disk;
  readonly #dir: string;
  /** The offsets of the snapshots on disk, ascending. */
  #offsets: Offset[];

  constructor(disk: Disk, dir: string, offsets: readonly Offset[]) {
    this.#disk = disk;
    this.#dir = dir;
    this.#offsets = [...offsets].sort((a, b) => a - b);
  }

  get offsets(): readonly Offset[] {
    return this.#offsets;
  }

  get latest(): Offset | undefined {
    return this.#offsets[this.#offsets.length - 1];
  }

  pathOf(offset: Offset): string {
    return segmentPath(this.#dir, offset, '.snapshot');
  }

  /** Does not sync the file. If a power loss corrupts it, the CRC shows that. */
  write(offset: Offset, states: Iterable<ProducerStateEntry>): void {
    writeFile(this.#disk, this.pathOf(offset), encode([...states]));
    if (!this.#offsets.includes(offset)) {
      this.#offsets.push(offset);
      this.#offsets.sort((a, b) => a - b);
    }
  }

  /** Undefined if the file is corrupt. */
  read(offset: Offset): ProducerStateEntry[] | undefined {
    return decodeSnapshot(this.#disk.readFile(this.pathOf(offset)));
  }

  remove(offset: Offset): void {
    const at = this.#offsets.indexOf(offset);
    if (at < 0) return;
    this.#offsets.splice(at, 1);
    this.#disk.remove(this.pathOf(offset));
  }

  removeWhere(isUnwanted: (offset: Offset) => boolean): void {
    for (const offset of this.#offsets.filter(isUnwanted)) this.remove(offset);
  }

  /** Keeps the snapshots at the start of a segment, and the latest one if it follows all those. */
  removeStray(segments: readonly { readonly baseOffset: Offset }[]): void {
    const bases = new Set(segments.map(({ baseOffset }) => baseOffset));
    const lastBase = segments.at(-1)?.baseOffset ?? 0;
    const stray = this.#offsets.filter((offset) => !bases.has(offset));
    const newest = stray[stray.length - 1] ?? -1;
    this.removeWhere((offset) => !bases.has(offset) && (offset < newest || newest < lastBase));
  }
}

function encode(states: readonly ProducerStateEntry[]): Buffer {
  const entries = states.flatMap((state) =>
    (state.batches.length === 0 ? [undefined] : state.batches).map((one) => ({ state, one })),
  );
  const bytes = Buffer.allocUnsafe(ENTRIES_AT + entries.length * ENTRY_BYTES);
  bytes.writeInt16BE(VERSION, 0);
  bytes.writeInt32BE(entries.length, COUNT_AT);
  entries.forEach(({ state, one }, index) => {
    encodeEntry(bytes, ENTRIES_AT + index * ENTRY_BYTES, state, one);
  });
  bytes.writeUInt32BE(crc32c(bytes, COUNT_AT), CRC_AT);
  return bytes;
}

function encodeEntry(
  bytes: Buffer,
  at: number,
  state: ProducerStateEntry,
  one: BatchMetadata | undefined,
): void {
  const isLast = one === state.batches[state.batches.length - 1];
  const timestamp = one === undefined || isLast ? state.lastTimestamp : one.timestamp;
  bytes.writeBigInt64BE(BigInt(state.producerId), at);
  bytes.writeInt16BE(state.producerEpoch, at + 8);
  bytes.writeInt32BE(one?.lastSequence ?? -1, at + 10);
  bytes.writeBigInt64BE(BigInt(one?.lastOffset ?? -1), at + 14);
  bytes.writeInt32BE(one?.offsetDelta ?? 0, at + 22);
  bytes.writeBigInt64BE(BigInt.asIntN(64, BigInt(timestamp)), at + 26);
  bytes.writeInt32BE(state.coordinatorEpoch, at + 34);
  bytes.writeBigInt64BE(BigInt(state.currentTxnFirstOffset), at + 38);
}

/** Undefined if the bytes are corrupt. */
export function decodeSnapshot(bytes: Buffer): ProducerStateEntry[] | undefined {
  if (bytes.length < ENTRIES_AT || bytes.readInt16BE(0) !== VERSION) return undefined;
  const count = bytes.readInt32BE(COUNT_AT);
  if (bytes.length !== ENTRIES_AT + count * ENTRY_BYTES) return undefined;
  if (bytes.readUInt32BE(CRC_AT) !== crc32c(bytes, COUNT_AT)) return undefined;
  const states = new Map<ProducerId, ProducerStateEntry>();
  for (let at = ENTRIES_AT; at < bytes.length; at += ENTRY_BYTES) {
    const entry = decodeEntry(bytes, at);
    const before = states.get(entry.producerId);
    if (before?.producerEpoch === entry.producerEpoch) {
      entry.batches = [...before.batches, ...entry.batches].slice(-BATCHES_TO_RETAIN);
    }
    states.set(entry.producerId, entry);
  }
  return [...states.values()];
}

function decodeEntry(bytes: Buffer, at: number): ProducerStateEntry {
  const timestamp = Number(bytes.readBigInt64BE(at + 26));
  const lastOffset = Number(bytes.readBigInt64BE(at + 14));
  const lastSequence = bytes.readInt32BE(at + 10);
  const offsetDelta = bytes.readInt32BE(at + 22);
  return {
    producerId: Number(bytes.readBigInt64BE(at)),
    producerEpoch: bytes.readInt16BE(at + 8),
    coordinatorEpoch: bytes.readInt32BE(at + 34),
    lastTimestamp: timestamp,
    currentTxnFirstOffset: Math.max(-1, Number(bytes.readBigInt64BE(at + 38))),
    batches: lastOffset < 0 ? [] : [{ lastSequence, lastOffset, offsetDelta, timestamp }],
  };
}
