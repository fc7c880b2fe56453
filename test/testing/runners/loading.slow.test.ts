/** Every test file pays for the code that its process and its broker load. */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Sandbox } from '../../cli/command';
import { ROOT } from '../../support/root';
import { configureVitest, JEST, NODE, newProject, runIn, VITEST } from './project';

/** Tests that never use Kafka need neither the library nor the parts with the helpers. */
const UNNEEDED_FILE = /^(index|library.*|command\.(testing|admin|group))\.js|\.cache$/;
const TESTS = "test('first', () => {}); test('second', () => {});";

let place: Sandbox;
beforeEach(() => {
  place = newProject();
  // This copy of the package lacks those files, and its dependencies, such as the HTTP router.
  const dir = place.path('node_modules/ottla');
  rmSync(dir);
  for (const name of ['package.json', 'dist']) {
    cpSync(join(ROOT, name), join(dir, name), { recursive: true });
  }
  const files = readdirSync(join(dir, 'dist')).filter((name) => UNNEEDED_FILE.test(name));
  expect(files).toEqual(expect.arrayContaining(['index.js', 'command.testing.js']));
  for (const name of files) rmSync(join(dir, 'dist', name));
});
afterEach(() => place.end());

async function expectToPass(command: readonly string[]): Promise<void> {
  expect(await runIn(place, command)).toMatchObject({ exitCode: 0 });
}

test('Jest loads only the client for tests that do not use Kafka', async () => {
  place.write('jest.config.json', '{ "preset": "ottla/jest", "transform": {} }');
  place.write('a.test.js', TESTS);
  await expectToPass(JEST);
});

test('Vitest loads only the client for tests that do not use Kafka', async () => {
  configureVitest(place, {}, {});
  place.write('a.test.mjs', `import { test } from 'ottla/vitest'; ${TESTS}`);
  await expectToPass(VITEST);
});

test('node:test loads only the client for tests that do not use Kafka', async () => {
  place.write(
    'a.test.mjs',
    `import { test } from 'node:test';
    import { useBroker } from 'ottla/node-test';
    await useBroker();
    ${TESTS}`,
  );
  await expectToPass([NODE, '--test', 'a.test.mjs']);
});
