module.exports = { preset: 'ottla/jest', globals: { ottla: { resetBeforeEach: true } } };
