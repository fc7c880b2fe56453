/** The rows for what producers send in production: compressed, large or many batches at once. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { javaArguments, missingKafka, QUICK_JVM } from '../compat-tests/support/apache-kafka';
import { JavaTools } from '../compat-tests/support/java-tools';
import { temporaryDir } from '../compat-tests/support/ottla';
import { requireSuccess } from '../compat-tests/support/process';
import { sumBy } from '../src/base/sum';
import { type CompressionType, recordCount } from '../src/protocol/records/batch';
import {
  CODECS,
  createEventBatch,
  createEvents,
  type EventBatch,
  LARGE_BATCH_SETTINGS,
  missingCodec,
} from './events';
import { multiPartitionProduceFrame, produceErrorAt } from './frames';
import type { LoadProcess } from './load';
import { cpuSeconds, writeBackBytes } from './resource-usage';
import { type Figure, measure, type Row, throughput, WRITE_BACK_SHARE } from './rows';
import type { Target } from './targets';
import { PARTITIONS, upTo, withTopic } from './topics';

const KIB = 1024;
const PRODUCER_PERFORMANCE = 'org.apache.kafka.tools.ProducerPerformance';
const TOOL_RUNNER = join(__dirname, '../compat-tests/clients/java/ToolRunner.java');
const JAVA_RECORDS = 800_000;

export function producerRows(): readonly Row[] {
  const rows = [
    ...CODECS.map((codec) => eventRow(`${codec}, 16 KB before compression`, codec, 16_000)),
    ...CODECS.map((codec) => eventRow(`${codec}, 800 KB before compression`, codec, 800_000)),
    eventRow('50 partitions in each request, 16 KiB batches', 'none', 16 * KIB, 50),
    producerPerformanceRow(),
    // This row comes last, because the memory that it leaves would count for the next one.
    eventRow('uncompressed 4 MiB batches', 'none', 4096 * KIB),
  ];
  return rows.map((row) => ({
    ...row,
    name: `real producers: ${row.name}`,
    goals: { throughput: 1 },
    memoryGoalMebibytes: 300,
  }));
}

function eventRow(
  name: string,
  codec: CompressionType,
  batchBytes: number,
  partitionsPerRequest = 1,
): Row {
  let events: EventBatch | undefined;
  return {
    name,
    missing: () => missingCodec(codec),
    run: async (target, load) => {
      // Both brokers must get the same bytes.
      events ??= await createEventBatch(target, codec, batchBytes);
      const figures = await produceEvents(target, load, events, partitionsPerRequest);
      return [...figures, { name: 'sent batch', unit: 'KB', value: events.batch.length / 1000 }];
    },
  };
}

/** Sends the batch repeatedly. The first figure is the throughput before compression. */
export function produceEvents(
  target: Target,
  load: LoadProcess,
  { batch, uncompressedBytes }: EventBatch,
  partitionsPerRequest = 1,
): Promise<Figure[]> {
  const partitionCount = Math.max(PARTITIONS, partitionsPerRequest);
  const requestBytes = partitionsPerRequest * batch.length;
  const produce = async (topic: string): Promise<Figure[]> => {
    const frames = upTo(PARTITIONS).map((connection) => {
      const partitions = upTo(partitionsPerRequest).map((at) => (connection + at) % partitionCount);
      return multiPartitionProduceFrame(topic, partitions, -1, batch);
    });
    const measured = await measure(target, load, {
      connections: PARTITIONS,
      depth: 5,
      requests: Math.ceil((WRITE_BACK_SHARE * writeBackBytes()) / requestBytes),
      frames,
      partitionsFrames: true,
      errorAt: produceErrorAt(topic),
    });
    // The load process checks only the first partition of each response.
    const allBatches = (measured.leadInRequests + measured.report.requests) * partitionsPerRequest;
    await checkRecordCount(target, topic, allBatches * recordCount(batch, 0));
    const measuredBatches = measured.report.requests * partitionsPerRequest;
    return throughput(measuredBatches * uncompressedBytes, measured);
  };
  return withTopic(target, produce, partitionCount, LARGE_BATCH_SETTINGS);
}

function producerPerformanceRow(): Row {
  // All runs share one JVM with its optimizing compiler, so the client warms up with the brokers.
  const client = new JavaTools(
    javaArguments(['-Xms512m', '-Xmx512m'], TOOL_RUNNER, []).filter(
      (option) => !QUICK_JVM.includes(option),
    ),
  );
  return {
    name: "Kafka's ProducerPerformance, idempotent",
    missing: missingKafka,
    run: (target) =>
      withTopic(target, async (topic) => {
        const cpuSecondsBefore = cpuSeconds(target.pids);
        const recordsPerSecond = await runProducerPerformance(client, target, topic);
        const micros = ((cpuSeconds(target.pids) - cpuSecondsBefore) * 1e6) / JAVA_RECORDS;
        await checkRecordCount(target, topic, JAVA_RECORDS);
        return [
          { name: 'throughput', unit: 'records/s', value: recordsPerSecond, isBetterWhen: 'more' },
          { name: 'CPU', unit: 'us/record', value: micros, isBetterWhen: 'less' },
        ];
      }),
  };
}

/** Returns the records per second that the tool reports. */
async function runProducerPerformance(
  client: JavaTools,
  { port }: Target,
  topic: string,
): Promise<number> {
  const dir = temporaryDir();
  // Without a file, the tool would spend its time on drawing a random number for each byte.
  const payloadFile = join(dir.path, 'events.jsonl');
  writeFileSync(payloadFile, createEvents(256 * KIB).join('\n'));
  const args = [
    ...['--bootstrap-server', `127.0.0.1:${port}`, '--topic', topic],
    ...['--num-records', `${JAVA_RECORDS}`],
    ...['--payload-file', payloadFile, '--throughput', '-1'],
  ];
  const finished = await client.run(PRODUCER_PERFORMANCE, args, {}).finally(dir.end);
  const { stdout } = requireSuccess(finished, PRODUCER_PERFORMANCE, args);
  // Only the line for the whole run has percentiles.
  const rate = /records sent, (\d+).* 50th/.exec(stdout);
  if (rate === null) throw new Error(`ProducerPerformance printed no rate:\n${stdout}`);
  return Number(rate[1]);
}

async function checkRecordCount(target: Target, topic: string, sentRecords: number): Promise<void> {
  const offsets = await target.admin.fetchTopicOffsets(topic);
  const storedRecords = sumBy(offsets, ({ high }) => Number(high));
  if (storedRecords !== sentRecords) {
    throw new Error(`${target.name} stored ${storedRecords} of ${sentRecords} records`);
  }
}
