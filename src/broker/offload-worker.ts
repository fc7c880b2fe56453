/** The program of the worker thread. */
import { exportTask, scanTask } from '../admin/browse/scan';
import { parseLinesTask } from '../admin/message-json';
import { assignSharesTask } from '../group/share/assignor';
import { assignTasksTask } from '../group/streams/sticky';
import { serveOffload } from '../platform/offload-worker';
import { collectIfDue } from '../protocol/records/compression/garbage';
import { prepareBoundedZstd } from '../protocol/records/compression/zstd';
import { buildLettersTask } from '../share/dead-letters';
import { offloadTasks } from './offload-tasks';

// These tasks are rare. They are not in `offloadTasks`, because every broker loads that file.
const tasks = [
  ...offloadTasks,
  scanTask,
  exportTask,
  parseLinesTask,
  assignSharesTask,
  assignTasksTask,
  buildLettersTask,
];

// Tasks wait in the thread's queue until it has loaded zstd.
void prepareBoundedZstd().then(() => serveOffload(tasks, () => collectIfDue('major')));
