module.exports = {
  preset: 'ottla/jest',
  globals: {
    ottla: {
      registry: true,
      topics: ['orders', 'invoices'],
    },
  },
};
