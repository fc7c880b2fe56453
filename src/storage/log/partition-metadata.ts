/** `partition.metadata`, the file in a partition's directory that contains the topic id. */
import type { Uuid } from '../../base/ids';
import type { StorageContext } from '../context';
import { CheckpointError } from '../files/checkpoint-file';

export const PARTITION_METADATA_FILE = 'partition.metadata';

/** Undefined if the file is missing or corrupt. */
export function readTopicId(context: StorageContext, path: string): Uuid | undefined {
  const file = `${path}/${PARTITION_METADATA_FILE}`;
  if (!context.disk.exists(file)) return undefined;
  try {
    return decodePartitionMetadata(context.disk.readFile(file));
  } catch (error) {
    if (!(error instanceof CheckpointError)) throw error;
    context.log.warn('partition.metadata is corrupt, so the topic id is unknown', { file, error });
    return undefined;
  }
}

/** A killed process leaves either the whole file or none. The first flush of the log syncs it. */
export function writeTopicId(context: StorageContext, path: string, topicId: Uuid): void {
  const target = `${path}/${PARTITION_METADATA_FILE}`;
  const file = context.disk.open(`${target}.tmp`, 'create');
  try {
    const bytes = encodePartitionMetadata(topicId);
    file.write([bytes], 0);
    file.truncate(bytes.length);
  } finally {
    file.close();
  }
  context.disk.rename(`${target}.tmp`, target);
}

export function encodePartitionMetadata(topicId: Uuid): Buffer {
  return Buffer.from(`version: 0\ntopic_id: ${topicId}\n`);
}

export function decodePartitionMetadata(bytes: Buffer): Uuid {
  const match = /^version: *0\r?\ntopic_id: *([A-Za-z0-9_-]{22})\s*$/.exec(bytes.toString('utf8'));
  if (match === null) throw new CheckpointError('partition.metadata is malformed');
  return match[1] as Uuid;
}
