/** `ottla log verify`: finds the logs in a directory, and compares them with its checkpoints. */
import { basename, dirname, join, resolve } from 'node:path';
import {
  METADATA_PARTITION,
  METADATA_TOPIC,
  type Offset,
  type TopicPartition,
  type Uuid,
} from '../../base/ids';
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
import { disk, readBatches, readJsonFile } from './files';
import { Findings } from './findings';
import { type DecodedRecord, decodeBatch } from './records';
import { verifyLog } from './verify-log';

const CHECKPOINT_FILES = [
  RECOVERY_POINT_FILE,
  START_OFFSET_FILE,
  HIGH_WATERMARK_FILE,
  CLEANER_OFFSET_FILE,
];

/**
 * Verifies all logs in `path`, which is a partition's directory, a log directory, or the parent of
 * log directories. Throws ExitError if it is none of these, and a system error if it is unreadable.
 */
export function verify(path: string): Findings {
  const findings = new Findings();
  const isPartitionDir = disk.list(path).some(({ name }) => parseSegmentFile(name) !== undefined);
  if (isPartitionDir) {
    new LogDirCheck(dirname(resolve(path)), findings).checkPartition(basename(resolve(path)));
    return findings;
  }

  const subdirs = listSubdirs(path).map((name) => join(path, name));
  const dirs = [path, ...subdirs].filter(isLogDir);
  if (dirs.length === 0) {
    throw new ExitError(
      USAGE,
      `ottla: ${path} is neither a log directory nor a partition's directory.`,
    );
  }
  for (const dir of dirs) new LogDirCheck(dir, findings).checkAll();
  return findings;
}

function isLogDir(path: string): boolean {
  return [META_PROPERTIES_FILE, RECOVERY_POINT_FILE].some((name) => disk.exists(join(path, name)));
}

function listSubdirs(path: string): string[] {
  return disk
    .list(path)
    .filter(({ isDir }) => isDir)
    .map(({ name }) => name);
}

function readCheckpoint(file: string): OffsetCheckpoint | undefined {
  const bytes = disk.readFile(file);
  // Kafka creates these files empty.
  return bytes.length === 0 ? undefined : decodeOffsets(bytes);
}

function isMetadataRecord<Type extends 'TopicRecord' | 'ConfigRecord'>(
  record: DecodedRecord,
  type: Type,
): record is DecodedRecord & { readonly value: RecordValue<Type> } {
  return record.type === type;
}

/** Checks the partitions of one log directory. */
class LogDirCheck {
  readonly #hadCleanShutdown: boolean;
  /** The contents of the checkpoint files that could be read, by file name. */
  readonly #checkpoints = new Map<string, OffsetCheckpoint>();
  /** The id of each topic according to the metadata log, if that is in this directory. */
  readonly #topicIds = new Map<string, Uuid>();
  readonly #compactedTopics = new Set<string>();
  #compactsByDefault = false;

  constructor(
    private readonly logDir: string,
    private readonly findings: Findings,
  ) {
    this.#hadCleanShutdown = disk.exists(join(logDir, CLEAN_SHUTDOWN_FILE));
    for (const name of CHECKPOINT_FILES) {
      const file = join(logDir, name);
      if (!disk.exists(file)) continue;
      const checkpoint = findings.readOrReport(file, readCheckpoint);
      if (checkpoint !== undefined) this.#checkpoints.set(name, checkpoint);
    }
  }

  checkAll(): void {
    const { logDir, findings } = this;
    findings.readOrReport(join(logDir, META_PROPERTIES_FILE), (file) => {
      if (readMetaProperties(disk, logDir) === undefined) findings.add(file, 'the file is missing');
    });

    const names = listSubdirs(logDir).filter(
      (name) => parsePartitionDir(name)?.state === 'current',
    );
    // The metadata log comes first, because it has the ids and the settings of the other topics.
    if (names.includes(METADATA_PARTITION)) this.checkPartition(METADATA_PARTITION);
    const partitionDirNames = names.filter((name) => name !== METADATA_PARTITION);
    for (const name of partitionDirNames) this.checkPartition(name);
    if (this.#hadCleanShutdown) this.#checkNoPartitionIsMissing(partitionDirNames);
  }

  checkPartition(dirName: string): void {
    const path = join(this.logDir, dirName);
    // A directory that the user has renamed matches no topic and no checkpoint.
    const partition = parsePartitionDir(dirName) ?? { topic: '', partition: 0 };
    const { topic } = partition;
    if (topic === METADATA_TOPIC) this.#checkQuorumFiles(path);

    const recoveryPoint = this.#findRecoveryPoint(partition);
    const endOffset = verifyLog(this.findings, {
      path,
      topic,
      hadCleanShutdown: this.#hadCleanShutdown,
      recoveryPoint,
      startOffset: this.#findCheckpointedOffset(START_OFFSET_FILE, partition) ?? 0,
      mayBeCompacted: this.#mayBeCompacted(partition),
      onRecord: (record) => this.#trackMetadata(record),
    });
    // A crash can lose the topic id of a log that was never flushed.
    if (recoveryPoint !== 0) this.#checkTopicId(path, topic);
    if (endOffset !== undefined) this.#checkEndOffset(path, partition, endOffset);
  }

  #findCheckpointedOffset(fileName: string, partition: TopicPartition): Offset | undefined {
    return this.#checkpoints.get(fileName)?.get(checkpointKey(partition));
  }

  #findRecoveryPoint(partition: TopicPartition): Offset {
    if (this.#hadCleanShutdown) return Number.POSITIVE_INFINITY;
    return this.#findCheckpointedOffset(RECOVERY_POINT_FILE, partition) ?? 0;
  }

  #mayBeCompacted(partition: TopicPartition): boolean {
    const areSettingsKnown = this.#topicIds.has(partition.topic);
    return (
      !areSettingsKnown ||
      this.#compactsByDefault ||
      this.#compactedTopics.has(partition.topic) ||
      this.#findCheckpointedOffset(CLEANER_OFFSET_FILE, partition) !== undefined
    );
  }

  #checkNoPartitionIsMissing(dirNames: readonly string[]): void {
    // A directory's name can have a suffix, as in `Orders-0+1`, so names cannot be compared.
    const partitions = dirNames.map(parsePartitionDir).filter((dir) => dir !== undefined);
    const existingKeys = new Set(partitions.map(checkpointKey));
    for (const key of this.#checkpoints.get(RECOVERY_POINT_FILE)?.keys() ?? []) {
      if (existingKeys.has(key)) continue;
      // The key is `topic partition`, and the directory is `topic-partition`.
      const missingDir = join(this.logDir, key.replace(' ', '-'));
      this.findings.add(missingDir, "the partition's directory is missing");
    }
  }

  #checkEndOffset(path: string, partition: TopicPartition, endOffset: Offset): void {
    // After a crash, only the recovery point guarantees that records exist.
    const fileNames = this.#hadCleanShutdown ? CHECKPOINT_FILES : [RECOVERY_POINT_FILE];
    for (const fileName of fileNames) {
      const offset = this.#findCheckpointedOffset(fileName, partition) ?? 0;
      if (offset <= endOffset) continue;
      this.findings.add(path, `the log ends at offset ${endOffset}, but ${fileName} has ${offset}`);
      // The other checkpoints would report the same loss.
      return;
    }
  }

  #checkTopicId(path: string, topic: string): void {
    this.findings.readOrReport(join(path, PARTITION_METADATA_FILE), (file) => {
      const id = decodePartitionMetadata(disk.readFile(file));
      const expectedId = this.#topicIds.get(topic);
      if (expectedId === undefined || id === expectedId) return;
      this.findings.add(file, `the topic id is ${id}, but the metadata log has ${expectedId}`);
    });
  }

  #checkQuorumFiles(path: string): void {
    for (const { name } of disk.list(path)) {
      const file = join(path, name);
      if (name === 'quorum-state') {
        this.findings.readOrReport(file, readJsonFile);
      } else if (name.endsWith('.checkpoint')) {
        this.findings.readOrReport(file, () => this.#checkMetadataSnapshot(file));
      }
    }
  }

  #checkMetadataSnapshot(file: string): void {
    let lastType: string | undefined;
    for (const { position, bytes } of readBatches(file)) {
      const { records, problem } = decodeBatch(bytes, METADATA_TOPIC);
      if (problem === undefined) {
        for (const record of records) this.#trackMetadata(record);
      } else {
        this.findings.add(file, `the batch at position ${position} ${problem}`);
      }
      lastType = records.at(-1)?.type;
    }
    if (lastType !== 'snapshot-footer') this.findings.add(file, 'the snapshot has no footer');
  }

  /** Records the ids of topics, and which were compacted at any time and so can have gaps. */
  #trackMetadata(record: DecodedRecord): void {
    if (isMetadataRecord(record, 'TopicRecord')) {
      this.#topicIds.set(record.value.name, record.value.topicId);
    } else if (isMetadataRecord(record, 'ConfigRecord')) {
      const setting = record.value;
      if (setting.value?.includes('compact') !== true) return;
      if (setting.name === 'cleanup.policy') this.#compactedTopics.add(setting.resourceName);
      if (setting.name === 'log.cleanup.policy') this.#compactsByDefault = true;
    }
  }
}
