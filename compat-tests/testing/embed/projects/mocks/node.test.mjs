import { test } from 'node:test';
import { useBroker } from 'ottla/node-test';
import shared from './checks.cjs';

// Here the mock is active even before the broker starts.
shared.forbidHttp(await import(process.env.MOCK));
const broker = await useBroker({ topics: ['orders'] });
for (const [name, check] of shared.checks) test(name, () => check(broker));
