import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../support/root';

const FORGETFUL = `
  const broker = { waitForMessages: () => new Promise(() => {}) };
  test.concurrent('forgets', () => void expect(broker).toHaveMessage('orders'));
`;

test('a missing await in the last concurrent test makes the run of Vitest fail', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ottla-vitest-'));
  try {
    const test = {
      globals: true,
      setupFiles: [join(ROOT, 'dist/testing/runners/vitest/matchers.mjs')],
    };
    writeFileSync(join(cwd, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })};`);
    writeFileSync(join(cwd, 'orders.test.mjs'), FORGETFUL);
    const args = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run'];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
    expect(stderr).toContain("Is an 'await' missing?");
    expect(status).toBe(1);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}, 120_000);
