/**
 * Replays the metadata log from its first record. All images and checkpoints of the nodes must
 * match the log at their offset, even if nodes have deleted old records.
 */
import { inspect, isDeepStrictEqual } from 'node:util';
import type { MetadataImage } from '../../../src/metadata/image/image';
import { MetadataLoader } from '../../../src/metadata/loader';
import {
  decodeMetadataRecord,
  metadataRecordSerde,
} from '../../../src/metadata/records/metadata-record';
import { snapshotRecords } from '../../../src/metadata/records/snapshot';
import type { Disk } from '../../../src/platform/platform';
import { baseOffset, lastOffset } from '../../../src/protocol/records/batch';
import { walkBatches } from '../../../src/protocol/records/batches';
import { readBatch } from '../../../src/raft/log/batches';
import { listSnapshots, SnapshotReader } from '../../../src/raft/log/snapshots';
import { parseSegmentFile } from '../../../src/storage/files/names';
import { Violation } from './history';

/** The metadata log of one process, from when it is open. */
export interface MetadataLog {
  readonly disk: Disk;
  readonly dir: string;
  startOffset(): number;
  highWatermark(): number;
  /** The current image of the node. */
  image(): MetadataImage;
}

/** The position of the next batch in a segment, so that nothing is read twice. */
interface Cursor {
  readonly log: MetadataLog;
  readonly path: string;
  readonly position: number;
}

/** An image to compare: its records in any order, and its offset. */
interface Written {
  readonly provenance: MetadataImage['provenance'];
  readonly records: ReadonlySet<string>;
}

export class MetadataReplay {
  /** The images, by the offset of their last record. */
  readonly #images = new Map<number, MetadataImage>();
  readonly #loader = new MetadataLoader((image) => this.#images.set(image.offset, image));
  readonly #held = new WeakMap<MetadataLog, MetadataImage>();
  #cursor: Cursor | undefined;
  #nextOffset = 0;
  #written: Written | undefined;

  /** Reads new committed records from this node, if it has them. Call this often. */
  follow(log: MetadataLog): void {
    const until = log.highWatermark();
    while (this.#nextOffset < until && this.#nextOffset >= log.startOffset()) {
      const before = this.#nextOffset;
      this.#readSegment(log, until);
      if (this.#nextOffset === before) return;
    }
  }

  /**
   * Compares a node's image with the log. If records are missing, this is delayed, because another
   * node may have them.
   */
  hold(nodeId: number, log: MetadataLog): void {
    const image = log.image();
    const isNews = image.offset >= 0 && this.#held.get(log) !== image;
    if (!isNews || image.offset >= this.#nextOffset) return;
    this.#expectEqual(`the image of node ${nodeId}`, image);
    this.#held.set(log, image);
  }

  /** At the end: compares each node's image and all its checkpoints without a delay. */
  verifyAll(nodeId: number, log: MetadataLog): void {
    this.#expectRead(log.image().offset, `node ${nodeId} is`);
    this.hold(nodeId, log);
    for (const { id, name, state } of listSnapshots(log.disk, log.dir)) {
      // The checkpoint that formatting creates does not belong to the log.
      if (state !== 'complete' || id.offset === 0) continue;
      this.#expectRead(id.offset - 1, `a checkpoint of node ${nodeId} is`);
      this.#expectEqual(`checkpoint ${name} of node ${nodeId}`, checkpointImage(log, name, id));
    }
  }

  #expectRead(offset: number, whoIs: string): void {
    if (offset < this.#nextOffset) return;
    throw new Violation(
      `the metadata log at ${this.#nextOffset} was not available on any node, ` +
        `and ${whoIs} at ${offset}`,
    );
  }

  #readSegment(log: MetadataLog, until: number): void {
    const path = segmentWith(log, this.#nextOffset);
    if (path === undefined) return;
    const isKnown = this.#cursor?.log === log && this.#cursor.path === path;
    const start = isKnown ? (this.#cursor?.position ?? 0) : 0;
    const bytes = readFrom(log.disk, path, start);
    walkBatches(bytes, 0, bytes.length, (at, size) => {
      if (baseOffset(bytes, at) !== this.#nextOffset || lastOffset(bytes, at) >= until) return;
      this.#loader.handleCommit([readBatch(bytes, at, size, metadataRecordSerde)]);
      this.#nextOffset = lastOffset(bytes, at) + 1;
      this.#cursor = { log, path, position: start + at + size };
    });
  }

  #expectEqual(what: string, image: MetadataImage): void {
    const { offset } = image;
    const replayed = this.#images.get(offset);
    if (replayed === undefined) throw new Violation(`${what} ends within a batch, at ${offset}`);
    if (this.#written?.provenance !== replayed.provenance) this.#written = written(replayed);
    const expected = this.#written;
    const found = written(image);
    const isFromThere = isDeepStrictEqual(found.provenance, expected.provenance);
    if (isFromThere && isDeepStrictEqual(found.records, expected.records)) return;
    throw new Violation(
      `${what} does not match the full log at ${offset}: ` +
        inspect(
          {
            only: without(found, expected),
            missing: without(expected, found),
            ...(isFromThere ? {} : { from: found.provenance, not: expected.provenance }),
          },
          { depth: null, breakLength: Number.POSITIVE_INFINITY },
        ),
    );
  }
}

/** Returns the segment that would contain this offset. */
function segmentWith({ disk, dir }: MetadataLog, offset: number): string | undefined {
  let found: string | undefined;
  for (const { name } of disk.list(dir)) {
    const segment = parseSegmentFile(name);
    if (segment?.suffix !== '.log' || segment.state !== '' || segment.offset > offset) continue;
    found = `${dir}/${name}`;
  }
  return found;
}

function readFrom(disk: Disk, path: string, position: number): Buffer {
  const file = disk.open(path, 'read');
  const bytes = Buffer.alloc(Math.max(0, file.length() - position));
  file.read(bytes, 0, bytes.length, position);
  file.close();
  return bytes;
}

/** Returns the image with which a node would start from this checkpoint. */
function checkpointImage(
  { disk, dir }: MetadataLog,
  name: string,
  id: { readonly offset: number; readonly epoch: number },
): MetadataImage {
  const reader = new SnapshotReader(disk, `${dir}/${name}`, id);
  const loader = new MetadataLoader(() => undefined);
  const { lastContainedLogTimestampMs } = reader.head;
  const batches = reader.batches(metadataRecordSerde);
  loader.handleLoadSnapshot({
    endOffset: id.offset,
    epoch: id.epoch,
    lastContainedLogTimestampMs,
    batches,
  });
  reader.close();
  return loader.image;
}

/** An image without a metadata.version belongs to an empty log. */
function written(image: MetadataImage): Written {
  const records = new Set<string>();
  if (image.metadataVersion > 0) {
    for (const record of snapshotRecords(image)) {
      records.add(metadataRecordSerde.encode(record).toString('latin1'));
    }
  }
  return { provenance: image.provenance, records };
}

const without = (one: Written, other: Written): unknown[] =>
  [...one.records]
    .filter((record) => !other.records.has(record))
    .map((record) => decodeMetadataRecord(Buffer.from(record, 'latin1')));
