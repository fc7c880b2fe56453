/** Starts and kills the command of `ottla exec` on Windows, where `npm` is a batch file. */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { ExitError, USAGE } from './shared/output';

interface CrossSpawn {
  spawn(program: string, args: readonly string[], options: SpawnOptions): ChildProcess;
  _parse(program: string, args: readonly string[], options: SpawnOptions): Plan;
}

/** How cross-spawn would run a program. The arguments are verbatim if it needs cmd.exe. */
interface Plan {
  readonly file: string | undefined;
  readonly options: SpawnOptions;
}

/** Like `spawn`, but also finds and runs batch files. Throws ExitError for an unsafe argument. */
export function spawnOnWindows(
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): ChildProcess {
  const crossSpawn: CrossSpawn = require('cross-spawn');
  const plan = crossSpawn._parse(program, args, options);
  // This fails with ENOENT, as on other systems. cross-spawn would fall back to cmd.exe.
  if (plan.file === undefined) return spawn(program, args, options);
  if (plan.options.windowsVerbatimArguments === true && !isSafeForBatchFile(args)) {
    throw new ExitError(
      USAGE,
      `ottla: cmd.exe runs ${program}, and would misread a line break, or one of & | < > ^ after ` +
        'a double quote. Put such arguments into a script, or run the program with `node`.',
    );
  }
  return crossSpawn.spawn(program, args, options);
}

/**
 * A batch file passes on its arguments with `%*`, and cmd.exe then reads them a second time. Each
 * is in quotes, but a quote in an argument ends those, and `&` would start another command.
 */
export function isSafeForBatchFile(args: readonly string[]): boolean {
  const line = args.map((arg) => `"${arg}"`).join(' ');
  return !/[\r\n]/.test(line) && !/[&|<>^]/.test(line.replace(/"[^"]*"/g, ''));
}

/** `child.kill()` would kill only cmd.exe, and leave its child processes running. */
export function killProcessTree(child: ChildProcess): void {
  const args = ['/pid', String(child.pid), '/t', '/f'];
  if (spawnSync('taskkill', args, { stdio: 'ignore' }).status !== 0) child.kill();
}
