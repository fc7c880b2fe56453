/** `ottla/node-test`: a broker for a test file of Node's own test runner. */
import { after, afterEach, beforeEach } from 'node:test';
import { connectBroker, type RemoteBroker, type RunnerOptions } from '../../index';
import { prepareTest, RESET_TIMEOUT_MS, setCurrentBroker, startTestBroker } from './test-broker';
import { testChecks } from './test-checks';

let checks: ReturnType<typeof testChecks> | undefined;

/**
 * Starts a broker for this test file and puts its address into `process.env`. Call it before you
 * define tests. The broker exits with the process. With `shared`, it connects to the broker of
 * `ottla exec -- node --test` instead; that command then chooses the topics and settings.
 */
export async function useBroker(
  options: (RunnerOptions & { readonly shared?: false }) | { readonly shared: true } = {},
): Promise<RemoteBroker> {
  if (checks === undefined) {
    checks = testChecks();
    beforeEach(checks.beforeEach);
    afterEach(checks.afterEach);
    afterFile(checks.afterAll);
  }
  if (options.shared) {
    const other = Object.keys(options).find((name) => name !== 'shared');
    if (other === undefined) return setCurrentBroker(await connectBroker());
    throw new Error(`Remove the option '${other}': 'ottla exec' configures a shared broker.`);
  }
  const starting = startTestBroker(options).then(setCurrentBroker);
  // The hook also runs for subtests, which need the data of the test that contains them.
  let outerTest: AbortSignal | undefined;
  const prepare = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
    if (outerTest?.aborted === false) return;
    outerTest = signal;
    await prepareTest(await starting, options);
  };
  beforeEach(prepare, { timeout: RESET_TIMEOUT_MS });
  return starting;
}

/** If a hook throws, node:test skips the user's hooks, so their clients would never stop. */
function afterFile(check: () => Promise<void>): void {
  after(() =>
    check().catch(({ message }: Error) => {
      process.stderr.write(`ottla: ${message}\n`);
      process.exitCode = 1;
    }),
  );
}
