/**
 * Node.js loads this first in Wine. Wine 8 lacks the socket option TCP_KEEPALIVE, so every connection
 * that asks for keep-alive, as those of kafkajs do, would fail with `connect UNKNOWN`.
 */
require('node:net').Socket.prototype.setKeepAlive = function setKeepAlive() {
  return this;
};
