/**
 * Patches a bug of KafkaJS 2.2.4. Import this file wherever a node stops while a consumer runs.
 *
 * When the list of brokers changes, a consumer stops its fetchers and starts new ones. If it is
 * disconnected between these two steps, nothing stops the new fetchers. Each of their fetches then
 * resolves at once, so no timer of the process ever fires again, not even Jest's timeout.
 */
const runner = require('kafkajs/src/consumer/runner').prototype;

const { fetch } = runner;

runner.fetch = function (nodeId) {
  if (!this.running) void this.fetchManager.stop();
  return fetch.call(this, nodeId);
};
