import { execFileSync } from 'node:child_process';
import { shellCommand } from '../../src/base/shell-command';
import { formatCommand } from '../../src/tools/explain/sentence';
import { skipOnWindows, skipWithoutBash } from '../support/skip';

const testWithShell = skipOnWindows('Windows has no POSIX shell').test;
const run = (shell: string, words: readonly string[]) =>
  execFileSync(shell, ['-c', shellCommand(['printf', '%s|', ...words])], { encoding: 'utf8' });

const PLAIN = ['', 'a b', "it's", '$(echo no)', '`no`;*', '~', '=ls', 'a\\', "\\'", '\\\\n'];
const WITH_CONTROLS = ["a\n\u001b[201~\\n'", 'ä\u202e1', "\t'; echo injected #"];

skipWithoutBash().test('bash reads the words of a command unchanged', () => {
  const words = [...PLAIN, ...WITH_CONTROLS];
  expect(run('bash', words)).toBe(`${words.join('|')}|`);
});

testWithShell('no word starts a command in sh, which may not know all kinds of quotes', () => {
  expect(run('sh', PLAIN)).toBe(`${PLAIN.join('|')}|`);
  for (const word of WITH_CONTROLS) expect(run('sh', [word])).toMatch(/^[^|]*\|$/);
});

test('the command in an explanation has no character that a terminal would act on', () => {
  expect(formatCommand('transactions', 'abort', ...WITH_CONTROLS).name).not.toMatch(/\p{C}/u);
});
