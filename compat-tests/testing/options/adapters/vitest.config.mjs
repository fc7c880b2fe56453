import { ottla } from 'ottla/vitest/config';
import { report } from './report.js';

// Vitest prints the error of a setup file only after all files have finished.
const failureReporter = {
  onTestModuleCollected: (module) => module.errors().length > 0 && report('failure', {}),
};

export default {
  plugins: [ottla(JSON.parse(process.env.SUITE_OPTIONS))],
  test: { testTimeout: 300_000, reporters: ['default', failureReporter] },
};
