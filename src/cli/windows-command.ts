/** Starts and kills the command of `ottla exec` on Windows, where `npm` is a batch file. */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { delimiter } from 'node:path';
import { ExitError, USAGE } from './shared/output';

/** The part of the package `which` that ottla uses. cross-spawn finds programs with it too. */
interface Which {
  sync(program: string, options: WhichOptions): string | null;
}

interface WhichOptions {
  readonly path: string | undefined;
  /** The extensions to try, like the variable PATHEXT, which is the default. */
  readonly pathExt?: string;
  readonly nothrow: true;
}

/** Windows starts these files directly. Any other file may need cmd.exe. */
const EXECUTABLE_FILE = /\.(exe|com)$/i;

/** Like `spawn`, but also finds and runs batch files. Throws ExitError for an unsafe argument. */
export function spawnOnWindows(
  program: string,
  args: readonly string[],
  options: Pick<SpawnOptions, 'stdio' | 'env'>,
): ChildProcess {
  const file = findProgram(program, options.env ?? process.env);
  // This fails with ENOENT, as on other systems. cross-spawn would fall back to cmd.exe.
  if (file === null) return spawn(program, args, options);
  if (!EXECUTABLE_FILE.test(file) && !isSafeForBatchFile(args)) {
    throw new ExitError(
      USAGE,
      `ottla: cmd.exe runs ${program}, and would misread a line break, or one of & | < > ^ after ` +
        'a double quote. Put such arguments into a script, or run the program with `node`.',
    );
  }
  const crossSpawn: typeof spawn = require('cross-spawn');
  return crossSpawn(program, args, options);
}

/** Returns the file that cross-spawn will run for `program`, or null if there is none. */
function findProgram(program: string, env: NodeJS.ProcessEnv): string | null {
  const which: Which = require('which');
  // Windows ignores the case of a variable's name, but a copy of the environment does not.
  const pathVariables = Object.keys(env).filter((name) => name.toUpperCase() === 'PATH');
  const options: WhichOptions = { path: env[pathVariables.at(-1) ?? 'PATH'], nothrow: true };
  // A script with a shebang needs none of the extensions in PATHEXT. A lone delimiter stands for
  // the empty extension, whereas an empty string would select the default.
  return which.sync(program, options) ?? which.sync(program, { ...options, pathExt: delimiter });
}

/**
 * Checks that no argument can inject a command. A batch file passes on its arguments with `%*`, and
 * cmd.exe then reads them a second time. Each is in quotes, but a quote in an argument ends those,
 * and `&` would start another command.
 */
export function isSafeForBatchFile(args: readonly string[]): boolean {
  const line = args.map((arg) => `"${arg}"`).join(' ');
  const textOutsideQuotes = line.replace(/"[^"]*"/g, '');
  return !/[\r\n]/.test(line) && !/[&|<>^]/.test(textOutsideQuotes);
}

/** Kills a process with its descendants. `child.kill()` alone would kill only cmd.exe. */
export function killProcessTree(child: ChildProcess): void {
  const args = ['/pid', String(child.pid), '/t', '/f'];
  const { status } = spawnSync('taskkill', args, { stdio: 'ignore' });
  if (status !== 0) child.kill();
}
