/** Runs the garbage collector, for tests that check with a WeakRef that something is freed. */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const gc: () => void = runInNewContext('gc');
setFlagsFromString('--allow-natives-syntax');
const waitForCompiler: () => void = runInNewContext('() => %FinalizeOptimization()');

export async function collectGarbage(): Promise<void> {
  // Sockets finish closing in later turns.
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  // While V8 optimizes a function in the background, it keeps all that the function refers to.
  waitForCompiler();
  gc();
}
