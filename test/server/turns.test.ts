/** Work for many items is spread over turns. */
import { mapInTurns } from '../../src/server/turns';

function testClock() {
  const clock = {
    turn: 0,
    nowMs: 0,
    preciseMs: () => clock.nowMs,
    nextTurn: (callback: () => void) =>
      void setImmediate(() => {
        clock.turn += 1;
        callback();
      }),
  };
  return clock;
}

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index);

test('a few items need no promise and are not kept', () => {
  const keep = jest.fn();
  expect(mapInTurns([1, 2], testClock(), (item) => [item], keep)).toEqual([[1], [2]]);
  expect(keep).not.toHaveBeenCalled();
});

test('a turn ends after 1,000 items, and the others are kept before it ends', async () => {
  const clock = testClock();
  const kept: number[] = [];
  const turns = mapInTurns(
    numbers(2500),
    clock,
    () => [clock.turn],
    (item) => kept.push(item),
  );
  expect(kept).toEqual(numbers(2500).slice(1000));
  expect(await turns).toEqual(numbers(2500).map((item) => [Math.floor(item / 1000)]));
});

test('a turn ends after 10 ms', async () => {
  const clock = testClock();
  const slow = () => {
    clock.nowMs += 6;
    return clock.turn;
  };
  expect(await mapInTurns(numbers(5), clock, slow)).toEqual([0, 0, 1, 1, 2]);
});

test.each([0, 1500])('the failure of item %i rejects the result', async (failing) => {
  const each = async (item: number) => {
    if (item === failing) throw new Error('failed');
  };
  await expect(mapInTurns(numbers(3000), testClock(), each)).rejects.toThrow('failed');
});

test.each([0, 1500])(
  'if the item after %i throws, earlier failures are handled too',
  async (at) => {
    const earlier = Promise.reject(new Error('earlier'));
    earlier.catch(() => undefined);
    const then = jest.spyOn(earlier, 'then');
    const each = (item: number) => {
      if (item === at + 1) throw new Error('failed');
      return item === at ? earlier : item;
    };
    await expect(async () => mapInTurns(numbers(3000), testClock(), each)).rejects.toThrow(
      'failed',
    );
    expect(then).toHaveBeenCalledWith(expect.anything(), expect.any(Function));
  },
);
