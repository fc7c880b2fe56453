/** The program of the worker thread. */
import { serveOffload } from '../platform/offload-worker';
import { collectIfDue } from '../protocol/records/compression/garbage';
import { prepareBoundedZstd } from '../protocol/records/compression/zstd';
import { offloadTasks } from './offload-tasks';

// Tasks wait in the thread's queue until it has loaded zstd.
void prepareBoundedZstd().then(() => serveOffload(offloadTasks, () => collectIfDue('major')));
