/** End-to-end throughput and latency with kafkajs, from `send` to `eachMessage`. */
import type { KafkajsJob } from './job';
import type { LoadProcess } from './load';
import { cpuSeconds } from './resource-usage';
import { latencyFigures, loadFigure, type Row } from './rows';
import type { Target } from './targets';
import { withTopic } from './topics';

/**
 * At full speed, the latency would only show how far the consumer is behind. So there are two rows.
 */
export function kafkajsRows(second: LoadProcess): readonly Row[] {
  const measure = (
    target: Target,
    load: LoadProcess,
    amount: Pick<KafkajsJob, 'records' | 'recordsPerSend' | 'rate'>,
  ) =>
    withTopic(target, async (topic) => {
      const job = { ...amount, port: target.port, topic, recordBytes: 100 };
      const consuming = second.run({ ...job, kafkajs: 'consumer' });
      await Promise.race([second.ready(), consuming]);
      const before = cpuSeconds(target.pids);
      const producing = load.run({ ...job, kafkajs: 'producer' });
      const [producer, consumer] = await Promise.all([producing, consuming]);
      const value = ((cpuSeconds(target.pids) - before) * 1e6) / amount.records;
      const costs = [
        { name: 'CPU', unit: 'us/record', value, isBetterWhen: 'less' } as const,
        { ...loadFigure(producer), name: 'producer' },
        { ...loadFigure(consumer), name: 'consumer' },
      ];
      return { consumer, costs };
    });
  // The first group of a broker waits for `__consumer_offsets`. That must not use up the warm-up.
  const prepare = async (target: Target, load: LoadProcess): Promise<void> => {
    await measure(target, load, { records: 1, recordsPerSend: 1 });
  };
  return [
    {
      name: 'one node: kafkajs from producer to consumer, 100 records of 100 B in each send',
      goals: { records: 1 },
      prepare,
      run: async (target, load) => {
        const amount = { records: 50_000, recordsPerSend: 100 };
        const { consumer, costs } = await measure(target, load, amount);
        const value = consumer.requests / consumer.seconds;
        return [{ name: 'records', unit: '1/s', value, isBetterWhen: 'more' }, ...costs];
      },
    },
    {
      name: 'one node: kafkajs from producer to consumer, 500 single records/s',
      goals: { p50: 1, p99: 1 },
      prepare,
      run: async (target, load) => {
        const amount = { records: 1000, recordsPerSend: 1, rate: 500 };
        const { consumer, costs } = await measure(target, load, amount);
        return [...latencyFigures(consumer), ...costs];
      },
    },
  ];
}
