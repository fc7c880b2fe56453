import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { build } from 'esbuild';
import { sourceMatcher } from '../../support/source-patterns';

const NAMED_PORT = { settings: { 'ottla.http.port': 0 } };

test.each([{}, { control: true }, { console: true }, NAMED_PORT])(
  'HTTP is loaded only for a port, and the router at once only for a named port: %j',
  (options) => {
    const script = `require(${JSON.stringify(join(__dirname, '../../../dist'))})
    .startBroker(${JSON.stringify(options)})
    .then((broker) => broker.produce('orders', [{ value: 'tea' }], { timeout: 60000 }))
    .then(() => console.log(JSON.stringify({
      hasHttp: process.moduleLoadList.includes('NativeModule http'),
      hasRouter: Object.keys(require.cache).some((path) => path.includes('find-my-way')),
    })))`;
    const printed = execFileSync(process.execPath, ['-'], { input: script, encoding: 'utf8' });
    expect(JSON.parse(printed)).toEqual({
      hasHttp: Object.keys(options).length > 0,
      hasRouter: options === NAMED_PORT,
    });
  },
);

test.each([false, true])('the helpers load the registry only if it is on: %j', (registry) => {
  const script = `const fs = require('node:fs'), { openSync } = fs, opened = [];
    fs.openSync = (path, ...rest) => (opened.push(path), openSync(path, ...rest));
    require(${JSON.stringify(join(__dirname, '../../../dist'))})
    .startBroker({ registry: ${registry}, control: true, console: true, waitTimeout: 60000 })
    .then(async (broker) => {
      await broker.produce('orders', [{ value: 'tea' }]);
      await broker.messages('orders');
      await broker.reset({ deleteSubjects: true });
      console.log([...opened, ...Object.keys(require.cache)].join());
    })`;
  const printed = execFileSync(process.execPath, ['-'], { input: script, encoding: 'utf8' });
  expect(printed.includes('library.registry.js')).toBe(registry);
  expect(printed).not.toContain('bufbuild');
});

test.each(['src/index.ts', 'src/cli/main.ts', 'src/cli/commands/index.ts'])(
  'a start from %s loads nothing of the port, the console, the metrics or the registry',
  async (entry) => {
    const { metafile } = await build({
      entryPoints: [entry],
      absWorkingDir: join(__dirname, '../../..'),
      bundle: true,
      packages: 'external',
      platform: 'node',
      metafile: true,
      write: false,
    });
    const loaded = new Set([entry]);
    for (const file of loaded) {
      for (const { path, kind } of metafile.inputs[file]?.imports ?? []) {
        if (kind !== 'require-call') loaded.add(path);
      }
    }
    expect(loaded).toContain('src/broker/node.ts');
    const isUnwanted = sourceMatcher(/^tools\/(http|endpoints|console|metrics|registry|schemas)\//);
    expect([...loaded].filter((path) => isUnwanted(path.replace('src/', '')))).toEqual([
      'src/tools/endpoints/node-host.ts',
    ]);
  },
);
