/** The CPU-intensive tasks that run on a worker thread, and the program of that thread. */

import { computeTargetsTask } from '../group/consumer/assignors/compute';
import type { OffloadTask } from '../platform/platform';
import { matchTask } from '../protocol/patterns';
import { downConvertTask } from '../protocol/records/message-set';
import { validateAppendTask } from '../protocol/records/validate';
import { collectKeysTask, filterRecordsTask } from '../storage/cleaner/record-filter';
import { findRecordTask } from '../storage/log/read';

export const offloadTasks: readonly OffloadTask<never, unknown>[] = [
  computeTargetsTask,
  collectKeysTask,
  filterRecordsTask,
  validateAppendTask,
  downConvertTask,
  findRecordTask,
  matchTask,
];

/** Undefined if ottla runs from its TypeScript sources. The tasks then run on the main thread. */
export const workerFile: string | undefined = __filename.endsWith('.js')
  ? `${__dirname}/offload-worker.js`
  : undefined;
