/**
 * The file that users load. It runs the bundle of `index.ts` with compiled code from an earlier
 * process, and saves that code if there is none. It must not change the process of a test, so it
 * uses no timer and no listener for that. See docs/decisions/startup-time.md.
 */
import { loadWithCache } from './platform/process/cached-code';
import { checkNodeVersion } from './platform/process/node-version';

type Library = typeof import('./index');

const unsaved: (() => void)[] = [];
let hasStarted = false;

checkNodeVersion();
const library = (loadWithCache('./library.js', {
  dir: __dirname,
  name: 'library',
  onOutdated: (save) => unsaved.push(save),
  require,
}) ?? require('./library.js')) as Library;

export const { connectBroker } = library;
export const startBroker: Library['startBroker'] = async (options) =>
  savingCode(await library.startBroker(options));
export const startCluster: Library['startCluster'] = async (options) =>
  savingCode(await library.startCluster(options));

/**
 * Saves after the first start, because many processes never call `stop`. Saves again after `stop`,
 * because the code then also covers the requests of the test.
 */
function savingCode<Running extends { stop(): Promise<void> }>(running: Running): Running {
  if (!hasStarted) for (const save of unsaved) save();
  hasStarted = true;
  const stopOnly = running.stop.bind(running);
  const stop = async (): Promise<void> => {
    await stopOnly();
    for (const save of unsaved.splice(0)) save();
  };
  return Object.assign(running, { stop, [Symbol.asyncDispose]: stop });
}
