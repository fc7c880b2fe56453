import { formatWarmUp, type Round, warmUp } from '../../bench/warm-up';

const LIMITS = { periodSeconds: 5, maxSeconds: 100 };

/** Warms up a broker that behaves like `at` in each round. A round takes a second by default. */
function warmUpOf(at: (round: number) => Partial<Round>, limits = LIMITS) {
  let round = 0;
  const usual = { rate: 100, seconds: 1, cpuSeconds: 1, compilerSeconds: 0 };
  return warmUp(async () => ({ ...usual, ...at(round++) }), limits);
}

test('a broker that is steady from the start runs for two periods', async () => {
  expect(await warmUpOf(() => ({}))).toEqual({ seconds: 10, problem: undefined });
});

test.each([
  ['rises', (round: number) => 100 * 1.1 ** Math.min(round, 30)],
  ['falls', (round: number) => 100 * 0.9 ** Math.min(round, 30)],
])('the warm-up continues while the rate %s', async (_, rate) => {
  const { seconds, problem } = await warmUpOf((round) => ({ rate: rate(round) }));
  expect(problem).toBeUndefined();
  expect(seconds).toBeGreaterThan(35);
});

test('a flat rate is not steady while the JVM compiles', async () => {
  const { seconds, problem } = await warmUpOf((round) =>
    round < 40 ? { rate: 10, compilerSeconds: 0.4 } : { compilerSeconds: 0.01 },
  );
  expect({ seconds, problem }).toEqual({ seconds: 50, problem: undefined });
});

test('a pause of the compiler for one period does not end the warm-up', async () => {
  const isCompiling = (round: number) => round < 10 || (round >= 17 && round < 30);
  const { seconds } = await warmUpOf((round) => ({ compilerSeconds: isCompiling(round) ? 1 : 0 }));
  expect(seconds).toBe(40);
});

test('a compiler that gets little CPU time on a busy machine still counts as working', async () => {
  const { problem } = await warmUpOf(() => ({ cpuSeconds: 0.05, compilerSeconds: 0.02 }));
  expect(problem).toBe('compiling took 40 % of its CPU time');
});

test('noise between single rounds does not prolong the warm-up', async () => {
  const { seconds } = await warmUpOf((round) => ({ rate: round % 2 === 0 ? 90 : 110 }));
  expect(seconds).toBe(10);
});

test('two long rounds that agree by chance are not enough', async () => {
  const rates = [10, 10, 50, 100, 100, 100, 100];
  const { seconds } = await warmUpOf((round) => ({ seconds: 10, rate: rates[round] ?? 0 }));
  expect(seconds).toBe(70);
});

test('a broker that does nothing is never steady', async () => {
  expect((await warmUpOf(() => ({ rate: 0 }))).problem).toBeDefined();
});

test('the report says how long the warm-up took, and why it was not enough', async () => {
  const rising = await warmUpOf((round) => ({ rate: 1.1 ** round }));
  const short = await warmUpOf(() => ({}), { ...LIMITS, maxSeconds: 3 });
  expect(formatWarmUp('kafka', rising)).toBe('kafka 100 s (NOT STEADY: its rate changed by 61 %)');
  expect(formatWarmUp('kafka', short)).toBe('kafka 3.0 s (NOT STEADY: too few rounds)');
  expect(formatWarmUp('ottla', await warmUpOf(() => ({})))).toBe('ottla 10 s');
});
