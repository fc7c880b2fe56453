module.exports = {
  preset: 'ottla/jest',
  globals: {
    ottla: {
      topics: [{ topic: 'orders', partitions: 2 }, 'retries', 'dead-letters', 'invoices', 'ledger'],
    },
  },
};
