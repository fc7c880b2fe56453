/** The runner of kafkajs's tests, with a real Jest and a project in which one file hangs. */
import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  countsOf,
  judgeUnfinished,
  parseExpected,
  reportOf,
} from '../../compat-tests/clients/kafkajs/results';
import { type JestRun, runJest } from '../../compat-tests/clients/kafkajs/run-jest';
import { Server } from '../../compat-tests/support/process';
import { ROOT } from '../support/root';

const TIMEOUT_MS = 1_234_567;
const FINISHED = [
  { file: 'quick.test.js', name: 'good', status: 'passed' },
  { file: 'quick.test.js', name: 'bad', status: 'failed' },
];
const PROGRESS = 'kafkajs: 1/2 quick.test.js: 1 passed, 1 failed';

let checkout: string;
let options: Omit<Parameters<typeof runJest>[0], 'say'>;

beforeEach(() => {
  checkout = realpathSync(mkdtempSync(join(tmpdir(), 'ottla-kafkajs-')));
  const write = (name: string, text: string) => writeFileSync(join(checkout, name), text);
  symlinkSync(join(ROOT, 'node_modules'), join(checkout, 'node_modules'));
  write('package.json', '{ "jest": { "transform": {}, "cacheDirectory": "<rootDir>/cache" } }');
  write('quick.test.js', "test('good', () => {}); test('bad', () => expect(1).toBe(2));");
  write('hangs.test.js', "test('hangs', () => new Promise(() => {}), 600000);");
  options = { checkout, args: [], env: {}, log: join(checkout, 'log'), timeoutMs: TIMEOUT_MS };
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(checkout, { recursive: true, force: true });
});

test('shows each finished file at once, and keeps its results after a timeout', async () => {
  const timers = jest.spyOn(globalThis, 'setTimeout');
  const lines: string[] = [];
  const timeIsUp = () => timers.mock.calls.find(([, ms]) => ms === TIMEOUT_MS)?.[0]();
  const say = (line: string) => lines.push(line) && timeIsUp();
  const { results, stop } = await runJest({ ...options, say });
  expect(lines).toEqual([PROGRESS]);
  expect(results).toMatchObject(FINISHED);
  expect(stop).toEqual({
    reason: `Jest took longer than ${TIMEOUT_MS} ms.\nhangs.test.js was still running.`,
    isInterrupt: false,
  });

  const rows = [...FINISHED, { file: 'hangs.test.js', name: 'hangs' }];
  const list = ['head', ...rows.map(({ file, name }) => `passed\t\t${file}\t${name}`)].join('\n');
  const judged = judgeUnfinished(results, parseExpected(list, 'normal'), stop?.reason ?? '');
  expect(countsOf(judged)).toMatchObject({ passed: 1, failed: 2, skipped: 1 });
  expect(reportOf(judged)).toMatch(/FAILED quick.test.js: bad.*FAILED Jest.*took longer/s);
});

test('keeps the results after an interrupt', async () => {
  const code = `require('./compat-tests/clients/kafkajs/run-jest')
    .runJest({ ...${JSON.stringify(options)}, say: console.log })
    .then((run) => console.log(JSON.stringify(run)))`;
  const runner = new Server(process.execPath, ['-r', 'ts-node/register', '-e', code], {}, ROOT);
  await runner.until(new RegExp(PROGRESS), 280_000);
  await runner.stop('SIGINT');
  const { results, stop } = JSON.parse(runner.stdout.split('\n')[1] ?? '') as JestRun;
  expect(results).toMatchObject(FINISHED);
  expect(stop).toMatchObject({ reason: expect.stringMatching(/^SIGINT/), isInterrupt: true });
});

test('a test in a worker finds SlowBuffer, also if Node.js lacks it', async () => {
  const remover = join(checkout, 'remove.js');
  writeFileSync(remover, "delete require('node:buffer').SlowBuffer;");
  const code = "test('old', () => expect(require('buffer').SlowBuffer.prototype).toBeDefined());";
  // Jest starts workers only for several files.
  for (const name of ['old-1.test.js', 'old-2.test.js']) writeFileSync(join(checkout, name), code);
  const env = { NODE_OPTIONS: `--require=${JSON.stringify(remover)}` };
  const { results } = await runJest({ ...options, args: ['old-'], env, say: () => undefined });
  expect(results.map(({ status }) => status)).toEqual(['passed', 'passed']);
});

test.each([
  [['quick'], undefined],
  [['--config=missing.json'], expect.stringMatching(/^Jest ended too early.*missing.json/s)],
])('tells whether Jest has run to its end: %j', async (args, reason) => {
  const { stop } = await runJest({ ...options, args, say: () => undefined });
  expect(stop?.reason).toEqual(reason);
});
