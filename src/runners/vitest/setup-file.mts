/** Gives a test file its broker, before Vitest loads the application. */
import { beforeEach, inject } from 'vitest';
import { connectBroker } from '../../index.js';
import { currentBroker, makeCurrent, startTestBroker } from '../test-broker.js';

const options = inject('ottlaOptions');
if (options.shared) {
  Object.assign(process.env, inject('ottla')?.env);
  makeCurrent(await connectBroker());
} else {
  // With `isolate: false`, a worker runs several files, and the application keeps the address.
  const used = currentBroker();
  await used?.reset();
  const broker = makeCurrent(used ?? (await startTestBroker(options)));
  if (options.resetBeforeEach) beforeEach(() => broker.reset());
}
