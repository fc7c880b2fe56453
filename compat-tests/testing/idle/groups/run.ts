/** Runs the Python tests of this directory. */
import { delimiter, join } from 'node:path';
import { startBroker } from '../../../../src';
import { confluentPython } from '../../../support/confluent-kafka';
import { runOrThrow } from '../../../support/process';
import { ROOT } from '../../embed/project';
import { PYTHON_FRAMEWORKS } from '../../services/install';

const TOPICS = ['orders', 'invoices', 'dead-letters', 'retries', 'prices'];
const PYTEST = ['-B', '-m', 'pytest', '--capture=no', '-p', 'no:cacheprovider'];

/** Returns a line with the seconds of each test's assertion. Rejects if a test fails. */
export async function runGroupsTests(options: { readonly groups?: string[] }): Promise<string[]> {
  const broker = await startBroker({
    ...options,
    topics: TOPICS,
    control: true,
    waitTimeout: 90_000,
  });
  const env = {
    ...broker.env,
    BROKER_GROUPS: options.groups?.join(' ') ?? '',
    PYTHONPATH: [join(ROOT, 'packages', 'python', 'src'), PYTHON_FRAMEWORKS].join(delimiter),
    PYTEST_DISABLE_PLUGIN_AUTOLOAD: '1',
  };
  try {
    const { stdout } = await runOrThrow(confluentPython, PYTEST, {
      cwd: __dirname,
      env,
      timeoutMs: 600_000,
    });
    return stdout.match(/^test_.*: [\d.]+ s$/gm) ?? [];
  } finally {
    await broker.stop();
  }
}
