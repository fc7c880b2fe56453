const { broker } = require('ottla/jest');

const concurrently = (suite, tests) =>
  describe(suite, () => {
    for (const [name, run] of Object.entries(tests)) {
      test.concurrent(name, run, name.includes('hangs') ? 100 : undefined);
    }
  });
const runner = { describe, test, concurrently, beforeAll, afterAll, beforeEach, afterEach };
require('./cases.cjs')(broker, runner);
