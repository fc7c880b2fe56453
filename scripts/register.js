/** Registers ts-node. It checks the version first, because ts-node crashes on an old Node.js. */
require('../src/platform/process/node-version').exitIfNodeIsTooOld();
require('ts-node/register');
