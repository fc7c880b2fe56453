/** Which connections wait or are closed when unfinished requests take too much memory. */
import { monotonicMs } from '../../../src/base/times';
import { RequestMemoryPool } from '../../../src/server/connection/memory-pool';

const MIB = 1024 * 1024;

/** The pool is under pressure from 160 MiB on, and its hard limit is 160 + 2 × 50 + 64 MiB. */
function setUp() {
  const time = { nowMs: 5000 };
  const clock = { monotonicMs: () => monotonicMs(time.nowMs) };
  const pool = new RequestMemoryPool(clock, 160 * MIB, 50 * MIB);
  const closed: string[] = [];
  const connect = (name: string) => {
    const connection = {
      closeWithReason: () => void closed.push(name),
      onMemoryChanged: jest.fn(),
      /** The connection has a buffer of `allocated` MiB for a request that has begun to arrive. */
      hold(allocated: number, { received = 1, announced = 2, hasHandledRequest = false } = {}) {
        const frames = {
          allocatedBytes: allocated * MIB,
          bufferedBytes: received * MIB,
          incompleteFrameBytes: announced * MIB,
        };
        pool.update(connection, frames, hasHandledRequest);
        return connection;
      },
    };
    return connection;
  };
  return { time, pool, closed, connect };
}

describe('a stalled connection', () => {
  test('stays open without memory pressure', () => {
    const { time, pool, closed, connect } = setUp();
    connect('stalled').hold(159);
    time.nowMs += 10_000;
    pool.closeStalled();
    expect(closed).toEqual([]);
  });

  test('is closed after a second, the largest first, until the pressure ends', () => {
    const { time, pool, closed, connect } = setUp();
    for (const size of [50, 70, 40, 60]) connect(`${size} MiB`).hold(size);
    time.nowMs += 999;
    pool.closeStalled();
    expect(closed).toEqual([]);
    time.nowMs += 1;
    pool.closeStalled();
    expect(closed).toEqual(['70 MiB']);
  });

  test.each([
    ['receives a part of its request', { received: 6 }, []],
    ['completes a request', { hasHandledRequest: true }, []],
    ['receives very little', { received: 5 }, ['slow']],
  ])('is judged by its progress if it %s', (_, progress, expected) => {
    const { time, pool, closed, connect } = setUp();
    const connection = connect('slow').hold(160);
    time.nowMs += 1000;
    connection.hold(160, progress);
    pool.closeStalled();
    expect(closed).toEqual(expected);
  });

  test('stays open if one that makes progress holds twice as much', () => {
    const { time, pool, closed, connect } = setUp();
    const busy = connect('busy').hold(160);
    connect('small').hold(80);
    connect('large').hold(81);
    time.nowMs += 1000;
    busy.hold(160, { received: 100 });
    pool.closeStalled();
    expect(closed).toEqual(['large']);
  });
});

test('the memory of connections that have finished or closed is free again', () => {
  const { time, pool, closed, connect } = setUp();
  connect('finished').hold(100).hold(0);
  pool.remove(connect('closed').hold(100));
  connect('grown').hold(50).hold(100);
  time.nowMs += 1000;
  pool.closeStalled();
  expect(closed).toEqual([]);
});

test('above the hard limit, those that have held the most for the longest are closed', () => {
  const { time, closed, connect } = setUp();
  connect('old and small').hold(8);
  connect('old and large').hold(12);
  time.nowMs += 1000;
  connect('new').hold(304);
  expect(closed).toEqual([]);
  connect('last').hold(1);
  expect(closed).toEqual(['old and large', 'old and small']);
});

describe('under memory pressure', () => {
  function underPressure() {
    const context = setUp();
    const { connect } = context;
    const behind = connect('behind').hold(40, { received: 2, announced: 40 });
    const ahead = connect('ahead').hold(40, { received: 9, announced: 20 });
    const between = connect('between').hold(40, { received: 5, announced: 17 });
    const ordinary = connect('ordinary').hold(100, { announced: 16 });
    const all = [behind, ahead, between, ordinary];
    const waiting = () => all.map((connection) => context.pool.mustWait(connection));
    return { ...context, behind, ahead, between, ordinary, waiting };
  }

  test('large requests are read one at a time, the most advanced first', () => {
    const { pool, ahead, between, waiting } = underPressure();
    expect(waiting()).toEqual([true, false, true, false]);
    between.onMemoryChanged.mockClear();
    pool.remove(ahead);
    expect(waiting()).toEqual([true, false, false, false]);
    expect(between.onMemoryChanged).toHaveBeenCalledTimes(1);
  });

  test('all large requests continue when the pressure ends', () => {
    const { behind, ordinary, waiting } = underPressure();
    behind.onMemoryChanged.mockClear();
    ordinary.hold(0);
    expect(waiting()).toEqual([false, false, false, false]);
    expect(behind.onMemoryChanged).toHaveBeenCalledTimes(1);
  });

  test('a large request that stalls loses its turn, and waiting does not count as a stall', () => {
    const { time, pool, closed, ordinary, waiting } = underPressure();
    time.nowMs += 1000;
    ordinary.hold(100, { hasHandledRequest: true });
    pool.closeStalled();
    pool.closeStalled();
    expect(closed).toEqual(['ahead']);
    expect(waiting()).toEqual([true, false, false, false]);
  });
});

test('a large request that stalled before the pressure began gets no extra time', () => {
  const { time, pool, closed, connect } = setUp();
  connect('stalled').hold(100, { announced: 40 });
  time.nowMs += 1000;
  connect('new').hold(60);
  pool.closeStalled();
  expect(closed).toEqual(['stalled']);
});

test('unauthenticated clients share a sixteenth of the memory, and the oldest is closed', () => {
  const { pool, closed, connect } = setUp();
  const [authenticated, gone] = [connect('authenticated'), connect('gone')];
  pool.setUnauthenticatedBytes(authenticated, 5 * MIB);
  pool.setUnauthenticatedBytes(gone, 5 * MIB);
  pool.setUnauthenticatedBytes(authenticated, 0);
  pool.remove(gone);
  pool.setUnauthenticatedBytes(connect('oldest'), 3 * MIB);
  pool.setUnauthenticatedBytes(connect('largest'), 7 * MIB);
  expect(closed).toEqual([]);
  pool.setUnauthenticatedBytes(connect('newest'), 1);
  expect(closed).toEqual(['oldest']);
});
