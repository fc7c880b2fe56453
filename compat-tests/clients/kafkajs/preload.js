/**
 * kafkajs's test helpers load jsonwebtoken, whose dependency buffer-equal-constant-time reads
 * `SlowBuffer.prototype`. Node.js 25 has removed that class.
 */
require('node:buffer').SlowBuffer ??= Buffer;
