// Each of the three test files reports its worker, its broker and the offset of its message.
const assert = require('node:assert');

const addressAtImport = process.env.KAFKA_BROKERS;

exports.report = async (broker, worker) => {
  assert.strictEqual(addressAtImport, broker.bootstrapServers);
  await broker.messages('orders'); // rejects if the option `topics` was lost
  const [{ offset }] = await broker.produce('orders', [{ value: 'tea' }]);
  console.log(`worker ${worker} wrote to ${broker.clusterId} at ${offset}`);
};
