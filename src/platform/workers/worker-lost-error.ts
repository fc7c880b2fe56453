/** A worker thread or process exited or could not start. Another task may have caused that. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
}

/** A worker process exited because of its own task, which usually needed too much memory. */
export class WorkerCrashError extends WorkerLostError {}

/** A worker process was killed because its task had used up `TASK_TIME_LIMIT_MS`. */
export class WorkerTimeoutError extends WorkerLostError {}

/** How long a task whose cost a client controls may compute. Ordinary ones need milliseconds. */
export const TASK_TIME_LIMIT_MS = 10_000;
