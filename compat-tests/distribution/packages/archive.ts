/** The archive for this system, and the Go example, which uses it. */
import { deepEqual, equal, match } from 'node:assert';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { runOrThrow, Server } from '../../support/process';
import {
  ARCHIVE,
  built,
  type Case,
  dirForAllCases,
  inProject,
  needs,
  type Project,
  part,
  VERSION,
  waitForExit,
} from './support';

let unpacked: Promise<string> | undefined;

/** Unpacks the archive once. Returns the path of its launcher. */
export function launcher(): Promise<string> {
  unpacked ??= built('archive').then(async (archive) => {
    const dir = dirForAllCases('ottla archive-');
    await runOrThrow('tar', ['-xzf', archive, '-C', dir]);
    return join(dir, ARCHIVE, 'ottla');
  });
  return unpacked;
}

const withArchive = (
  name: string,
  use: (project: Project, ottla: string) => Promise<void>,
  source?: string,
): Case => ({
  name,
  run: () => inProject(source, async (project) => use(project, await launcher())),
});

export const READY_LINE = /^\{"ready".*\n/m;

const archive = part(
  needs('tar', 'npm', 'ps'),
  withArchive(
    'the launcher of the archive works through symbolic links and with an empty PATH',
    async ({ dir, runOrThrow }, ottla) => {
      mkdirSync(join(dir, 'deep/bin'), { recursive: true });
      symlinkSync(ottla, join(dir, 'first link'));
      symlinkSync('../../first link', join(dir, 'deep/bin/ottla'));
      symlinkSync('deep/bin', join(dir, 'bin'));
      const env = { PATH: '', CDPATH: 'deep' };
      const { stdout, stderr } = await runOrThrow('bin/ottla', ['--version'], { env });
      deepEqual([stdout, stderr], [`${VERSION}\n`, '']);
    },
  ),
  withArchive(
    "exec of the archive keeps NODE_OPTIONS from the broker, and gives the user's variables to the command",
    async ({ run }, ottla) => {
      const env = { NODE_OPTIONS: '--require "no such file"', file: 'mine' };
      const script =
        'echo "$NODE_OPTIONS,$file,$OTTLA_EXEC_NODE_OPTIONS"; "$0" topics list; exit 7';
      const args = ['exec', '--topics', 'orders', '--', 'sh', '-c', script, ottla];
      const { stdout, exitCode } = await run(ottla, args, { env });
      match(stdout, /^--require "no such file",mine,\n.*orders/s);
      equal(exitCode, 7);
    },
  ),
  withArchive(
    'the broker of the archive ends when its parent is killed',
    async ({ dir, env }, ottla) => {
      // The shell gives the broker no pipe, so only the end of the parent can stop it.
      const script = '"$0" start --test & echo "child $!"; wait';
      const parent = new Server('sh', ['-c', script, ottla], env, dir);
      const { pid, version } = JSON.parse((await parent.until(READY_LINE))[0]);
      const [, child] = await parent.until(/child (\d+)\n/);
      parent.signal('SIGKILL');
      await waitForExit(pid);
      deepEqual([pid, version], [Number(child), VERSION]);
    },
  ),
);

// Without optimization, Go compiles its libraries faster.
export const GO_TEST = ['test', '-v', '-count=1', '-vet=off', '-gcflags=all=-N -l'];

const go = part(
  needs('tar', 'npm', 'go'),
  withArchive(
    'the Go example passes with the archive on the PATH',
    async ({ env, runOrThrow }, ottla) => {
      const PATH = [dirname(ottla), env.PATH].join(delimiter);
      match((await runOrThrow('go', GO_TEST, { env: { PATH } })).stdout, /--- PASS: TestAnOrder/);
    },
    'examples/go',
  ),
  withArchive(
    'the Go example fails if the message is wrong, if a fault never hits, or without ottla',
    async ({ dir, run }, ottla) => {
      const failure = async (OTTLA: string | undefined): Promise<string> => {
        const { exitCode, stdout, stderr } = await run('go', GO_TEST, { env: { OTTLA } });
        equal(exitCode, 1, stdout);
        return stdout + stderr;
      };
      const file = join(dir, 'orders_test.go');
      const broken = readFileSync(file, 'utf8')
        .replace('[]byte("tea")', '[]byte("coffee")')
        .replace('"count": 1', '"count": 1, "timeout": 100')
        .replace('"api": "Produce"', '"api": "DeleteTopics"');
      writeFileSync(file, broken);
      match(await failure(ottla), /waitForMessages: .*coffee.*checkFaults: /s);
      match(await failure(undefined), /set OTTLA/);
      writeFileSync(file, broken.replace('"topics"', '"topcis"'));
      match(await failure(ottla), /could not start: .*topcis/);
    },
    'examples/go',
  ),
);

export const parts = [archive, go];
