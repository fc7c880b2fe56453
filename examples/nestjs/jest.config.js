module.exports = {
  preset: 'ottla/jest',
  transform: { '\\.ts$': 'ts-jest' },
  globals: {
    ottla: { topics: ['orders:3', 'invoices'] },
  },
};
