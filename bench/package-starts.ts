/** Measures cold and warm starts of the wheel and the jar in release/. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { temporaryDir } from '../compat-tests/support/ottla';
import { compareStarts } from './against-floor';
import { removeCaches } from './installed-copy';
import { printLine } from './report';

const RELEASE = join(__dirname, '../release');

const PYTHON = `import time
start = time.perf_counter()
import ottla
with ottla.Broker.start():
    print((time.perf_counter() - start) * 1000)`;

const JAVA = `public class Start {
  public static void main(String[] arguments) {
    long start = System.nanoTime();
    try (var broker = dev.ottla.Ottla.builder().start()) {
      System.out.println((System.nanoTime() - start) / 1e6);
    }
  }
}`;

/** The times leave out the start of Python and the JVM. Both run the Node.js of this process. */
export async function measurePackageStarts(repetitions: number): Promise<void> {
  const { path: cwd, end } = temporaryDir();
  const cache = join(cwd, 'cache');
  const run = (program: string, ...args: string[]): string => {
    const env = { ...process.env, OTTLA_NODE: process.execPath, OTTLA_CACHE: cache };
    return execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' });
  };
  try {
    const wheel = built('wheel', '.whl', 'python3');
    if (wheel !== undefined) {
      run('python3', '-m', 'pip', 'install', '--target', cwd, wheel);
      const startMs = async () => Number(run('python3', '-c', PYTHON));
      const reset = () => removeCaches(join(cwd, 'ottla.libs'));
      await compareStarts('the wheel', repetitions, startMs, reset);
    }
    const jar = built('jar', '.jar', 'javac');
    if (jar !== undefined) {
      writeFileSync(join(cwd, 'Start.java'), JAVA);
      run('javac', '-cp', jar, 'Start.java');
      const startMs = async () => Number(run('java', '-cp', `.${delimiter}${jar}`, 'Start'));
      const reset = () => rmSync(cache, { recursive: true, force: true });
      await compareStarts('the jar', repetitions, startMs, reset);
    }
  } finally {
    end();
  }
}

/** Prints the reason if it returns undefined. */
function built(target: string, extension: string, tool: string): string | undefined {
  const name = existsSync(RELEASE) && readdirSync(RELEASE).find((one) => one.endsWith(extension));
  const hasTool = spawnSync(tool, ['--version']).status === 0;
  if (name && hasTool) return join(RELEASE, name);
  printLine(`the ${target}: skipped, because it needs ${hasTool ? '`npm run package`' : tool}`);
  return undefined;
}
