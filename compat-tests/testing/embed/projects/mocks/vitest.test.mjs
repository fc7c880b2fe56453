import { createRequire } from 'node:module';
import { test } from 'ottla/vitest';

const require = createRequire(import.meta.url);
const { checks, forbidHttp } = require('./checks.cjs');

forbidHttp(require(process.env.MOCK));
for (const [name, check] of checks) test(name, ({ broker }) => check(broker));
