/** A worker thread or process ended or could not start. Another task may have caused that. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
}

/** A worker process has ended because of its own task, which usually needed too much memory. */
export class WorkerCrashError extends WorkerLostError {}
