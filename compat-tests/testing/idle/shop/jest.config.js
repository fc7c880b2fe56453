module.exports = {
  preset: 'ottla/jest',
  transform: {},
  globals: {
    ottla: {
      topics: ['orders:3', 'payments', 'invoices', 'audit', 'emails', 'receipts', 'dead-letters'],
    },
  },
};
