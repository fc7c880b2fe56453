const { broker } = require('ottla/jest');
const { report } = require('./report');

test('the file has a broker', () => report(broker, process.env.JEST_WORKER_ID));
