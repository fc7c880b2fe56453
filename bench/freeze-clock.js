/**
 * Preload this into a broker to stop its clocks on SIGUSR2. Otherwise timers and timeouts would run
 * at other points in each measurement, and V8 would optimize and discard different code.
 */
const { performance } = require('node:perf_hooks');

for (const clock of [performance, Date]) {
  const now = clock.now.bind(clock);
  let frozenAt = Number.POSITIVE_INFINITY;
  // It still reads the real clock, because that is a part of a request's cost.
  clock.now = () => Math.min(now(), frozenAt);
  process.on('SIGUSR2', () => {
    frozenAt = now();
  });
}
process.on('SIGUSR2', () => process.stdout.write('the clock is frozen\n'));
