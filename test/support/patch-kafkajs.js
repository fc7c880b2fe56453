/**
 * Patches two bugs of KafkaJS 2.2.4. Import this file wherever a node stops while a consumer runs,
 * where clients stay connected for long, and in all tests of `npm test`.
 */
const runner = require('kafkajs/src/consumer/runner').prototype;
const requestQueue = require('kafkajs/src/network/requestQueue').prototype;

const { fetch } = runner;
const { scheduleCheckPendingRequests } = requestQueue;

/**
 * When the list of brokers changes, a consumer stops its fetchers and starts new ones. If it is
 * disconnected between these two steps, nothing stops the new fetchers. Each of their fetches then
 * resolves at once, so no timer of the process ever fires again, not even Jest's timeout.
 */
runner.fetch = function (nodeId) {
  if (!this.running) void this.fetchManager.stop();
  return fetch.call(this, nodeId);
};

/**
 * After its first response, each connection checks its empty queue every millisecond, which costs
 * much CPU time and causes a TimeoutNegativeWarning on a new Node.js.
 * A request that enters the queue schedules its own check.
 */
requestQueue.scheduleCheckPendingRequests = function () {
  if (this.pending.length > 0) scheduleCheckPendingRequests.call(this);
};
