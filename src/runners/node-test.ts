/** `ottla/node-test`: a broker for a test file of Node's own test runner. */
import { after, beforeEach } from 'node:test';
import { connectBroker, type RemoteBroker, type RunnerOptions } from '../index';
import { makeCurrent, RESET_TIMEOUT_MS, startTestBroker } from './test-broker';

/**
 * Starts a broker for this test file and puts its address into `process.env`. Call it before you
 * define tests. The broker ends with the process. With `shared`, it connects to the broker of
 * `ottla exec -- node --test` instead; that command then chooses the topics and settings.
 */
export async function useBroker(
  options: (RunnerOptions & { readonly shared?: false }) | { readonly shared: true } = {},
): Promise<RemoteBroker> {
  if (options.shared) {
    const other = Object.keys(options).find((name) => name !== 'shared');
    if (other === undefined) return connectBroker();
    throw new Error(`Remove the option '${other}': 'ottla exec' configures a shared broker.`);
  }
  const starting = startTestBroker(options).then(makeCurrent);
  if (options.resetBeforeEach) resetBeforeEach(starting);
  // Nobody stops this broker. So this call reports the unused faults of the last test.
  after(async () => {
    const [started] = await Promise.allSettled([starting]);
    if (started.status === 'fulfilled') await started.value.removeFaults();
  });
  return starting;
}

function resetBeforeEach(broker: Promise<RemoteBroker>): void {
  let outerTest: AbortSignal | undefined;
  const reset = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    // The hook also runs for subtests, which need the data of the test that contains them.
    if (outerTest?.aborted === false) return;
    outerTest = signal;
    await (await broker).reset();
  };
  beforeEach(reset, { timeout: RESET_TIMEOUT_MS });
}
