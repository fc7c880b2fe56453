/** The worker thread ended while it had a task. Another task may have caused that. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
}
