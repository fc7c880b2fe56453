import { DirLockedError } from '../../src/base/dir-locked-error';
import { InvariantError } from '../../src/base/invariant';
import { OperatorError } from '../../src/base/operator-error';
import {
  ExitError,
  exitAfterOutput,
  reportCrash,
  reportFailure,
} from '../../src/cli/shared/output';
import { diskError } from '../../src/platform/disk/disk-error';
import { CorruptLogError, StorageError } from '../../src/storage/errors';
import { MetaPropertiesError } from '../../src/storage/log-dir/meta-properties';

/** Returns what `report` prints to standard error, and its exit code. */
function capture(report: () => number): { readonly text: string; readonly exitCode: number } {
  const { stderr } = process;
  const write = stderr.write;
  let text = '';
  stderr.write = (chunk: string | Uint8Array): boolean => {
    text += chunk;
    return true;
  };
  try {
    const exitCode = report();
    return { text, exitCode };
  } finally {
    stderr.write = write;
  }
}

test.each([
  new OperatorError('The port is taken.'),
  new DirLockedError('/data', 'log.dirs'),
  new MetaPropertiesError('meta.properties is corrupt.'),
  new StorageError('The disk is full.'),
  new CorruptLogError('The log is damaged.'),
  diskError('ENOSPC', 'write', '/data'),
])('%s is printed without a stack, with exit code 2', (error) => {
  expect(capture(() => reportFailure(error))).toEqual({
    text: `ottla: ${error.message}\n`,
    exitCode: 2,
  });
});

test('an ExitError sets the exit code and the message', () => {
  const error = new ExitError(1, 'Found problems.');
  expect(capture(() => reportFailure(error))).toEqual({ text: 'Found problems.\n', exitCode: 1 });
});

test('a failed invariant is printed with its stack, with exit code 70', () => {
  for (const report of [reportFailure, reportCrash]) {
    const { text, exitCode } = capture(() => report(new InvariantError('one and one is two')));
    expect(exitCode).toBe(70);
    expect(text).toMatch(/^ottla: stopped because of a bug: .*one and one is two\n {4}at /);
  }
});

test('any other error is printed with its stack, with exit code 1', () => {
  for (const report of [reportFailure, reportCrash]) {
    const { text, exitCode } = capture(() => report(new TypeError('x is not a function')));
    expect(exitCode).toBe(1);
    expect(text).toMatch(/^ottla: TypeError: x is not a function\n {4}at /);
  }
});

test('an I/O error of a running node has exit code 1', () => {
  const { exitCode } = capture(() => reportCrash(diskError('EIO', 'read', '/data')));
  expect(exitCode).toBe(1);
});

describe('exitAfterOutput', () => {
  beforeEach(() => jest.useFakeTimers());
  afterEach(() => {
    jest.useRealTimers();
    jest.restoreAllMocks();
  });

  test.each(['stdout', 'stderr'] as const)('waits for a slow reader of %s', (name) => {
    const streams = { stdout: { writableLength: 0 }, stderr: { writableLength: 0 } };
    jest.spyOn(process, 'stdout', 'get').mockReturnValue(streams.stdout as typeof process.stdout);
    jest.spyOn(process, 'stderr', 'get').mockReturnValue(streams.stderr as typeof process.stderr);
    const exit = jest.spyOn(process, 'exit').mockReturnValue(undefined as never);

    streams[name].writableLength = 1;
    exitAfterOutput();
    jest.advanceTimersByTime(60_000);
    expect(exit).not.toHaveBeenCalled();

    streams[name].writableLength = 0;
    jest.advanceTimersToNextTimer();
    // Without an argument, the process keeps its exit code.
    expect(exit.mock.calls).toEqual([[]]);
  });

  test('lets a process with nothing open end by itself', () => {
    const startTimer = jest.spyOn(globalThis, 'setInterval');
    exitAfterOutput();
    expect(startTimer.mock.results[0]?.value.hasRef()).toBe(false);
  });
});
