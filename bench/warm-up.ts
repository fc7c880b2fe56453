/**
 * Warms up a broker before it is measured. Node.js and Java compile hot code while it runs. A JVM
 * needs minutes for that on a small machine, and is several times slower until then.
 */

/** One round of the load that will be measured. */
export interface Round {
  /** How fast the broker was, in any unit. A cost, such as a latency, works as well. */
  readonly rate: number;
  readonly seconds: number;
  /** The CPU time of the broker, and the part of it that the compilers of a JVM used. */
  readonly cpuSeconds: number;
  readonly compilerSeconds: number;
}

export interface WarmUpLimits {
  /** The length of the two periods whose rates are compared. Each has at least two rounds. */
  readonly periodSeconds: number;
  /** No round begins after this time. */
  readonly maxSeconds: number;
}

export interface WarmUp {
  readonly seconds: number;
  /** Why the broker was not steady when the time was up; undefined if it was steady. */
  readonly problem: string | undefined;
}

const MAX_CHANGE = 0.05;
const MAX_COMPILER_SHARE = 0.05;
const MIN_ROUNDS_PER_PERIOD = 2;

/**
 * Repeats `round` until the rate of the last period is within 5 % of the period before it. That
 * alone is not enough: the rate of a JVM stays flat for many seconds while its compiler works
 * through a queue. So the compilers must also have used less than 5 % of the broker's CPU time in
 * both periods.
 */
export async function warmUp(
  round: () => Promise<Round>,
  { periodSeconds, maxSeconds }: WarmUpLimits,
): Promise<WarmUp> {
  const rounds: Round[] = [];
  for (;;) {
    rounds.push(await round());
    const seconds = sum(rounds, 'seconds');
    const problem = problemOf(rounds, periodSeconds);
    if (problem === undefined || seconds >= maxSeconds) return { seconds, problem };
  }
}

/** For example `kafka 84 s`. */
export const formatWarmUp = (name: string, { seconds, problem }: WarmUp): string =>
  `${name} ${seconds.toFixed(seconds < 10 ? 1 : 0)} s${problem ? ` (NOT STEADY: ${problem})` : ''}`;

function problemOf(rounds: readonly Round[], periodSeconds: number): string | undefined {
  const last = lastPeriod(rounds, periodSeconds);
  const before = last && lastPeriod(rounds.slice(0, -last.length), periodSeconds);
  if (last === undefined || before === undefined) return 'too few rounds';
  const share = Math.max(compilerShare(before), compilerShare(last));
  if (share >= MAX_COMPILER_SHARE) return `compiling took ${percent(share)} of its CPU time`;
  const change = Math.abs(meanRate(last) / meanRate(before) - 1);
  return change <= MAX_CHANGE ? undefined : `its rate changed by ${percent(change)}`;
}

function lastPeriod(rounds: readonly Round[], seconds: number): readonly Round[] | undefined {
  for (let length = MIN_ROUNDS_PER_PERIOD; length <= rounds.length; length++) {
    const period = rounds.slice(-length);
    if (sum(period, 'seconds') >= seconds) return period;
  }
  return undefined;
}

const sum = (rounds: readonly Round[], field: keyof Round): number =>
  rounds.reduce((total, round) => total + round[field], 0);

const meanRate = (period: readonly Round[]): number => sum(period, 'rate') / period.length;

const compilerShare = (period: readonly Round[]): number =>
  sum(period, 'compilerSeconds') / sum(period, 'cpuSeconds');

const percent = (share: number): string => `${(100 * share).toFixed(0)} %`;
