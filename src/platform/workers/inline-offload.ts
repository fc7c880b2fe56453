/** Runs offloaded work on this thread, for platforms without a worker thread. */
import type { Clock, Offload } from '../platform';

export function inlineOffload(clock: Pick<Clock, 'nextTurn'>): Offload {
  return {
    run: (task, input) =>
      new Promise((resolve, reject) => {
        clock.nextTurn(() => {
          try {
            resolve(task.work(input));
          } catch (error) {
            reject(error);
          }
        });
      }),
    close: async () => undefined,
  };
}
