/** A user's project with the built package, in which the real test runners can run. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../../compat-tests/support/process';
import { ENV, Sandbox } from '../../cli/command';
import { ROOT } from '../../support/root';

export const NODE = process.execPath;
export const JEST = [NODE, join(ROOT, 'node_modules/jest/bin/jest.js'), '--no-watchman'];
export const VITEST = [NODE, join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run'];

export function newProject(): Sandbox {
  const place = new Sandbox();
  mkdirSync(place.path('node_modules'));
  symlinkSync(ROOT, place.path('node_modules/ottla'));
  for (const name of ['kafkajs', 'vitest']) {
    symlinkSync(join(ROOT, 'node_modules', name), place.path(`node_modules/${name}`));
  }
  return place;
}

export function configureVitest(place: Sandbox, options: object, test: object): void {
  place.write(
    'vitest.config.mjs',
    `import { ottla } from 'ottla/vitest/config';
      // Vitest would transform the package, because it is only a link here.
      const test = { ...${JSON.stringify(test)}, server: { deps: { external: [/dist/] } } };
      export default { plugins: [ottla(${JSON.stringify(options)})], test };`,
  );
}

export const runIn = (place: Sandbox, [program = '', ...args]: readonly string[], env = {}) =>
  run(program, args, { cwd: place.dir, env: { ...ENV, NO_COLOR: '1', ...env } });
