/**
 * The entry point of the worker threads and worker processes, which run the tasks that would block
 * a broker's event loop. It is in `tools/` because it lists the tasks of the tools too.
 */
import { computeTargetsTask } from '../group/consumer/assignors/compute';
import type * as ShareAssignor from '../group/share/assignor';
import type * as StreamsAssignor from '../group/streams/sticky';
import type { OffloadTask } from '../platform/platform';
import { serveOffload } from '../platform/workers/offload-worker';
import { matchTask } from '../protocol/patterns';
import { collectIfDue } from '../protocol/records/compression/garbage';
import { downConvertTask } from '../protocol/records/message-set';
import { validateAppendTask } from '../protocol/records/validate';
import type * as DeadLetters from '../share/dead-letters';
import { collectKeysTask, filterRecordsTask } from '../storage/cleaner/record-filter';
import { findRecordTask } from '../storage/log/read';
import { exportTask, scanTask } from './admin/browse/scan';
import { parseLinesTask } from './admin/message-json';
import type * as Schemas from './schemas/schema-worker';

const COMMON_TASKS: readonly OffloadTask<never, unknown>[] = [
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

/**
 * Loads the tasks among which to look for `name`. Most brokers use no share groups, streams groups
 * or schemas, so workers load that code on first use.
 */
function loadRareTasks(name: string): OffloadTask<never, unknown>[] {
  // This repeats `schemaTask.name`, because importing it would load the schema code.
  if (name === 'schema') {
    const { schemaTask }: typeof Schemas = require('./schemas/schema-worker');
    return [schemaTask];
  }
  const { assignSharesTask }: typeof ShareAssignor = require('../group/share/assignor');
  const { assignTasksTask }: typeof StreamsAssignor = require('../group/streams/sticky');
  const { buildDeadLetterBatchTask }: typeof DeadLetters = require('../share/dead-letters');
  return [assignSharesTask, assignTasksTask, buildDeadLetterBatchTask];
}

serveOffload(COMMON_TASKS, { rareTasks: loadRareTasks, cleanUp: () => collectIfDue('major') });
