import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { ROOT } from './support/root';

test('a test file starts in an empty working directory, which is also its home', () => {
  expect(readdirSync('.')).toEqual([]);
  expect(homedir()).toBe(process.cwd());
});

test("the variables of a developer's shell are hidden from a test, and come back after it", () => {
  const script = `
    const { env } = process;
    const seen = () => [env.OTTLA_URL ?? null, env.SEED, env.NODE_ENV, process.cwd()];
    const restore = require('./test/support/isolation').isolate();
    const during = seen();
    restore();
    console.log(JSON.stringify({ during, after: seen() }));`;
  const env = {
    ...process.env,
    OTTLA_URL: 'http://localhost:1',
    SEED: '7',
    NODE_ENV: 'production',
  };
  const printed = execFileSync(process.execPath, ['-e', script], { cwd: ROOT, env });
  expect(JSON.parse(String(printed))).toEqual({
    during: [null, '7', 'test', expect.stringContaining('ottla-test-')],
    after: ['http://localhost:1', '7', 'production', ROOT],
  });
});
