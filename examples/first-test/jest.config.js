const ottla = { topics: ['orders', 'invoices'], groups: ['billing'], resetBeforeEach: true };
module.exports = { preset: 'ottla/jest', globals: { ottla } };
