import { spawnSync } from 'node:child_process';

const run = (limitMs: number, code: string) => {
  const watchdog = JSON.stringify(require.resolve('./support/watchdog.js'));
  const script = `require(${watchdog}).killWhenBlocked(${limitMs}); ${code}`;
  return spawnSync(process.execPath, ['-e', script], { encoding: 'utf8', timeout: 120_000 });
};

test('the watchdog ends a process in which no timer can fire', () => {
  const { status, error, stderr } = run(10, '(async () => { for (;;) await 0; })()');
  expect(error).toBeUndefined();
  expect(status).not.toBe(0);
  expect(stderr).toContain('Look for an endless loop');
});

test('the watchdog does not keep a process alive', () => {
  expect(run(600_000, '')).toMatchObject({ status: 0, stderr: '' });
});
