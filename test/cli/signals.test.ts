import type { KafkaNode } from '../../src/broker/node';
import { stopOnSignals } from '../../src/command/signals';

let exits: (number | undefined)[];
beforeEach(() => {
  exits = [];
  jest.useFakeTimers();
  jest.spyOn(process, 'exit').mockImplementation(((code?: number) => {
    exits.push(code);
  }) as typeof process.exit);
});
afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
  process.removeAllListeners('SIGTERM').removeAllListeners('SIGINT');
});

/** A node that stops when the test calls `stopped`. */
function slowNode() {
  let stopped: () => void = () => undefined;
  const stopping = new Promise<void>((resolve) => {
    stopped = resolve;
  });
  return { broker: { stop: () => stopping } as unknown as KafkaNode, stopped: () => stopped() };
}

describe('a signal during the start', () => {
  test('ends the process after a timeout if the start does not finish', () => {
    stopOnSignals();
    process.emit('SIGTERM');
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([143]);
  });

  test('is the same as the end of standard input, with which a cluster stops its nodes', () => {
    stopOnSignals().stop();
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([143]);
  });

  test('stops the node cleanly if the start finishes, without a timeout', async () => {
    const signals = stopOnSignals();
    process.emit('SIGTERM');
    const { broker, stopped } = slowNode();
    signals.nodeRuns(broker);
    jest.advanceTimersByTime(60_000);
    expect(exits).toEqual([]);
    stopped();
    await jest.advanceTimersByTimeAsync(0);
    expect(exits).toEqual([0]);
  });
});
