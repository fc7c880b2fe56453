/** The built package in a process with watch mode, preloaded modules or mocks. */
import { readFileSync } from 'node:fs';
import { Server } from '../../../compat-tests/support/process';
import { ENV, type Sandbox } from '../../cli/command';
import { sampleVariants } from '../../support/variants';
import { JEST, NODE, newProject, runIn, VITEST } from '../runners/project';

/** Needs a worker process (the schema), a worker thread (the large batch), packages and lazy parts. */
const USE_BROKER = `
  async function useBroker(options) {
    const logging = { logFile: 'broker.log' };
    const broker = await startBroker({ registry: true, waitTimeout: 100_000, ...logging, ...options });
    try {
      await broker.registerSchema('orders-value', { type: 'string' });
      await broker.produce('orders', [{ value: 'tea' }], { schema: true });
      await broker.createTopics([{ topic: 'large', settings: { 'compression.type': 'gzip' } }]);
      await broker.produce('large', [{ value: 'x'.repeat(900_000) }]);
      const [message] = await broker.messages('orders', { as: 'json' });
      return message.value;
    } finally {
      await broker.stop();
    }
  }
  async function useBrokers() {
    return [await useBroker({ dataDir: 'data' }), await useBroker({ process: true })].join();
  }`;
const SCRIPT = `
  const { startBroker } = require('ottla');
  ${USE_BROKER}
  useBrokers().catch(String).then((result) => console.log('result: ' + result + ';'));`;
const TEST = `
  ${USE_BROKER}
  test('brokers work', async () => expect(await useBrokers()).toBe('tea,tea'), 200_000);`;

const MOCKED_MODULES = [
  'child_process',
  'crypto',
  'dns',
  'events',
  'fs',
  'http',
  'module',
  'net',
  'os',
  'path',
  'perf_hooks',
  'stream',
  'timers',
  'tls',
  'url',
  'util',
  'v8',
  'vm',
  'worker_threads',
  'zlib',
];
const formatMocks = (runner: string, factory = ''): string =>
  MOCKED_MODULES.map((name) => `${runner}.mock('${name}', ${factory});`).join('\n');

let project: Sandbox;
beforeEach(() => {
  project = newProject();
});
afterEach(() => project.end());

test.each(sampleVariants(['--watch', '--test --watch'], 1))(
  'brokers work under node %s',
  async (flags) => {
    // Some versions of Node.js restart the script if a file changes in its directory.
    project.write('main.js', SCRIPT.replace("dataDir: 'data'", ''));
    const watcher = new Server(NODE, [...flags.split(' '), 'main.js'], ENV, project.dir);
    try {
      await watcher.until(/result: /);
      expect(watcher.output).toContain('result: tea,tea;');
    } finally {
      await watcher.stop();
    }
  },
);

test.each(
  sampleVariants(
    [
      { flags: [], NODE_OPTIONS: '--require ./preload.js --inspect=0' },
      { flags: [], NODE_OPTIONS: '--import ./preload.js' },
      { flags: ['--require', './preload.js'], NODE_OPTIONS: '' },
    ],
    1,
  ),
)('no process or thread of a broker inherits %j', async ({ flags, NODE_OPTIONS }) => {
  project.write('main.js', SCRIPT);
  project.write('preload.js', "require('node:fs').appendFileSync('loads', 'loaded;');");
  const { stdout } = await runIn(project, [NODE, ...flags, 'main.js'], { NODE_OPTIONS });
  expect(stdout).toContain('result: tea,tea;');
  expect(readFileSync(project.path('loads'), 'utf8')).toBe('loaded;');
});

test.each(
  sampleVariants(
    [
      { kind: 'automatic mocks', setup: formatMocks('jest') },
      { kind: 'mocks with a factory', setup: formatMocks('jest', '() => ({})') },
    ],
    1,
  ),
)("brokers work with Jest's $kind", async ({ setup }) => {
  project.write('jest.config.json', JSON.stringify({ transform: {} }));
  project.write('a.test.js', `${setup}\nconst { startBroker } = require('ottla');${TEST}`);
  expect((await runIn(project, JEST)).stderr).toMatch(/Tests: +1 passed/);
});

test("brokers work with Vitest's mocks", async () => {
  const setup = formatMocks('vi', '() => ({})');
  // Vitest would transform the package, because it is only a link here.
  const config = '{ test: { globals: true, server: { deps: { external: [/dist/] } } } }';
  project.write('vitest.config.mjs', `export default ${config};`);
  project.write('a.test.mjs', `import { startBroker } from 'ottla';\n${setup}${TEST}`);
  const { stdout, stderr } = await runIn(project, VITEST);
  expect(stdout + stderr).toMatch(/Tests +1 passed/);
});
