const ottla = { topics: ['orders', 'invoices'], groups: ['billing'] };
module.exports = { preset: 'ottla/jest', globals: { ottla } };
