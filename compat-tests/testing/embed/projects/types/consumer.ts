import {
  type Fault,
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
  type TopicOptions,
} from 'ottla';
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

export const fault: Fault = { api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER' };
// @ts-expect-error there is no such API
export const wrongApi: Fault = { api: 'produce', latency: 100 };
// @ts-expect-error there is no such error
export const wrongError: Fault = { api: 'Produce', error: 'NOT_LEADER' };
// @ts-expect-error a timeout is an option
export const wrongWait = (broker: RunningBroker) => broker.waitForIdle('billing', 5000);
// @ts-expect-error only the presets call this
export const hidden = (broker: RunningBroker) => broker.startTest();
