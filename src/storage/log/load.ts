/** Brings into the page cache what a read from a log will need, so that the read does not block. */
import type { Offset } from '../../base/ids';
import { ignoreLoadError } from '../segment/page-cache';
import type { LogSegment } from '../segment/segment';
import type { Log } from './log';

/**
 * Returns undefined if `log.read(from, { maxBytes })` does not have to wait for the disk. Otherwise
 * read when the promise resolves, without calling this again. The log can change or close
 * meanwhile.
 */
export function loadForRead(
  log: Log,
  from: Offset,
  maxBytes: number,
): Promise<unknown> | undefined {
  if (!hasOffset(log, from)) return undefined;
  const { segments } = log;
  try {
    return segments.at(segments.indexOf(from)).load(from, maxBytes);
  } catch (error) {
    ignoreLoadError(error);
    return undefined;
  }
}

/** Like `loadForRead`, for `log.offsetForTimestamp`. `loaded` has its time index in the cache. */
export function loadForSearch(
  log: Log,
  timestamp: number,
  loaded?: LogSegment,
): Promise<unknown> | undefined {
  if (!hasOffset(log, log.startOffset)) return undefined;
  try {
    for (const segment of log.segments.list) {
      const index = segment === loaded ? undefined : segment.loadTimeIndex(timestamp);
      if (index !== undefined) return index.then(() => loadForSearch(log, timestamp, segment));
      if (segment.maxTimestamp < timestamp) continue;
      return segment.loadSearch(timestamp, log.startOffset);
    }
  } catch (error) {
    ignoreLoadError(error);
  }
  return undefined;
}

/** About how many bytes a read without a limit would return. It uses neither file nor index. */
export function estimateRead(log: Log, from: Offset): number {
  if (!hasOffset(log, from)) return 0;
  const { segments } = log;
  const at = segments.indexOf(from);
  const { baseOffset, size } = segments.at(at);
  const endOffset = segments.list[at + 1]?.baseOffset ?? log.endOffset;
  return (size * (endOffset - from)) / (endOffset - baseOffset);
}

const hasOffset = (log: Log, offset: Offset): boolean =>
  offset >= log.startOffset && offset < log.endOffset && !log.isClosed && !log.failure;
