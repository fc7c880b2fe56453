/** The script of the worker threads. It has its own file, so that startup loads no task. */

/** Undefined if ottla runs from its TypeScript sources. The tasks then run on the main thread. */
export const workerFile: string | undefined = __filename.endsWith('.js')
  ? `${__dirname}/offload-worker.js`
  : undefined;
