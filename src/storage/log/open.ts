/** Opens an existing log or creates a new one. */
import type { TopicPartition, Uuid } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import type { StorageContext } from '../context';
import type { LogDir } from '../log-dir/log-dir';
import { type LoadStep, loadLog, newLogState } from '../recovery/recovery';
import type { LogSettings } from '../settings';
import { Log } from './log';
import { readTopicId, writeTopicId } from './partition-metadata';
import type { LogOptions } from './types';

/**
 * Opens the log in the existing directory `options.path`. Works in steps, so that the caller can do
 * other work in between. Throws StorageError if the disk fails.
 */
function* openLog(
  context: StorageContext,
  dir: LogDir,
  options: LogOptions,
): Generator<LoadStep, Log> {
  try {
    const topicId = readTopicId(context, options.path);
    const loaded = yield* loadLog(context, options);
    return new Log(context, dir, options, topicId, loaded);
  } catch (error) {
    throw dir.toStorageError(`opening ${options.path}`, error);
  }
}

/** Like `openLog`, but the broker can handle requests in between. `onStep` gets the bytes read. */
export async function openLogInTurns(
  context: StorageContext,
  dir: LogDir,
  options: LogOptions,
  onStep: (bytes: number) => void,
): Promise<Log> {
  const opening = openLog(context, dir, options);
  for (;;) {
    const { done, value } = opening.next();
    if (done === true) return value;
    if (value === 'sync') await context.disk.syncDir(options.path);
    else onStep(value);
    await nextTurn(context.clock);
  }
}

/** Like `openLog`, but in one step. For logs that were not being compacted: it cannot sync. */
export function openLogSync(context: StorageContext, dir: LogDir, options: LogOptions): Log {
  const opening = openLog(context, dir, options);
  for (;;) {
    const { done, value } = opening.next();
    if (done === true) return value;
  }
}

/** Creates an empty log, its directory and partition.metadata. The first flush makes it durable. */
export function createLog(
  context: StorageContext,
  dir: LogDir,
  partition: TopicPartition,
  path: string,
  topicId: Uuid,
  settings: LogSettings,
): Log {
  try {
    // Otherwise it could fail halfway, and the incomplete directory would be in the way later.
    context.disk.assertCanOpen(2);
    context.disk.makeDir(path);
    writeTopicId(context, path, topicId);
    const start = { recoveryPoint: 0, startOffset: 0, highWatermark: 0, isClean: true };
    const options = { path, settings, ...partition, ...start };
    return new Log(context, dir, options, topicId, newLogState(context, path, settings));
  } catch (error) {
    throw dir.toStorageError(`creating ${path}`, error);
  }
}
