/** `node -r ./scripts/register.js FILE.ts` runs TypeScript. ts-node crashes on an old Node.js. */
require('../src/platform/process/node-version').exitIfNodeIsTooOld();
require('ts-node/register');
