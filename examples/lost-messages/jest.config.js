module.exports = {
  preset: 'ottla/jest',
  globals: { ottla: { topics: ['deposits'] } },
};
