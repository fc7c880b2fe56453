/** A worker thread or process exited or could not start. Another task may have caused that. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
}

/** A worker process exited because of its own task, which usually needed too much memory. */
export class WorkerCrashError extends WorkerLostError {}
