/** The entry point of the worker threads and the worker processes. */
import { computeTargetsTask } from '../group/consumer/assignors/compute';
import type * as Shares from '../group/share/assignor';
import type * as Tasks from '../group/streams/sticky';
import type { OffloadTask } from '../platform/platform';
import { serveOffload } from '../platform/workers/offload-worker';
import { matchTask } from '../protocol/patterns';
import { collectIfDue } from '../protocol/records/compression/garbage';
import { prepareBoundedZstd } from '../protocol/records/compression/zstd';
import { downConvertTask } from '../protocol/records/message-set';
import { validateAppendTask } from '../protocol/records/validate';
import type * as DeadLetters from '../share/dead-letters';
import { collectKeysTask, filterRecordsTask } from '../storage/cleaner/record-filter';
import { findRecordTask } from '../storage/log/read';
import { exportTask, scanTask } from './admin/browse/scan';
import { parseLinesTask } from './admin/message-json';
import type * as Schemas from './schemas/schema-worker';

const tasks: readonly OffloadTask<never, unknown>[] = [
  computeTargetsTask,
  collectKeysTask,
  filterRecordsTask,
  validateAppendTask,
  downConvertTask,
  findRecordTask,
  matchTask,
  scanTask,
  exportTask,
  parseLinesTask,
];

/** The code of share groups, streams groups and schemas loads with their first task. */
function rareTasks(name: string): OffloadTask<never, unknown>[] {
  if (name === 'schema') return [(require('./schemas/schema-worker') as typeof Schemas).schemaTask];
  const { assignSharesTask }: typeof Shares = require('../group/share/assignor');
  const { assignTasksTask }: typeof Tasks = require('../group/streams/sticky');
  const { buildDeadLetterBatchTask }: typeof DeadLetters = require('../share/dead-letters');
  return [assignSharesTask, assignTasksTask, buildDeadLetterBatchTask];
}

// Tasks wait until the worker has loaded zstd.
void prepareBoundedZstd().then(() =>
  serveOffload(tasks, { rareTasks, cleanUp: () => collectIfDue('major') }),
);
