module.exports = {
  preset: 'ottla/jest',
  transform: {},
  // With a cache, the order of the files would depend on the previous run.
  cache: false,
  globals: { ottla: require('./options.cjs') },
};
