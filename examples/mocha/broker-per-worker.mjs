import { startBroker } from 'ottla';

const broker = await startBroker({ topics: ['orders'], control: true });
Object.assign(process.env, broker.env);

export const mochaHooks = {
  beforeEach() {
    this.timeout(120_000); // a reset waits for running consumers
    return broker.reset();
  },
};
