/** The worker thread ended while it had a task. Another task may have caused that. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
}

/** A task has ended its worker process by itself, usually because it needed too much memory. */
export class WorkerCrashError extends WorkerLostError {}
