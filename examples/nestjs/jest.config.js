module.exports = {
  preset: 'ottla/jest',
  transform: { '\\.ts$': 'ts-jest' },
  globals: {
    // NestJS appends `-server` to the group id.
    ottla: { topics: ['orders:3', 'invoices'], groups: ['billing-server'] },
  },
};
