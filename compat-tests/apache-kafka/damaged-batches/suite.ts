/**
 * Produces the same mutated batches to ottla and to Apache Kafka. ottla must accept none that Kafka
 * refuses, because consumers would stop at them. It may refuse more damaged batches than Kafka.
 */
import { ok } from 'node:assert';
import { Produce } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import * as batch from '../../../src/protocol/records/batch';
import { buildBatch } from '../../../src/protocol/records/builder';
import { missingKafka, withNewKafka } from '../../support/apache-kafka';
import { startOttla, temporaryDir } from '../../support/ottla';
import type { OwnBrokersSuite, SuiteOptions } from '../../support/suite';
import { closeConnections, Node } from '../differences/client';
import { FORMATS } from './formats';
import { Mutator } from './mutator';

/** For each compression type. `--rounds` multiplies it. */
const BATCHES = 500;
const BATCHES_IN_SAMPLE = 150;
/** Each topic has its name as `compression.type`. Kafka reads more to recompress a batch. */
const TOPICS = ['producer', 'uncompressed', 'snappy'];
const TOPIC_SETTINGS = { 'max.message.bytes': '8000000' };

/** ottla validates the largest of these batches on a worker thread. */
function maxValueBytes(mutator: Mutator): number {
  if (mutator.oneIn(50)) return 500_000;
  return mutator.pick([10, 10, 100, 100, 1000, 1000, 10_000, 50_000]);
}

function mutatedBatch(compression: batch.CompressionType, mutator: Mutator): Buffer {
  const maxBytes = maxValueBytes(mutator);
  // The records repeat a pattern, so a long one gives matches with long distances.
  const pattern = mutator.randomBytes(1 + mutator.below(maxBytes / 2));
  const records = Array.from({ length: 1 + mutator.below(8) }, (_, index) => ({
    timestamp: 1_700_000_000_000 + index,
    key: mutator.pick([null, `key-${index}`]),
    value: Buffer.alloc(mutator.below(maxBytes), mutator.pick([pattern, `{"id":${index}}`])),
    headers: mutator.pick([[], [{ key: 'trace', value: 'abc' }]]),
  }));
  const plain = buildBatch(records);
  const content = mutator.field('records', plain.subarray(batch.BATCH_OVERHEAD));
  const compressed = mutator.field('payload', FORMATS[compression](content, mutator));
  const whole = Buffer.concat([plain.subarray(0, batch.BATCH_OVERHEAD), compressed]);
  batch.writeBatchHeader(whole, 0, {
    ...batch.readBatchHeader(plain, 0),
    attributes: batch.COMPRESSION_TYPES.indexOf(compression),
    sizeInBytes: whole.length,
  });
  return whole;
}

/** Resolves with the names of the topics that have accepted the batch. */
type Producer = (records: Buffer) => Promise<string[]>;

async function connectProducer(address: string): Promise<Producer> {
  const node = new Node(Number(address.split(':')[1]));
  for (const name of TOPICS) {
    await node.createTopic(name, undefined, { ...TOPIC_SETTINGS, 'compression.type': name });
  }
  const connection = await node.connect();
  return async (records) => {
    const topicData = TOPICS.map((name) => ({ name, partitionData: [{ index: 0, records }] }));
    const { responses } = await connection.ask(Produce, { acks: 1, topicData }, 12);
    return responses
      .filter(({ partitionResponses }) => partitionResponses[0]?.errorCode === Errors.NONE)
      .map(({ name }) => name);
  };
}

/** Resolves with a line for each batch that got a wrong verdict. */
async function compare(
  compression: batch.CompressionType,
  [ottla, kafka]: readonly [Producer, Producer],
  { seed, rounds, sampleSeed }: SuiteOptions,
): Promise<string[]> {
  const failures: string[] = [];
  const counts = { valid: 0, mutated: 0, refusedByKafka: 0, refusedByOttla: 0 };
  const batchCount = (sampleSeed === undefined ? BATCHES : BATCHES_IN_SAMPLE) * rounds;
  for (let index = 0; index < batchCount; index++) {
    const mutator = new Mutator(`${index} ${compression} ${seed}`);
    const records = mutatedBatch(compression, mutator);
    const [inOttla, inKafka] = await Promise.all([ottla(records), kafka(records)]);
    const isValid = mutator.mutations.length === 0;
    const isRight = isValid
      ? inOttla.length === TOPICS.length && inKafka.length === TOPICS.length
      : inOttla.every((topic) => inKafka.includes(topic));
    if (!isRight) {
      const name = `${compression} ${index} (${mutator.mutations.join('; ') || 'valid'})`;
      failures.push(`${name}: accepted by ottla in [${inOttla}], by Kafka in [${inKafka}]`);
    }
    counts[isValid ? 'valid' : 'mutated'] += 1;
    if (inKafka.length < TOPICS.length) counts.refusedByKafka += 1;
    if (inOttla.length < TOPICS.length) counts.refusedByOttla += 1;
  }
  process.stdout.write(`  --seed ${seed}, ${compression}: ${JSON.stringify(counts)}\n`);
  ok(counts.valid > 0 && counts.refusedByKafka > 0, 'there must be valid and damaged batches');
  return failures;
}

async function compareBrokers(options: SuiteOptions): Promise<void> {
  const dir = temporaryDir();
  const ottla = await startOttla(dir.path);
  try {
    await withNewKafka('', async (kafkaAddress) => {
      const producers = [
        await connectProducer(ottla.bootstrapServers),
        await connectProducer(kafkaAddress),
      ] as const;
      const failures: string[] = [];
      for (const compression of batch.COMPRESSION_TYPES) {
        failures.push(...(await compare(compression, producers, options)));
      }
      ok(failures.length === 0, failures.join('\n'));
    });
  } finally {
    closeConnections();
    await ottla.stop();
    dir.end();
  }
}

export const suite: OwnBrokersSuite = {
  name: 'damaged-batches',
  broker: 'own',
  missing: missingKafka,
  cases: [
    { name: 'ottla accepts all valid batches, and none that Kafka refuses', run: compareBrokers },
  ],
};
