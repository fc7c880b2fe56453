import { runOrThrow } from '../../compat-tests/support/process';
import { ROOT } from '../support/root';

const TABLE = require('../../scripts/check-table') as Readonly<Record<string, string>>;
const { isSuite } = require('../../scripts/check') as { isSuite(word: string): boolean };

test('the table of npm run check names every suite, and only those', async () => {
  const args = ['-r', 'ts-node/register', 'compat-tests/run.ts', '--list'];
  const { stdout } = await runOrThrow(process.execPath, args, { cwd: ROOT, timeoutMs: 280_000 });
  const words = Object.values(TABLE).flatMap((row) => row.split(' '));
  expect(new Set(words.filter(isSuite))).toEqual(new Set(stdout.match(/^\S+/gm)));
});
