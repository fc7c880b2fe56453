/** `ottla log verify`: finds the logs in a directory, and compares them with its checkpoints. */
import { basename, dirname, join, resolve } from 'node:path';
import { METADATA_PARTITION, METADATA_TOPIC } from '../../base/ids';
import type { RecordValue } from '../../metadata/records/metadata-record';
import { parsePartitionDir, parseSegmentFile } from '../../storage/files/names';
import {
  decodePartitionMetadata,
  PARTITION_METADATA_FILE,
} from '../../storage/log/partition-metadata';
import { CLEAN_SHUTDOWN_FILE } from '../../storage/log-dir/locked-dir';
import { META_PROPERTIES_FILE, readMetaProperties } from '../../storage/log-dir/meta-properties';
import {
  CLEANER_OFFSET_FILE,
  checkpointKey,
  decodeOffsets,
  HIGH_WATERMARK_FILE,
  type OffsetCheckpoint,
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
} from '../../storage/log-dir/offset-checkpoints';
import { ExitError, USAGE } from '../shared/output';
import { disk, readBatches } from './files';
import { Findings } from './findings';
import { type DecodedRecord, decodeBatch } from './records';
import { verifyLog } from './verify-log';

const CHECKPOINTS = [
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
  HIGH_WATERMARK_FILE,
  CLEANER_OFFSET_FILE,
];

/**
 * `path` is a partition's directory, a log directory, or contains log directories. Else throws
 * ExitError.
 */
export function verify(path: string): Findings {
  const findings = new Findings();
  if (disk.list(path).some(({ name }) => parseSegmentFile(name) !== undefined)) {
    new DirCheck(dirname(resolve(path)), findings).checkPartition(basename(resolve(path)));
    return findings;
  }
  const dirs = [path, ...subdirs(path).map((name) => join(path, name))].filter((dir) =>
    [META_PROPERTIES_FILE, RECOVERY_POINT_FILE].some((name) => disk.exists(join(dir, name))),
  );
  if (dirs.length === 0) {
    throw new ExitError(
      USAGE,
      `ottla: ${path} is neither a log directory nor a partition's directory.`,
    );
  }
  for (const dir of dirs) new DirCheck(dir, findings).checkAll();
  return findings;
}

const subdirs = (path: string): string[] =>
  disk.list(path).flatMap(({ name, isDir }) => (isDir ? [name] : []));

class DirCheck {
  readonly #isClean: boolean;
  readonly #checkpoints = new Map<string, OffsetCheckpoint | undefined>();
  /** From the metadata log, if it is in this directory. */
  readonly #topicIds = new Map<string, string>();
  readonly #compactedTopics = new Set<string>();
  #compactsByDefault = false;

  constructor(
    private readonly path: string,
    private readonly findings: Findings,
  ) {
    this.#isClean = disk.exists(join(path, CLEAN_SHUTDOWN_FILE));
    for (const name of CHECKPOINTS) {
      const file = join(path, name);
      if (!disk.exists(file)) continue;
      const read = (bytes: Buffer) => (bytes.length === 0 ? undefined : decodeOffsets(bytes));
      // Kafka creates these files empty.
      this.#checkpoints.set(
        name,
        findings.read(file, () => read(disk.readFile(file))),
      );
    }
  }

  checkAll(): void {
    const { path, findings } = this;
    findings.read(join(path, META_PROPERTIES_FILE), (file) => {
      if (readMetaProperties(disk, path) === undefined) findings.add(file, 'the file is missing');
    });
    const names = new Set(
      subdirs(path).filter((name) => parsePartitionDir(name)?.state === 'current'),
    );
    if (names.delete(METADATA_PARTITION)) this.checkPartition(METADATA_PARTITION);
    for (const name of names) this.checkPartition(name);
    if (!this.#isClean) return;
    // A directory's name can have a suffix, as in `Orders-0+1`.
    const found = new Set(
      [...names].flatMap((name) => parsePartitionDir(name) ?? []).map(checkpointKey),
    );
    for (const key of this.#checkpoints.get(RECOVERY_POINT_FILE)?.keys() ?? []) {
      if (found.has(key)) continue;
      findings.add(join(path, key.replace(' ', '-')), "the partition's directory is missing");
    }
  }

  checkPartition(name: string): void {
    const path = join(this.path, name);
    const { topic, partition } = parsePartitionDir(name) ?? { topic: '', partition: 0 };
    const offsetIn = (file: string) =>
      this.#checkpoints.get(file)?.get(checkpointKey({ topic, partition }));
    if (topic === METADATA_TOPIC) this.#checkQuorumFiles(path);
    const isKnown = this.#topicIds.has(topic) && !this.#compactsByDefault;
    const endOffset = verifyLog(this.findings, {
      path,
      topic,
      recoveryPoint: this.#isClean
        ? Number.POSITIVE_INFINITY
        : (offsetIn(RECOVERY_POINT_FILE) ?? 0),
      startOffset: offsetIn(START_OFFSET_FILE) ?? 0,
      mayBeCompacted:
        !isKnown || this.#compactedTopics.has(topic) || offsetIn(CLEANER_OFFSET_FILE) !== undefined,
      onRecord: (record) => this.#trackMetadata(record),
    });
    if (this.#isClean || offsetIn(RECOVERY_POINT_FILE)) this.#checkTopicId(path, topic);
    if (endOffset === undefined) return;
    // After a crash, only the recovery point guarantees that records exist.
    const promises = this.#isClean ? CHECKPOINTS : [RECOVERY_POINT_FILE];
    const broken = promises.find((file) => (offsetIn(file) ?? 0) > endOffset);
    if (broken === undefined) return;
    this.findings.add(
      path,
      `the log ends at offset ${endOffset}, but ${broken} has ${offsetIn(broken)}`,
    );
  }

  #checkTopicId(path: string, topic: string): void {
    this.findings.read(join(path, PARTITION_METADATA_FILE), (file) => {
      const id = decodePartitionMetadata(disk.readFile(file));
      const expected = this.#topicIds.get(topic) ?? id;
      if (id === expected) return;
      this.findings.add(file, `the topic id is ${id}, but the metadata log has ${expected}`);
    });
  }

  #checkQuorumFiles(path: string): void {
    for (const { name } of disk.list(path)) {
      this.findings.read(join(path, name), (file) => {
        if (name === 'quorum-state') JSON.parse(`${disk.readFile(file)}`);
        if (name.endsWith('.checkpoint')) this.#checkMetadataSnapshot(file);
      });
    }
  }

  #checkMetadataSnapshot(file: string): void {
    let lastType: string | undefined;
    for (const { position, bytes } of readBatches(file)) {
      const { records, problem } = decodeBatch(bytes, METADATA_TOPIC);
      if (problem === undefined) for (const record of records) this.#trackMetadata(record);
      else this.findings.add(file, `the batch at position ${position} ${problem}`);
      lastType = records.at(-1)?.type;
    }
    if (lastType !== 'snapshot-footer') this.findings.add(file, 'the snapshot has no footer');
  }

  /** A topic that was compacted at any time can have gaps. */
  #trackMetadata({ type, value }: DecodedRecord): void {
    if (type === 'TopicRecord') {
      const { name, topicId } = value as RecordValue<'TopicRecord'>;
      this.#topicIds.set(name, topicId);
    } else if (type === 'ConfigRecord') {
      const setting = value as RecordValue<'ConfigRecord'>;
      if (setting.value?.includes('compact') !== true) return;
      if (setting.name === 'cleanup.policy') this.#compactedTopics.add(setting.resourceName);
      if (setting.name === 'log.cleanup.policy') this.#compactsByDefault = true;
    }
  }
}
