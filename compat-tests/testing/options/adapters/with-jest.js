const { broker } = require('ottla/jest');
const { report } = require('./report');

for (const step of ['prepare', 'probe']) {
  test(step, () => report(step, process.env, broker.waitTimeout));
}
