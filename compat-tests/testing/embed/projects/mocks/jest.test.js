const { broker } = require('ottla/jest');
const { checks, forbidHttp } = require('./checks.cjs');

beforeAll(async () => forbidHttp(await import(process.env.MOCK)));
for (const [name, check] of checks) test(name, () => check(broker));
