import { type RunningBroker, type StartBrokerOptions, startBroker, type TopicOptions } from 'ottla';
import type { broker as jestBroker } from 'ottla/jest';
import { useBroker } from 'ottla/node-test';

const topic: TopicOptions = {
  topic: 'orders',
  partitions: 3,
  settings: { 'retention.ms': 60_000 },
};
const options: StartBrokerOptions = { topics: ['plain', topic], logLevel: 'warn' };

export async function use(): Promise<readonly string[]> {
  const broker: RunningBroker = await startBroker(options);
  const brokers: string[] = broker.brokers;
  await broker.createTopics(['later']);
  await broker.stop();
  return brokers;
}

export const ofRunner: Promise<typeof jestBroker> = useBroker({ resetBeforeEach: true });

// @ts-expect-error a port is a number
export const wrong: StartBrokerOptions = { port: '9092' };
