/** Keeps the process running while something is awaited. */
import timers from 'node:timers';

const { setInterval, clearInterval } = timers;
/** The longest delay that Node supports. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/**
 * Calls `work` synchronously and keeps the process alive until it is done. An embedded broker does
 * not keep it alive, so Node would exit while the caller waits for the broker to start or stop.
 */
export async function keepProcessAlive<T>(work: () => Promise<T>): Promise<T> {
  const timer = setInterval(() => undefined, MAX_DELAY_MS);
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

/**
 * The timers of a node do not keep the process alive, and a starting node may have no connection
 * yet. So this interval keeps the process alive until startup fails or `process.exit` is called.
 */
export async function startAndKeepAlive<Node>(start: () => Promise<Node>): Promise<Node> {
  const hold = setInterval(() => undefined, MAX_DELAY_MS);
  try {
    return await start();
  } catch (error) {
    clearInterval(hold);
    throw error;
  }
}
