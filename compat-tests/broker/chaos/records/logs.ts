/** Checks the log directories of the nodes after a clean shutdown. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { METADATA_TOPIC } from '../../../../src/base/ids';
import { GROUP_RECORDS } from '../../../../src/group/records';
import * as batch from '../../../../src/protocol/records/batch';
import { walkBatches } from '../../../../src/protocol/records/batches';
import { readRecords } from '../../../../src/protocol/records/record';
import { recordCodec } from '../../../../src/state-machine/record-codec';
import { parsePartitionDir, parseSegmentFile } from '../../../../src/storage/files/names';
import { parseRecordId } from './clients';
import type { AddViolation, GroupLedger, Ledger } from './ledger';

const codec = recordCodec(GROUP_RECORDS);

/** A batch in a log. `bytes` contains the whole batch. */
export interface StoredBatch {
  readonly baseOffset: number;
  readonly nextOffset: number;
  readonly leaderEpoch: number;
  readonly bytes: Buffer;
}

/** Returns the names of the partitions in a node's directory. */
export const listPartitions = (logDir: string): string[] =>
  readdirSync(logDir, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && parsePartitionDir(entry.name) !== undefined)
    .map(({ name }) => name)
    .sort();

/** Returns the batches of a partition's log. Reports incomplete and corrupt ones. */
export function readBatches(
  logDir: string,
  partition: string,
  addViolation: AddViolation,
): StoredBatch[] {
  const dir = join(logDir, partition);
  const segments = readdirSync(dir).filter((name) => {
    const file = parseSegmentFile(name);
    return file?.suffix === '.log' && file.state === '';
  });
  return segments.sort().flatMap((name) => {
    const path = join(dir, name);
    const bytes = readFileSync(path);
    const batches: StoredBatch[] = [];
    const { rest, end } = walkBatches(bytes, 0, bytes.length, (position, size) => {
      if (!batch.hasValidCrc(bytes, position)) addViolation(`${path} is corrupt at ${position}`);
      batches.push({
        baseOffset: batch.baseOffset(bytes, position),
        nextOffset: batch.lastOffset(bytes, position) + 1,
        leaderEpoch: batch.leaderEpoch(bytes, position),
        bytes: bytes.subarray(position, position + size),
      });
    });
    if (rest !== 'none') addViolation(`${path} is ${rest} at ${end}`);
    return batches;
  });
}

/**
 * Checks that all nodes have the same bytes at the same offsets. A metadata log can begin later,
 * after a snapshot, and end earlier, because nodes write to it when they stop.
 */
export function checkReplicasMatch(
  partition: string,
  logs: readonly (readonly StoredBatch[])[],
  addViolation: AddViolation,
): void {
  const [first = [], ...others] = logs;
  const isMetadata = partition.startsWith(METADATA_TOPIC);
  for (const other of others) {
    if (!isMetadata && endOf(first) !== endOf(other)) {
      addViolation(`${partition} ends at ${endOf(first)} and at ${endOf(other)}`);
    }
    const theirs = new Map(other.map((each) => [each.baseOffset, each]));
    const from = Math.max(first[0]?.baseOffset ?? 0, other[0]?.baseOffset ?? 0);
    const until = Math.min(endOf(first), endOf(other));
    for (const { baseOffset, nextOffset, leaderEpoch, bytes } of first) {
      if (baseOffset < from || nextOffset > until) continue;
      const same = theirs.get(baseOffset);
      if (same?.leaderEpoch === leaderEpoch && same.bytes.equals(bytes)) continue;
      addViolation(`${partition}@${baseOffset} differs between replicas`);
      break;
    }
  }
}

const endOf = (log: readonly StoredBatch[]): number => log.at(-1)?.nextOffset ?? 0;

/** Checks that the log contains the acknowledged records at their offsets, and nothing unknown. */
export function checkRecords(
  partition: string,
  log: readonly StoredBatch[],
  ledger: Ledger,
  addViolation: AddViolation,
): void {
  const found = new Set<number>();
  const last = new Map<number, number>();
  for (const { bytes } of log) {
    for (const { offset, value } of readRecords(bytes)) {
      const id = parseRecordId(value);
      const at = `${partition}@${offset}`;
      const record = ledger.record(id);
      if (record === undefined || record.partition !== partition) {
        addViolation(`${at}: ${id} was not sent to this partition`);
        continue;
      }
      if (found.has(id)) addViolation(`${at}: ${id} is duplicated`);
      found.add(id);
      if (record.outcome !== 'acknowledged') continue;
      if (record.offset !== offset)
        addViolation(`${at}: ${id} was acknowledged at ${record.offset}`);
      if ((last.get(record.producer) ?? -1) >= id) addViolation(`${at}: ${id} is out of order`);
      last.set(record.producer, id);
    }
  }
  for (const { id, outcome, offset, partition: sentTo } of ledger.records()) {
    if (sentTo !== partition || outcome !== 'acknowledged' || found.has(id)) continue;
    addViolation(`${partition}@${offset}: ${id} is lost`);
  }
}

/**
 * Checks that committed offsets never decrease, and that the last ones are those that the group
 * committed.
 */
export function checkCommits(
  logs: readonly (readonly StoredBatch[])[],
  groups: readonly GroupLedger[],
  addViolation: AddViolation,
): void {
  const committed = new Map<string, number>();
  for (const { bytes } of logs.flat()) {
    for (const { key, value, offset } of readRecords(bytes)) {
      const decoded = codec.decode(key, value);
      if (decoded.kind !== 'record' || decoded.record.type !== 'OffsetCommit') continue;
      const { group, topic, partition } = decoded.record.key;
      const name = `${group} ${topic}-${partition}`;
      const next = Number(decoded.record.value?.offset ?? -1);
      const before = committed.get(name) ?? -1;
      if (next < before) addViolation(`${name} decreased from ${before} to ${next}, at ${offset}`);
      committed.set(name, next);
    }
  }
  for (const group of groups) {
    for (const [partition, acknowledged] of group.committed) {
      const stored = committed.get(`${group.name} ${partition}`) ?? -1;
      if (stored < acknowledged)
        addViolation(
          `${group.name} ${partition} is ${stored}, but ${acknowledged} was acknowledged`,
        );
    }
  }
}
