import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../support/root';
import { configureVitest, newProject, runIn, VITEST } from './project';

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

test('Vitest shows the line of the test for a mistyped topic, and none of ottla', async () => {
  const place = newProject();
  try {
    configureVitest(place, {}, {});
    place.write(
      'a.test.mjs',
      `import { test } from 'ottla/vitest';
      test('has a typo', async ({ broker, expect }) => {
        await expect(broker).not.toHaveMessage('ordres', {}, { during: 0 });
      });`,
    );
    const { stderr } = await runIn(place, VITEST);
    expect(stderr).toContain('topic ordres does not exist');
    expect(stderr.match(/❯ .*/g)).toEqual([expect.stringContaining('a.test.mjs:3:')]);
  } finally {
    await place.end();
  }
});

test("the setup files of a project run after ottla's, also if they are inherited", async () => {
  const place = newProject();
  try {
    const projects = [{ extends: true, test: { name: 'app', setupFiles: ['./own.mjs'] } }];
    configureVitest(place, {}, { projects, setupFiles: './inherited.mjs', globals: true });
    for (const name of ['own', 'inherited']) {
      place.write(`${name}.mjs`, `globalThis.${name} = process.env.KAFKA_BROKERS;`);
    }
    place.write('a.test.mjs', "test('has both', () => expect(own + inherited).toMatch(/:.*:/));");
    expect(await runIn(place, VITEST)).toMatchObject({ exitCode: 0 });
  } finally {
    await place.end();
  }
});

test('a project gets the options of the root with extends, and an error without it', async () => {
  const place = newProject();
  try {
    const projects = [
      { extends: true, test: { name: 'extending' } },
      { test: { name: 'separate' } },
    ];
    configureVitest(place, { waitTimeout: 60_001 }, { projects });
    place.write(
      'a.test.mjs',
      `import { test } from 'ottla/vitest';
      test('has the option', ({ broker, expect }) => expect(broker.waitTimeout).toBe(60_001));`,
    );
    const { stdout, stderr } = await runIn(place, VITEST);
    expect(stdout).toMatch(/Tests +1 failed \| 1 passed/);
    expect(stderr).toMatch(/separate.*lacks ottla's plugin/s);
  } finally {
    await place.end();
  }
});
