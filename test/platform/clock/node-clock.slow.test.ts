import { connect, createServer } from 'node:net';
import { nodeClock } from '../../../src/platform/clock/node-clock';
import { TOLERATED_LATENESS_MS } from '../../../src/platform/platform';
import { eventually } from '../../support/eventually';

/** Blocks the event loop. */
const block = (ms: number): void => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
};

test('a timer fires once, not too early, and not after it was cancelled', async () => {
  const clock = nodeClock();
  const startMs = clock.monotonicMs();
  const fired: number[] = [];
  for (const delayMs of [0, 15, 50, 250]) {
    clock.setTimer(delayMs, () => {
      expect(clock.monotonicMs() - startMs).toBeGreaterThanOrEqual(delayMs);
      fired.push(delayMs);
    });
  }
  clock.setTimer(30, () => fired.push(-1)).cancel();
  await clock.sleep(300);
  expect(fired).toEqual([0, 15, 50, 250]);
});

test('afterTurn callbacks run after promise callbacks and before the next event', async () => {
  const clock = nodeClock();
  const order: string[] = [];
  await new Promise<void>((resolve) => {
    clock.nextTurn(() => {
      order.push('next turn');
      resolve();
    });
    clock.afterTurn(() => {
      order.push('after turn');
      clock.afterTurn(() => order.push('after that'));
      void Promise.resolve().then(() => order.push('its promise'));
    });
    void (async () => {
      for (let hop = 0; hop < 5; hop += 1) await undefined;
      order.push('promises');
    })();
  });
  expect(order).toEqual(['promises', 'after turn', 'its promise', 'after that', 'next turn']);
});

test('data that arrived while the process was stopped is read before timers fire', async () => {
  const clock = nodeClock();
  const events: string[] = [];
  const server = createServer((socket) => void socket.on('data', () => events.push('bytes')));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  const client = connect({ host: '127.0.0.1', port });
  client.write('hello');
  await eventually(() => events.length === 1);

  clock.setTimer(100, () => events.push('timer'));
  client.write('came in time');
  block(100 + 2 * TOLERATED_LATENESS_MS);
  await eventually(() => events.includes('timer'));
  expect(events).toEqual(['bytes', 'bytes', 'timer']);
  client.destroy();
  server.close();
});

describe('with fake timers', () => {
  beforeEach(() => void jest.useFakeTimers());
  afterEach(() => void jest.useRealTimers());

  test('the clock works if they are installed before it is loaded', async () => {
    let isolated: typeof import('../../../src/platform/clock/node-clock') | undefined;
    jest.isolateModules(() => {
      isolated = require('../../../src/platform/clock/node-clock');
    });
    await expectRunning((isolated as NonNullable<typeof isolated>).nodeClock());
  });

  test('the clock works if they are installed after it is loaded', async () => {
    await expectRunning(nodeClock());
  });

  async function expectRunning(clock: ReturnType<typeof nodeClock>): Promise<void> {
    const frozenMs = Date.now();
    const startWallMs = clock.wallMs();
    const startMs = clock.monotonicMs();
    await clock.sleep(30);
    await new Promise<void>((resolve) => clock.afterTurn(resolve));
    await new Promise<void>((resolve) => clock.nextTurn(resolve));
    expect(clock.monotonicMs() - startMs).toBeGreaterThanOrEqual(30);
    expect(clock.wallMs() - startWallMs).toBeGreaterThanOrEqual(29);
    expect(Date.now()).toBe(frozenMs);
  }
});
