const ottla = {
  nodes: 3,
  topics: ['orders:3', 'invoices:3'],
  settings: { 'auto.create.topics.enable': false, 'compression.type': 'lz4' },
  users: ['billing', 'shop'],
  acls: ['billing read topic orders', 'billing write topic invoices', 'billing read group billing'],
};
ottla.acls.push('shop write topic orders', 'shop write transactional-id shop');
module.exports = { preset: 'ottla/jest', globals: { ottla } };
