const ottla = { groups: ['billing'], resetBeforeEach: true }; // Name the group of each service.
module.exports = { preset: 'ottla/jest', globals: { ottla } };
