/** Looks at a broker from outside, as a client does. */
import { equal, ok } from 'node:assert/strict';
import { type Admin, ConfigResourceTypes, Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { connectBroker, type RemoteBroker } from '../../../src';
import type { AnyApi, RequestDraft } from '../../../src/protocol/api';
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { DescribeQuorum } from '../../../src/protocol/apis/describe-quorum';
import { Fetch } from '../../../src/protocol/apis/fetch';
import { ListGroups } from '../../../src/protocol/apis/list-groups';
import { unique } from '../../support/suite';
import { TopicClient } from '../../support/topic-client';
import type { Report } from './test-run';

const TIMEOUT_MS = 60_000;

/** Rejects unless the helpers and the application of a test get the same broker. */
export async function connect({ env }: Report): Promise<RemoteBroker> {
  ok(env.OTTLA_URL, 'The broker has no control port.');
  const options = { token: env.OTTLA_TOKEN, waitTimeout: TIMEOUT_MS };
  const broker = await connectBroker(env.OTTLA_URL, options);
  equal(env.KAFKA_BOOTSTRAP_SERVERS, broker.bootstrapServers);
  return broker;
}

export const countBrokers = (reports: readonly Report[]): number =>
  new Set(reports.map(({ env }) => env.KAFKA_BOOTSTRAP_SERVERS)).size;

function createClient({ brokers, security }: RemoteBroker, config?: Partial<KafkaConfig>): Kafka {
  const timeouts = { connectionTimeout: TIMEOUT_MS, authenticationTimeout: TIMEOUT_MS };
  const defaults = { brokers, logLevel: logLevel.NOTHING, ...timeouts, ...security.kafkajs };
  return new Kafka({ ...defaults, ...config });
}

export async function withAdmin<Result>(
  broker: RemoteBroker,
  use: (admin: Admin) => Promise<Result>,
  config?: Partial<KafkaConfig>,
): Promise<Result> {
  const admin = createClient(broker, { retry: { retries: 0 }, ...config }).admin();
  try {
    await admin.connect();
    return await use(admin);
  } finally {
    await admin.disconnect();
  }
}

/** Returns the nodes in the order of their ids. */
export async function listNodes(broker: RemoteBroker, config?: Partial<KafkaConfig>) {
  const { brokers } = await withAdmin(broker, (admin) => admin.describeCluster(), config);
  return brokers.sort((first, second) => first.nodeId - second.nodeId);
}

export async function logIn(broker: RemoteBroker, username: string, password: string) {
  await listNodes(broker, { sasl: { mechanism: 'scram-sha-256', username, password } });
}

export async function createTopic(broker: RemoteBroker, prefix = 'topic'): Promise<string> {
  const topic = unique(prefix);
  await broker.createTopics([topic]);
  return topic;
}

export async function countPartitions(broker: RemoteBroker, topic: string) {
  const { topics } = await withAdmin(broker, (admin) => admin.fetchTopicMetadata());
  return topics.find(({ name }) => name === topic)?.partitions.length;
}

export async function readSetting(broker: RemoteBroker, name: string) {
  const [node] = await listNodes(broker);
  const type = ConfigResourceTypes.BROKER;
  const resources = [{ type, name: `${node?.nodeId}`, configNames: [name] }];
  const response = await withAdmin(broker, (admin) =>
    admin.describeConfigs({ resources, includeSynonyms: false }),
  );
  return response.resources[0]?.configEntries[0]?.configValue;
}

/** Waits for idle while a consumer has a record that it never commits. */
export async function waitBesideConsumer(broker: RemoteBroker, groupId: string, topic: string) {
  await broker.produce(topic, [{ value: 'uncommitted' }]);
  const consumer = createClient(broker).consumer({ groupId, maxWaitTimeInMs: 50 });
  try {
    await consumer.subscribe({ topic, fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage: async () => undefined });
    await broker.waitForGroup(groupId);
    await broker.waitForIdle({ allowNoInput: true, timeout: 5000 });
  } finally {
    await consumer.disconnect();
  }
}

type Address = Pick<RemoteBroker, 'brokers'>;

/** For requests that KafkaJS does not offer. The broker must be on localhost without security. */
async function send<Api extends AnyApi>({ brokers }: Address, api: Api, body: RequestDraft<Api>) {
  await using client = new TopicClient(brokers[0] ?? '', '', 0);
  return await client.ask(api, 0, body);
}

/** A strict broker lacks the versions that Kafka 4 has removed (KIP-896). */
export async function isStrict(broker: RemoteBroker): Promise<boolean> {
  const { apiKeys } = await send(broker, ApiVersions, {});
  return apiKeys.find(({ apiKey }) => apiKey === Fetch.key)?.minVersion === 4;
}

export async function countControllers(broker: RemoteBroker) {
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }];
  const response = await send(broker, DescribeQuorum, { topics });
  return response.topics[0]?.partitions[0]?.currentVoters.length;
}

/** Returns the error codes of requests that a fault hits at random. */
export async function drawFaults(broker: Address & Pick<RemoteBroker, 'inject'>) {
  const error = 'COORDINATOR_NOT_AVAILABLE';
  const fault = await broker.inject({ api: 'ListGroups', error, probability: 0.5 });
  const errorCodes: number[] = [];
  while (errorCodes.length < 16) errorCodes.push((await send(broker, ListGroups, {})).errorCode);
  await fault.remove();
  return errorCodes;
}

export async function fetchText(url: string, headers = {}): Promise<string> {
  const response = await fetch(url, { headers: { ...headers, connection: 'close' } });
  equal(response.status, 200, `${url} responds with ${response.status}.`);
  return response.text();
}

/** Rejects unless the helpers of the broker use the schema registry at this URL. */
export async function checkRegistry(broker: RemoteBroker, url: string | undefined): Promise<void> {
  const subject = unique('subject');
  await broker.registerSchema(subject, { type: 'string' });
  const [login] = Object.entries(broker.security.users);
  const headers = login && { authorization: `Basic ${btoa(login.join(':'))}` };
  await fetchText(`${url}/subjects/${subject}/versions/1`, headers);
}
