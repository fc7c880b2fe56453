/** A log that counts records while another thread is still writing them. */
import { LogFlusher } from '../../../src/storage/log/flusher';
import { type PlantedBug, patch } from './planted-bug';

export const acknowledgesBeforeWriting: PlantedBug = {
  name: 'acknowledges-before-writing',
  nodes: 1,
  maxSeeds: 20,
  // Consumers would make the log write at once, and so would an fsync for each append.
  adjustScenario: (scenario) => ({
    ...scenario,
    crash: 'process-crash',
    consumers: [],
    members: [],
    writeUs: 100_000,
  }),
  plant: () => patch(LogFlusher.prototype, 'waitForWrite', () => () => undefined),
};
