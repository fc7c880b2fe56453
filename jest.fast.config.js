const { availableParallelism } = require('node:os');
const config = require('./jest.config');

/** Configures `npm test`. Its tests hardly wait, so more than one worker per core does not help. */
module.exports = { ...config, maxWorkers: Math.min(config.maxWorkers, availableParallelism()) };
