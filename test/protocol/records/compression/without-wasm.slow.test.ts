import { join } from 'node:path';
import { run } from '../../../../compat-tests/support/process';
import { BATCH_OVERHEAD } from '../../../../src/protocol/records/batch';
import { buildBatch } from '../../../../src/protocol/records/builder';
import { compress } from '../../../../src/protocol/records/compression/compression';

const LIBRARY = join(__dirname, '../../../../dist/index.js');
const RECORD = buildBatch([{ timestamp: 0, key: null, value: 'tea' }]).subarray(BATCH_OVERHEAD);
/** The producer has no WebAssembly either, so it gets its record already compressed. */
const COMPRESSED_HEX = {
  Snappy: compress('snappy', RECORD).toString('hex'),
  LZ4: compress('lz4', RECORD).toString('hex'),
  ZSTD: compress('zstd', RECORD).toString('hex'),
};

test('under `node --jitless`, gzip works and the other codecs are unsupported', async () => {
  const script = `
    const { startBroker } = require(${JSON.stringify(LIBRARY)});
    const kafkajs = require(${JSON.stringify(require.resolve('kafkajs'))});
    const compressed = ${JSON.stringify(COMPRESSED_HEX)};
    const recompressed = { topic: 'recompressed', settings: { 'compression.type': 'lz4' } };
    startBroker({ topics: ['t', recompressed] }).then(async (broker) => {
      const producer = new kafkajs.Kafka({ brokers: broker.brokers, logLevel: 0 }).producer();
      await producer.connect();
      for (const name of ['Snappy', 'LZ4', 'ZSTD', 'GZIP']) {
        const compression = kafkajs.CompressionTypes[name];
        if (name in compressed) {
          const compress = () => Buffer.from(compressed[name], 'hex');
          kafkajs.CompressionCodecs[compression] = () => ({ compress });
        }
        const sent = producer.send({ topic: 't', compression, messages: [{ value: 'tea' }] });
        console.log(name, await sent.then(() => 'accepted', (error) => error.type));
      }
      const plain = producer.send({ topic: 'recompressed', messages: [{ value: 'tea' }] });
      console.log('recompressed', await plain.then(() => 'accepted', (error) => error.type));
      await producer.disconnect();
      await broker.stop();
    });`;
  const { exitCode, stdout } = await run(process.execPath, ['--jitless', '-e', script]);
  expect(stdout.trim().split('\n')).toEqual([
    'Snappy UNSUPPORTED_COMPRESSION_TYPE',
    'LZ4 UNSUPPORTED_COMPRESSION_TYPE',
    'ZSTD UNSUPPORTED_COMPRESSION_TYPE',
    'GZIP accepted',
    'recompressed UNSUPPORTED_COMPRESSION_TYPE',
  ]);
  expect(exitCode).toBe(0);
});
