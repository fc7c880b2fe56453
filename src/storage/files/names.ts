/** Kafka's names for the files and directories in a log directory. */
import type { Offset, TopicPartition } from '../../base/ids';

const OFFSET_DIGITS = 20;
const MAX_NAME_LENGTH = 255;

export type SegmentSuffix = '.log' | '.index' | '.timeindex' | '.txnindex' | '.snapshot';

export const SEGMENT_SUFFIXES = ['.log', '.index', '.timeindex', '.txnindex'] as const;

/** What follows the suffix. `.cleaned` and `.swap` files are from compaction. */
export type FileState = '' | '.deleted' | '.cleaned' | '.swap';

/** The states of the files of one segment. */
export interface FileStates {
  readonly data: FileState;
  readonly indexes: FileState;
}

export function segmentPath(dir: string, baseOffset: Offset, suffix: SegmentSuffix): string {
  return `${dir}/${String(baseOffset).padStart(OFFSET_DIGITS, '0')}${suffix}`;
}

/** For example, `00000000000000000042.timeindex.deleted` has offset 42 and state `.deleted`. */
export interface SegmentFileName {
  readonly offset: Offset;
  readonly suffix: SegmentSuffix;
  readonly state: FileState;
}

const SEGMENT_FILE =
  /^(\d{20})(\.log|\.index|\.timeindex|\.txnindex|\.snapshot)(\.deleted|\.cleaned|\.swap)?$/;

export function parseSegmentFile(name: string): SegmentFileName | undefined {
  const match = SEGMENT_FILE.exec(name);
  if (match === null) return undefined;
  return {
    offset: Number(match[1]),
    suffix: match[2] as SegmentSuffix,
    state: (match[3] ?? '') as FileState,
  };
}

/** Small files get their contents under such a name, and are then renamed. */
export const isTemporaryFile = (name: string): boolean =>
  /(-checkpoint|^partition\.metadata|^\.kafka_cleanshutdown)\.(tmp|new)$/.test(name);

/**
 * Kafka's name for the directory of a partition. On a case-insensitive file system, another topic
 * may have taken it: then it gets a suffix such as `+1`. Undefined if that is too long.
 */
export function partitionDirName(
  { topic, partition }: TopicPartition,
  isTaken: (name: string) => boolean,
): string | undefined {
  let name = `${topic}-${partition}`;
  for (let number = 1; isTaken(name); number++) {
    name = `${topic}-${partition}+${number}`;
    if (name.length > MAX_NAME_LENGTH) return undefined;
  }
  return name;
}

/** The directory of a replica moving here from another log directory. Undefined if too long. */
export function futureDirName(
  { topic, partition }: TopicPartition,
  uniqueHex: string,
): string | undefined {
  const name = `${topic}-${partition}.${uniqueHex}-future`;
  return name.length > MAX_NAME_LENGTH ? undefined : name;
}

/** Whether the topic's name is short enough for `futureDirName`, with the 32 digits of a UUID. */
export const fitsFutureDirName = (partition: TopicPartition): boolean =>
  futureDirName(partition, '0'.repeat(32)) !== undefined;

/** The new name of a directory whose log was deleted or is stray. Shortens the topic if needed. */
export function deletedDirName(
  { topic, partition }: TopicPartition,
  uniqueHex: string,
  kind: 'delete' | 'stray',
): string {
  const suffix = `-${partition}.${uniqueHex}-${kind}`;
  return topic.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}

export interface PartitionDirName extends TopicPartition {
  /** `future`: a replica that is being moved to this directory from another one. */
  readonly state: 'current' | 'delete' | 'future' | 'stray';
}

const DIR_WITH_STATE = /^(.+)\.([^.\s]+)-(delete|future|stray)$/;

/** Undefined if it is not the name of a partition's directory. */
export function parsePartitionDir(name: string): PartitionDirName | undefined {
  const match = DIR_WITH_STATE.exec(name);
  const state = (match?.[3] ?? 'current') as PartitionDirName['state'];
  if (state === 'current' && /-(delete|future|stray)$/.test(name)) return undefined;
  const base = match?.[1] ?? name.replace(/\+\d+$/, '');
  const dash = base.lastIndexOf('-');
  const digits = base.slice(dash + 1);
  if (dash <= 0 || !/^\d{1,10}$/.test(digits)) return undefined;
  return { topic: base.slice(0, dash), partition: Number(digits), state };
}
