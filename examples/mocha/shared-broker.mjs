import { startBroker } from 'ottla';

// Mocha loads this file in its main process first. The workers inherit the variables.
if (process.env.MOCHA_WORKER_ID === undefined) {
  const broker = await startBroker({ topics: ['orders'], control: true });
  Object.assign(process.env, broker.env);
}
