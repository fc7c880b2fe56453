const { broker } = require('ottla/jest');
const { checks, forbidHttp } = require('./checks.cjs');

beforeAll(async () => forbidHttp(await import(process.env.MOCK)), 120_000);
for (const [name, check] of checks) test(name, () => check(broker), 120_000);
