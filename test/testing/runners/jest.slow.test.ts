import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../support/root';

/** The control port needs the lazy half of the bundle and a package. The log needs another one. */
const CONCURRENT = `
  const { startBroker } = require(${JSON.stringify(join(ROOT, 'dist'))});
  let end;
  const ended = new Promise((resolve) => { end = resolve; });
  test.concurrent('ends first', async () => void setImmediate(end));
  test.concurrent('uses a broker', async () => {
    await ended;
    const broker = await startBroker({ control: true, logLevel: 'info', onLog() {} });
    try {
      await broker.produce('orders', [{ value: { id: 1 } }], { timeout: 60_000 });
      const [{ value }] = await broker.messages('orders', { as: 'json', timeout: 60_000 });
      expect(value).toStrictEqual({ id: 1 });
      await broker.reset();
    } finally {
      await broker.stop();
    }
  }, 200_000);
`;

test('a concurrent test of Jest can use the built package after another one has ended', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ottla-jest-'));
  try {
    writeFileSync(join(cwd, 'jest.config.json'), JSON.stringify({ transform: {} }));
    writeFileSync(join(cwd, 'orders.test.js'), CONCURRENT);
    const args = [join(ROOT, 'node_modules/jest/bin/jest.js'), '--runInBand', '--no-watchman'];
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
    expect(stderr).toContain('2 passed');
    expect(status).toBe(0);
  } finally {
    rmSync(cwd, { recursive: true });
  }
});
