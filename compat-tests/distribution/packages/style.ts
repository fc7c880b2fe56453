/** Lints the packages for Python and Java. `npm run lint` cannot, because it needs only Node.js. */
import { join } from 'node:path';
import { QUICK_JVM } from '../../support/apache-kafka';
import { cacheDir, installOnce } from '../../support/cache';
import { runOrThrow } from '../../support/process';
import { BATCH } from './java';
import { PIP, SLOW } from './python';
import { missingPip, needs, part, ROOT } from './support';

const RUFF_VERSION = '0.17.8';
const ruffDir = cacheDir(`ruff-${RUFF_VERSION}`);

const missingRuff = async (): Promise<string | undefined> =>
  (await missingPip()) ??
  installOnce('ruff', ruffDir, async () => {
    const install = ['install', '--target', ruffDir, `ruff==${RUFF_VERSION}`];
    await runOrThrow('python3', [...PIP, ...install], SLOW);
  });

export const parts = [
  part(missingRuff, {
    name: 'style: the Python package passes `ruff check` and `ruff format`',
    async run() {
      const ruff = join(ruffDir, 'bin/ruff');
      const cwd = join(ROOT, 'packages/python');
      await runOrThrow(ruff, ['check', '--no-cache'], { cwd });
      await runOrThrow(ruff, ['format', '--no-cache', '--diff'], { cwd });
    },
  }),
  part(needs('mvn'), {
    name: 'style: the Java package is formatted with `mvn spotless:apply`',
    async run() {
      const cwd = join(ROOT, 'packages/java');
      const env = { JAVA_TOOL_OPTIONS: QUICK_JVM.join(' ') };
      await runOrThrow('mvn', [...BATCH, 'spotless:check'], { ...SLOW, cwd, env });
    },
  }),
];
