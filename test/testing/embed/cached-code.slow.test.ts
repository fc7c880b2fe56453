/** What the built package loads for a start, and how the library uses compiled code. */

import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../support/root';
import { sourceMatcher } from '../../support/source-patterns';

/** Prints what the process has loaded when it exits. */
const SPY = `
  const fs = require('node:fs');
  const vm = require('node:vm');
  const scripts = {};
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      scripts[require('node:path').basename(options.filename)] = this.cachedDataRejected === false;
    }
  };
  let syncs = 0;
  for (const name of ['fsync', 'fsyncSync', 'fdatasync', 'fdatasyncSync']) {
    const real = fs[name];
    fs[name] = (...args) => (syncs++, real(...args));
  }
  const report = () => {
    const files = Object.keys(require.cache).map((path) => require('node:path').basename(path));
    const builtins = process.moduleLoadList.map((line) => line.replace('NativeModule ', ''));
    const exitListeners = process.listenerCount('exit');
    // After the listeners that save code.
    process.on('exit', () => {
      const loaded = { scripts, files, builtins, exitListeners, syncs };
      fs.writeSync(1, JSON.stringify(loaded));
    });
    process.exit(0);
  };`;

interface Loaded {
  /** Whether each file that ottla compiled itself had cached code. */
  readonly scripts: Readonly<Record<string, boolean>>;
  /** The files that Node.js has loaded. */
  readonly files: readonly string[];
  readonly builtins: readonly string[];
  readonly exitListeners: number;
  readonly syncs: number;
}

let dist: string;
beforeAll(() => {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-package-')));
  dist = join(dir, 'dist');
  const filter = (path: string): boolean => !/\.(cache|map)$/.test(path);
  cpSync(join(ROOT, 'dist'), dist, { recursive: true, filter });
  symlinkSync(join(ROOT, 'node_modules'), join(dir, 'node_modules'), 'junction');
});
beforeEach(() => {
  for (const name of caches()) rmSync(join(dist, name));
});
afterAll(() => rmSync(join(dist, '..'), { recursive: true }));

const caches = (): string[] => readdirSync(dist).filter((name) => name.endsWith('.cache'));

function run(program: string, env = {}): Loaded {
  const { stdout } = spawnSync(process.execPath, ['-e', SPY + program], {
    cwd: dist,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    // The end of a pipe would stop a broker for tests.
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  return JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
}

const startLibrary = (env = {}): Loaded =>
  run("require('./index.js').startBroker().then(report);", env);

/** It reports when the command prints that it is ready. */
const startCommand = (args = ['start', '--port=0', '--data=../data']): Loaded =>
  run(`
    const args = ${JSON.stringify(args)};
    process.argv = [process.execPath, 'ottla', ...args];
    process.stdout.write = () => delete process.stdout.write && report();
    require('./ottla.js');`);

describe('a plain start', () => {
  test.each([
    ['library', startLibrary],
    ['command', () => startCommand()],
  ])(
    'of the %s loads no lazy part, and no module of Node.js that it does not need',
    (name, start) => {
      const { scripts, files, builtins } = start();
      const own = [...Object.keys(scripts), ...files].filter((file) => file.startsWith(name));
      expect(own).toEqual([`${name}.js`]);
      expect(files).not.toContain('pino.js');
      expect(builtins).toContain('net');
      // `listen` itself loads dns, cluster and child_process.
      const unwanted = ['tls', 'http', 'worker_threads'];
      expect(unwanted.filter((module) => builtins.includes(module))).toEqual([]);
    },
  );

  test.each(['library', 'command'])(
    'of the %s parses no code of features that it may never use',
    (name) => {
      const { sources } = JSON.parse(readFileSync(join(ROOT, `dist/${name}.js.map`), 'utf8'));
      const paths = (sources as string[]).flatMap(
        (path) => path.match(/^\.\.\/src\/(.*)/)?.[1] ?? [],
      );
      expect(paths).toContain('broker/node.ts');
      const isLazy = sourceMatcher(
        'group/classic/',
        'group/consumer/',
        'group/groups.ts',
        'transaction/state.ts',
        'transaction/transactions.ts',
        'broker/coordination/runtime.ts',
        'security/authorizer/authorizer.ts',
        'security/tls/listener-tls.ts',
        'security/sasl/sasl-client.ts',
        'security/sasl/oauthbearer/',
        'storage/cleaner/cleaning.ts',
        'storage/cleaner/record-filter.ts',
        'testing/control/',
        'testing/state/parts/',
        'testing/helpers/local-helpers.ts',
        'cli/container/',
        'cli/compose/',
        'cli/admin/',
      );
      expect(paths.filter(isLazy)).toEqual([]);
    },
  );
});

test('`ottla start --test` loads only the parts for its broker and its control port', () => {
  const { scripts, builtins } = startCommand(['start', '--test']);
  const parts = ['control.js', 'http.js', 'js', 'package.js', 'test-broker.js'];
  expect(Object.keys(scripts).sort()).toEqual(parts.map((part) => `command.${part}`));
  const unwanted = ['tls', 'worker_threads'];
  expect(unwanted.filter((module) => builtins.includes(module))).toEqual([]);
});

describe('a startup without any fsync', () => {
  test.each(['startBroker', 'startCluster'])('applies to %s()', (start) => {
    const program = `require('./index.js').${start}({ topics: ['t'] }).then(report);`;
    expect(run(program).syncs).toBe(0);
  });

  test.each(['start --test', 'start --memory --port=0'])('applies to `ottla %s`', (line) => {
    expect(startCommand(line.split(' ')).syncs).toBe(0);
  });

  test('does not apply to a node with a data directory', () => {
    expect(startCommand().syncs).toBeGreaterThan(0);
  });
});

test('`ottla exec` fills the caches for the brokers of test runners', () => {
  const args = [join(dist, 'ottla.js'), 'exec', '--', process.execPath, '-e', '0'];
  expect(spawnSync(process.execPath, args).status).toBe(0);
  const { scripts } = startCommand(['start', '--test']);
  expect(scripts).toMatchObject({ 'command.js': true, 'command.test-broker.js': true });
});

test('a lazy part refuses to work with the main file of another build', () => {
  const register = require(join(dist, 'library.group.js'));
  expect(() => register({}, undefined, 'another hash')).toThrow('while it was running');
});

describe('the library', () => {
  test('saves its code for later processes, which replace it only if it is corrupt', () => {
    const files = () => caches().map((name) => statSync(join(dist, name)).mtimeMs);
    expect(startLibrary().scripts).toEqual({ 'library.js': false });
    const saved = files();
    expect(startLibrary().scripts).toEqual({ 'library.js': true });
    expect(files()).toEqual(saved);
    for (const name of caches()) truncateSync(join(dist, name), 1000);
    expect(startLibrary().scripts).toEqual({ 'library.js': false });
    expect(startLibrary().scripts).toEqual({ 'library.js': true });
  });

  test('adds no listener for `exit`, with or without a cache', () => {
    expect(startLibrary().exitListeners).toBe(0);
    expect(startLibrary().exitListeners).toBe(0);
  });

  test.each(['broker.stop', 'broker[Symbol.asyncDispose]'])(
    'saves the code that a test has used in %s()',
    (stop) => {
      run(`require('./index.js').startBroker().then(async (broker) => {
        await broker.groups({ timeout: 60000 });
        await ${stop}();
      }).then(report);`);
      expect(caches()).toContainEqual(expect.stringMatching(/^library\.testing\.js-/));
    },
  );

  test('saves nothing with NODE_DISABLE_COMPILE_CACHE', () => {
    startLibrary({ NODE_DISABLE_COMPILE_CACHE: '1' });
    expect(caches()).toEqual([]);
  });

  test('starts, and leaves no file behind, if a mock of the file system throws', () => {
    const { scripts } = run(`
      require('node:fs').renameSync = () => { throw new Error('mock'); };
      require('./index.js').startBroker().then(report);`);
    expect(scripts).toEqual({ 'library.js': false });
    expect(caches()).toEqual([]);
  });

  test('loads a codec although the test mocks the file system', async () => {
    jest.resetModules();
    jest.doMock('node:fs');
    const { startBroker }: typeof import('../../../src') = require(join(dist, 'index.js'));
    const topics = [{ topic: 't', settings: { 'compression.type': 'lz4' } }];
    const broker = await startBroker({ topics });
    try {
      await broker.produce('t', [{ value: 'tea' }]);
      expect(await broker.messages('t', { as: 'string' })).toMatchObject([{ value: 'tea' }]);
    } finally {
      jest.dontMock('node:fs');
      await broker.stop();
    }
  });

  test("runs in the context of Jest's test file, but Jest does not have to compile it", async () => {
    const { startBroker }: typeof import('../../../src') = require(join(dist, 'index.js'));
    const broker = await startBroker();
    try {
      expect(broker.brokers).toBeInstanceOf(Array);
      // This loads a lazy part.
      expect(await broker.groups({ timeout: 60_000 })).toBeInstanceOf(Array);
      expect(Object.keys(require.cache)).toContain(join(dist, 'index.js'));
      for (const file of ['library.js', 'library.testing.js']) {
        expect(Object.keys(require.cache)).not.toContain(join(dist, file));
      }
    } finally {
      await broker.stop();
    }
  });
});
