const ottla = { topics: ['orders', 'invoices'] };
module.exports = { preset: 'ottla/jest', globals: { ottla } };
