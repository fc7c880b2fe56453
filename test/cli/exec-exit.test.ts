/**
 * The exit code of `ottla exec` decides whether a user's CI is green. These tests replace the broker
 * and the command, so that they control the order of events. The slow ones use real processes.
 */
import { EventEmitter, once } from 'node:events';
import { constants } from 'node:os';
import { deferred } from '../../src/base/deferred';
import { InvariantError } from '../../src/base/invariant';
import { OperatorError } from '../../src/base/operator-error';
import type * as Exec from '../../src/cli/commands/exec';
import { skipOnWindows } from '../support/skip';

const spawn = jest.fn();
const startForTests = jest.fn();
const describeUnusedFaults = jest.fn();
const onStop = jest.fn();
const onStopSignal = jest.fn();
const isatty = jest.fn();
jest.doMock('node:child_process', () => ({ spawn }));
jest.doMock('node:tty', () => ({ isatty }));
jest.doMock('../../src/platform/node', () => ({ nodePlatform: () => ({}) }));
jest.doMock('../../src/cli/windows-command', () => ({ spawnOnWindows: spawn }));
jest.doMock('../../src/cli/failure-report', () => ({ buildFailureReport: () => '' }));
jest.doMock('../../src/cli/exec/broker', () => ({
  startForTests,
  describeUnusedFaults,
  reserveTemporaryFile: () => 'unused',
}));
jest.doMock('../../src/cli/shared/signals', () => ({
  ...jest.requireActual('../../src/cli/shared/signals'),
  onStop,
  onStopSignal,
}));
const { runExec }: typeof Exec = require('../../src/cli/commands/exec');

beforeEach(() => {
  jest.resetAllMocks();
  jest.spyOn(process.stderr, 'write').mockReturnValue(true);
});
afterEach(() => {
  jest.restoreAllMocks();
  process.exitCode = undefined;
});

/** Resolves when the command runs. */
async function startExec() {
  const failure = deferred<never>();
  const broker = { controlUrl: 'url', controlToken: 'token', stop: jest.fn() };
  startForTests.mockResolvedValue({ broker, failed: failure.promise });
  const child = Object.assign(new EventEmitter(), { kill: jest.fn() });
  spawn.mockImplementation(() => {
    child.emit('spawn');
    return child;
  });
  const running = runExec(['--data-dir', 'data', 'tests']);
  await Promise.race([once(child, 'spawn'), running]);

  /** Returns the exit code of ottla. */
  const endCommand = async (code: number | null, signal: string | null = null) => {
    child.emit('exit', code, signal);
    await running;
    return process.exitCode ?? 0;
  };
  return { broker, child, failure, endCommand };
}

test.each([0, 1, 255])('exit code %i is passed on, and the broker stops', async (code) => {
  const { broker, endCommand } = await startExec();
  expect(await endCommand(code)).toBe(code);
  expect(broker.stop).toHaveBeenCalled();
});

test('a command that signal N has killed gives 128 + N', async () => {
  for (const [signal, number] of Object.entries(constants.signals)) {
    const { endCommand } = await startExec();
    expect([signal, await endCommand(null, signal)]).toEqual([signal, 128 + number]);
  }
});

test.each([
  [0, 1],
  [7, 7],
])('with an unused fault, exit code %i becomes %i', async (code, expected) => {
  const { endCommand } = await startExec();
  describeUnusedFaults.mockResolvedValue('a fault never hit a request');
  expect(await endCommand(code)).toBe(expected);
});

describe.each([
  ['a broken disk', 0, 1, new OperatorError('disk')],
  ['a bug', 0, 70, new InvariantError('bug')],
  ['a bug', 7, 7, new InvariantError('bug')],
])('with %s in the broker, exit code %i becomes %i', (_, code, expected, error) => {
  test('if it shows while the command runs', async () => {
    const { failure, endCommand } = await startExec();
    failure.reject(error);
    expect(await endCommand(code)).toBe(expected);
  });

  test('if it shows during the checks after the command', async () => {
    const { failure, endCommand } = await startExec();
    describeUnusedFaults.mockImplementation(() => failure.reject(error));
    expect(await endCommand(code)).toBe(expected);
  });

  test('if it shows while the broker stops', async () => {
    const { broker, failure, endCommand } = await startExec();
    broker.stop.mockImplementation(() => failure.reject(error));
    expect(await endCommand(code)).toBe(expected);
  });
});

test('an error of the shutdown fails a successful run', async () => {
  const { broker, endCommand } = await startExec();
  broker.stop.mockRejectedValue(new Error('cannot stop'));
  await expect(endCommand(0)).rejects.toThrow('cannot stop');
});

skipOnWindows('Windows cannot forward signals').test(
  'on a terminal, only the second Ctrl-C is forwarded',
  async () => {
    const { child, endCommand } = await startExec();
    isatty.mockReturnValue(true);
    const [receiveSignal] = onStopSignal.mock.lastCall;
    receiveSignal('SIGINT', true);
    expect(child.kill).not.toHaveBeenCalled();
    receiveSignal('SIGINT', false);
    expect(child.kill.mock.calls).toEqual([['SIGINT']]);
    expect(await endCommand(null, 'SIGINT')).toBe(130);
  },
);
