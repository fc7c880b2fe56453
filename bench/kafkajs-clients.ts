/**
 * A producer and a consumer of kafkajs with its default settings. Each runs in a load process of
 * its own. A record contains its number and the time at which the application sent it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Kafka, logLevel } from 'kafkajs';
import { type JobReport, type KafkajsJob, percentiles } from './job';
import { cpuSeconds } from './resource-usage';

const MAX_SILENCE_MS = 30_000;
const SENT_AT = 4;

/** All processes of a machine share this clock. */
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

const clientOf = ({ port }: KafkajsJob): Kafka =>
  new Kafka({ brokers: [`localhost:${port}`], logLevel: logLevel.NOTHING });

export async function runProducer(job: KafkajsJob): Promise<JobReport> {
  const { topic, records, recordsPerSend, rate } = job;
  const producer = clientOf(job).producer();
  await producer.connect();
  let sent = 0;
  const nextMessage = () => {
    const value = Buffer.alloc(job.recordBytes);
    value.writeUInt32BE(sent++);
    value.writeDoubleBE(nowMs(), SENT_AT);
    return { value };
  };
  const [startCpu, startedAt] = [cpuSeconds([process.pid]), nowMs()];
  const sends: Promise<unknown>[] = [];
  while (sent < records) {
    const messages = Array.from({ length: recordsPerSend }, nextMessage);
    sends.push(producer.send({ topic, messages }));
    // With a rate, a slow response must not delay the next record: that would hide its latency.
    if (rate === undefined) await sends.pop();
    else await sleep(Math.max(0, startedAt + (1000 * sent) / rate - nowMs()));
  }
  await Promise.all(sends);
  const report = reportOf(records, startedAt, startCpu, new Float64Array());
  await producer.disconnect();
  return report;
}

/** Calls `onReady` when it waits for records. Its time begins when the first record was sent. */
export async function runConsumer(job: KafkajsJob, onReady: () => void): Promise<JobReport> {
  const { topic, records } = job;
  const consumer = clientOf(job).consumer({ groupId: topic });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const latencies = new Float64Array(records);
  let [received, startedAt, startCpu] = [0, 0, 0];
  const stopListening = consumer.on(consumer.events.FETCH_START, () => {
    stopListening();
    startCpu = cpuSeconds([process.pid]);
    onReady();
  });
  await new Promise<void>((resolve, reject) => {
    const silence = setTimeout(
      () => reject(new Error(`${records - received} of ${records} records are missing`)),
      MAX_SILENCE_MS,
    );
    consumer.on(consumer.events.END_BATCH_PROCESS, () => silence.refresh());
    const take = (value: Buffer): void => {
      const [number, sentAt] = [value.readUInt32BE(), value.readDoubleBE(SENT_AT)];
      if (latencies[number] !== 0) reject(new Error(`record ${number} was delivered twice`));
      latencies[number] = nowMs() - sentAt;
      if (number === 0) startedAt = sentAt;
      if (++received === records) resolve();
    };
    consumer
      .run({ eachMessage: async ({ message }) => take(message.value as Buffer) })
      .catch(reject);
  });
  // Before the next fetch begins, because `disconnect` would wait 5 s for its response.
  const disconnected = consumer.disconnect();
  const report = reportOf(records, startedAt, startCpu, latencies);
  await disconnected;
  return report;
}

const reportOf = (
  records: number,
  startedAt: number,
  startCpu: number,
  latencies: Float64Array,
): JobReport => ({
  requests: records,
  seconds: (nowMs() - startedAt) / 1000,
  cpuSeconds: cpuSeconds([process.pid]) - startCpu,
  latency: percentiles(latencies),
  errors: {},
});
