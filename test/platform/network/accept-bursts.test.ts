import { setImmediate as nextTurn } from 'node:timers/promises';
import { AcceptBursts, MAX_BURST_CONNECTIONS } from '../../../src/platform/network/accept-bursts';

afterEach(() => jest.restoreAllMocks());

/** Accepts one connection per turn. Returns after how many turns an established one could go on. */
async function turnsOfWaiting(connections: number, cpuMsPerTurn: number): Promise<number> {
  const bursts = new AcceptBursts();
  let turns = 0;
  jest
    .spyOn(process, 'cpuUsage')
    .mockImplementation(() => ({ user: turns * cpuMsPerTurn * 1000, system: 0 }));
  let isWaiting = true;
  bursts.onAccepted();
  bursts.afterwards(() => {
    isWaiting = false;
  });
  while (isWaiting) {
    turns += 1;
    await nextTurn();
    if (isWaiting && turns < connections) bursts.onAccepted();
  }
  return turns;
}

test('established connections continue after the first turn without a new one', async () => {
  expect(await turnsOfWaiting(1, 0)).toBe(2);
  expect(await turnsOfWaiting(20, 0)).toBe(21);
});

test('a flood of new connections cannot starve the established ones', async () => {
  expect(await turnsOfWaiting(10_000, 0)).toBe(MAX_BURST_CONNECTIONS);
  expect(await turnsOfWaiting(10_000, 10)).toBe(5);
});

test('work that checks in each turn gets a turn after each burst of a flood', async () => {
  jest.spyOn(process, 'cpuUsage').mockReturnValue({ user: 0, system: 0 });
  const bursts = new AcceptBursts();
  let freeTurns = 0;
  const check = (): void => {
    if (!bursts.isPastFirstTurn) freeTurns += 1;
    next = setImmediate(check);
  };
  let next = setImmediate(check);
  for (let turn = 0; turn < 3 * MAX_BURST_CONNECTIONS; turn++) {
    bursts.onAccepted();
    await nextTurn();
  }
  clearImmediate(next);
  expect(freeTurns).toBe(3);
});
