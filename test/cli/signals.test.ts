import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { KafkaNode } from '../../src/broker/node';

/** Windows has no SIGTERM. */
const TERMINATE: { signal: NodeJS.Signals; exitCode: number } =
  process.platform === 'win32'
    ? { signal: 'SIGBREAK', exitCode: 149 }
    : { signal: 'SIGTERM', exitCode: 143 };

let signals: typeof import('../../src/cli/shared/signals');
let exits: (number | undefined)[];
beforeEach(() => {
  // A process has only one first signal.
  jest.resetModules();
  signals = require('../../src/cli/shared/signals');
  exits = [];
  jest.useFakeTimers();
  jest.spyOn(process, 'exit').mockImplementation(((code?: number) => {
    exits.push(code);
  }) as typeof process.exit);
});
afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
  process.removeAllListeners(TERMINATE.signal).removeAllListeners('SIGINT');
});

/** A node that stops when the test calls `stopped`. */
function slowNode() {
  let stopped: () => void = () => undefined;
  const stopping = new Promise<void>((resolve) => {
    stopped = resolve;
  });
  return { broker: { stop: () => stopping } as unknown as KafkaNode, stopped: () => stopped() };
}

describe('a signal during startup', () => {
  test('ends the process after a timeout if the start does not finish', () => {
    signals.stopOnSignals();
    process.emit(TERMINATE.signal);
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([TERMINATE.exitCode]);
  });

  test('is the same as the end of standard input, with which a cluster stops its nodes', () => {
    signals.stopOnSignals().stop();
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([143]);
  });

  test('stops the node cleanly if the start finishes, without a timeout', async () => {
    const starting = signals.stopOnSignals();
    process.emit(TERMINATE.signal);
    const { broker, stopped } = slowNode();
    starting.onNodeStarted(broker);
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([]);
    stopped();
    await jest.advanceTimersByTimeAsync(0);
    expect(exits).toEqual([0]);
  });
});

describe('after the first signal', () => {
  let calls: string[];
  beforeEach(() => {
    calls = [];
    signals.onStop(
      (exitCode) => calls.push(`stop ${exitCode}`),
      () => calls.push('kill'),
    );
    process.emit('SIGINT');
  });

  test('the duplicate from npm changes nothing', () => {
    jest.advanceTimersByTime(300);
    process.emit('SIGINT');
    expect({ calls, exits }).toEqual({ calls: ['stop 130'], exits: [] });
  });

  test('the duplicate changes nothing if the event loop was blocked until the timer was due', () => {
    // As in the event loop, the timer runs, then the signal arrives, and then immediates run.
    jest.spyOn(global, 'setImmediate').mockImplementation(() => ({}) as NodeJS.Immediate);
    jest.advanceTimersByTime(60_000);
    process.emit('SIGINT');
    expect(exits).toEqual([]);
  });

  test.each([
    ['a later one', 'SIGINT', 60_000, 130],
    ['another one', TERMINATE.signal, 0, TERMINATE.exitCode],
  ] as const)('%s ends the process', (_what, signal, laterMs, exitCode) => {
    jest.advanceTimersByTime(laterMs);
    process.emit(signal);
    expect({ calls, exits }).toEqual({ calls: ['stop 130', 'kill'], exits: [exitCode] });
  });
});

test('no other file of the command handles SIGINT or SIGTERM', () => {
  const source = join(__dirname, '../../src');
  const handlers = readdirSync(source, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !path.startsWith(join('testing', 'runners')))
    .filter((path) =>
      /\['SIG(INT|TERM)'|\.(on|once)\('SIG/.test(readFileSync(join(source, path), 'utf8')),
    );
  expect(handlers.map((path) => basename(path))).toEqual(['signals.ts']);
});
