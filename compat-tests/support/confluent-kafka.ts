/** librdkafka in the Python package confluent-kafka, and pytest. They stay in the user's cache. */
import { join } from 'node:path';
import { cacheDir, installOnce } from './cache';
import { isInstalled, runOrThrow } from './process';

const PACKAGES = ['confluent-kafka==2.16.1', 'pytest==9.2.0'];
const home = cacheDir(PACKAGES.join('-').replaceAll('==', '-'));

/** The Python interpreter that has the packages. */
export const confluentPython = join(home, 'bin', 'python');

/** Returns why librdkafka is not available here, or undefined when it is installed. */
export function missingConfluentKafka(): Promise<string | undefined> {
  return installOnce('confluent-kafka', home, async () => {
    if (!(await isInstalled('python3'))) throw new Error('Python 3 is missing');
    await runOrThrow('python3', ['-m', 'venv', home], { timeoutMs: 120_000 });
    const install = ['-m', 'pip', 'install', '--quiet', '--disable-pip-version-check'];
    await runOrThrow(confluentPython, [...install, ...PACKAGES], { timeoutMs: 300_000 });
    await runOrThrow(confluentPython, ['-c', 'import confluent_kafka']);
  });
}
