/** Claims about one node: its start, topics, settings, transactions and logins. */
import { setTimeout as sleep } from 'node:timers/promises';
import * as apis from '../../../src/protocol/apis';
import { buildBatch } from '../../../src/protocol/records/builder';
import {
  clientProof,
  SCRAM_MECHANISMS,
  type ScramMechanism,
  saltedPassword,
} from '../../../src/security/sasl/scram-credentials';
import { waitForPort } from '../../support/apache-kafka';
import { until } from '../../support/until';
import { batchOf, errorNameOf, Node, type Properties, requireNoError } from './client';
import type { Claim, Probe } from './probe';
import type { Target } from './target';

const UNKNOWN = 'UNKNOWN_TOPIC_OR_PARTITION';

/** The response to a Metadata request that creates a topic, after this version of ApiVersions. */
async function createByMetadata(node: Node, name: string, version: number, after?: number) {
  const connection = await node.open();
  const software = { clientSoftwareName: 'probe', clientSoftwareVersion: '1' };
  if (after !== undefined) await connection.ask(apis.ApiVersions, software, after);
  const { topics } = await connection.ask(apis.Metadata, { topics: [{ name }] }, version);
  await until(async () => (await node.describe(name))?.errorCode === 0);
  return errorNameOf(topics[0]);
}

/** `starts`, or `refuses` if the process ends with this reason. */
async function startOf(target: Target, settings: Properties, reason: RegExp): Promise<string> {
  const { server, port } = await target.launch(settings);
  return waitForPort(port, server).then(
    () => 'starts',
    () => server.ended.then(() => (reason.test(server.output) ? 'refuses' : server.output)),
  );
}

const partitionsOf = (row: Probe['row'], topic: string, keyType: number): Probe => ({
  row,
  claim: `${topic} has 50 partitions`,
  async observe(target) {
    const node = await target.node();
    await node.coordinator(keyType, 'group:AAAAAAAAAAAAAAAAAAAAAg:0');
    return until(async () => (await node.describe(topic))?.partitions.length || undefined);
  },
  kafka: 50,
  ottla: 1,
});

async function startOffsetOf(node: Node, name: string) {
  const topics = [{ name, partitions: [{ partitionIndex: 0, timestamp: -2n }] }];
  const response = await node.ask(apis.ListOffsets, { replicaId: -1, topics });
  return response.topics[0]?.partitions[0]?.offset;
}

/** Creates a topic with its own retention and an old record, and waits until that is deleted. */
async function untilRetentionRan(node: Node, name: string): Promise<void> {
  await node.createTopic(name, [[1]], { 'retention.ms': '604800000' });
  await node.write(name, batchOf(200, 1));
  await until(async () => (await startOffsetOf(node, name)) === 1);
}

async function login(sasl: Node, mechanism: string) {
  const connection = await sasl.connect();
  requireNoError(await connection.ask(apis.SaslHandshake, { mechanism }));
  return (text: string) => connection.ask(apis.SaslAuthenticate, { authBytes: Buffer.from(text) });
}

export const BROKER_CLAIMS: readonly Claim[] = [
  partitionsOf('offsets.topic.num.partitions', '__consumer_offsets', 0),
  partitionsOf('transaction.state.log.num.partitions', '__transaction_state', 1),
  partitionsOf('share.coordinator.state.topic.num.partitions', '__share_group_state', 2),
  {
    row: 'metadata.max.retention.bytes',
    claim: 'the metadata log keeps 100 MiB',
    async observe(target) {
      const node = await target.node();
      const configurationKeys = ['metadata.max.retention.bytes'];
      const { brokers } = await node.ask(apis.Metadata, { topics: [] });
      const broker = { resourceType: 4, resourceName: `${brokers[0]?.nodeId}`, configurationKeys };
      const { results } = await node.ask(apis.DescribeConfigs, { resources: [broker] });
      return results[0]?.configs[0]?.value;
    },
    kafka: '104857600',
    ottla: '0',
  },
  {
    row: 'new-topic-at-once',
    claim: 'the Metadata request of kafkajs does not get the topic that it creates',
    async observe(target, name) {
      const node = await target.node();
      return [
        await createByMetadata(node, name, 6, 2),
        await createByMetadata(node, `${name}b`, 6),
      ];
    },
    kafka: [UNKNOWN, UNKNOWN],
    ottla: ['NONE', 'NONE'],
  },
  {
    row: 'same',
    claim: 'nor does that of ruby-kafka, kafka-go or librdkafka',
    async observe(target, name) {
      const node = await target.node();
      return Promise.all([
        createByMetadata(node, `${name}ruby`, 1),
        createByMetadata(node, `${name}go`, 6, 0),
        createByMetadata(node, `${name}c`, 13, 3),
      ]);
    },
    kafka: [UNKNOWN, UNKNOWN, UNKNOWN],
    ottla: [UNKNOWN, UNKNOWN, UNKNOWN],
  },
  {
    row: 'coordinator-at-once',
    claim: 'the first FindCoordinator for a group and for a transaction fails',
    observe: async (target) => (await target.newNode()).coordinators,
    kafka: ['COORDINATOR_NOT_AVAILABLE', 'COORDINATOR_NOT_AVAILABLE'],
    ottla: ['NONE', 'NONE'],
  },
  {
    row: 'intervals-beyond-limits',
    claim: 'a broker does not start with an interval below the default of its limit',
    observe: (target) =>
      startOf(target, { 'group.consumer.heartbeat.interval.ms': '100' }, /min\.heartbeat/),
    kafka: 'refuses',
    ottla: 'starts',
  },
  {
    row: 'retention-from-append',
    claim: 'the default retention deletes a new record with an old timestamp',
    async observe(target, name) {
      const { node } = await target.specialNode();
      await node.createTopic(name);
      await node.write(name, batchOf(200, 1));
      // The first check may have passed this topic before the write.
      for (const suffix of ['a', 'b']) await untilRetentionRan(node, name + suffix);
      return (await startOffsetOf(node, name)) === 1 ? 'deleted' : 'kept';
    },
    kafka: 'deleted',
    ottla: 'kept',
  },
  {
    row: 'removed-versions',
    claim: 'a removed version closes the connection, and ApiVersions 2 does not list it',
    async observe(target) {
      const connection = await (await target.node()).open();
      const { apiKeys } = await connection.ask(apis.ApiVersions, {}, 2);
      const answer = await connection.ask(apis.DescribeConfigs, {}, 0).then(
        () => 'answers',
        ({ failure }) => failure,
      );
      return [answer, apiKeys.find(({ apiKey }) => apiKey === apis.Fetch.key)?.minVersion];
    },
    kafka: ['closed', 4],
    ottla: ['answers', 0],
  },
  ...Object.entries({
    'message.format.version': '2.4',
    'message.downconversion.enable': 'true',
    'message.timestamp.difference.max.ms': '1000',
  }).map(
    ([setting, value]): Probe => ({
      row: 'removed-topic-settings',
      claim: `a topic cannot have ${setting}`,
      observe: async (target, name) =>
        errorNameOf(await (await target.node()).tryToCreate(name, [[1]], { [setting]: value })),
      kafka: 'INVALID_CONFIG',
      ottla: 'NONE',
    }),
  ),
  {
    row: 'offsets-without-transaction',
    claim: 'versions 2 and 3 of TxnOffsetCommit refuse an unknown producer, and store nothing',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name);
      const partitions = [{ partitionIndex: 0, committedOffset: 5n, committedMetadata: null }];
      const producer = { transactionalId: name, producerId: 999_999n, producerEpoch: 9 };
      const request = { ...producer, groupId: name, topics: [{ name, partitions }] };
      const commit = (version: number) =>
        until(async () => {
          const { topics } = await node.ask(apis.TxnOffsetCommit, request, version);
          const error = errorNameOf(topics[0]?.partitions[0]);
          return !error.includes('COORDINATOR') && error;
        });
      return [await commit(2), await commit(3), (await node.offsets(name))?.topics.length];
    },
    kafka: ['INVALID_PRODUCER_ID_MAPPING', 'INVALID_PRODUCER_ID_MAPPING', 0],
    ottla: ['NONE', 'INVALID_PRODUCER_ID_MAPPING', 0],
  },
  {
    row: 'null-error-message',
    claim: 'versions 3 and 4 of DescribeConfigs have an empty error message',
    async observe(target) {
      const node = await target.node();
      const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: ['node.id'] }];
      const message = async (version: number) =>
        (await node.ask(apis.DescribeConfigs, { resources }, version)).results[0]?.errorMessage;
      return [await message(3), await message(4)];
    },
    kafka: ['', ''],
    ottla: [null, ''],
  },
  ...Object.entries({ 'share.version': 1, 'metadata.version': 27 }).map(
    ([feature, maxVersionLevel]): Probe => ({
      row: 'upgrade-to-older-level',
      claim: `an upgrade to ${feature}=${maxVersionLevel} fails, and the level stays higher`,
      async observe(target) {
        const node = await target.node();
        const featureUpdates = [{ feature, maxVersionLevel }];
        const error = errorNameOf(await node.ask(apis.UpdateFeatures, { featureUpdates }));
        const software = { clientSoftwareName: 'probe', clientSoftwareVersion: '1' };
        const { finalizedFeatures } = await node.ask(apis.ApiVersions, software);
        const level = finalizedFeatures.find(({ name }) => name === feature)?.maxVersionLevel;
        return [error, (level ?? 0) > maxVersionLevel];
      },
      kafka: ['INVALID_UPDATE_VERSION', true],
      ottla: ['NONE', true],
    }),
  ),
  {
    row: 'schemas-topic',
    claim: 'an auto-created _schemas is not compacted',
    async observe(target) {
      const node = await target.node();
      await createByMetadata(node, '_schemas', 12);
      const configurationKeys = ['cleanup.policy'];
      const resources = [{ resourceType: 2, resourceName: '_schemas', configurationKeys }];
      return (await node.ask(apis.DescribeConfigs, { resources })).results[0]?.configs[0]?.value;
    },
    kafka: 'delete',
    ottla: 'compact',
  },
  {
    row: 'repeated-nonce',
    claim: 'SCRAM accepts the nonce, but not if its first part is repeated',
    async observe(target, name) {
      const { node, sasl } = await target.specialNode();
      const salt = Buffer.from('salt');
      const salted = saltedPassword(SCRAM_MECHANISMS[0] as ScramMechanism, 'secret', salt, 4096);
      const upsertions = [{ name, mechanism: 1, iterations: 4096, salt, saltedPassword: salted }];
      requireNoError((await node.ask(apis.AlterUserScramCredentials, { upsertions })).results[0]);
      await node.caughtUp();
      const loginWith = async (prefix: string) => {
        const say = await login(sasl, 'SCRAM-SHA-256');
        const first = Buffer.from((await say(`n,,n=${name},r=own`)).authBytes).toString();
        const final = `c=biws,r=${prefix}${first.slice(2, first.indexOf(','))}`;
        const proof = clientProof('sha256', salted, `n=${name},r=own,${first},${final}`);
        return errorNameOf(await say(`${final},p=${proof.toString('base64')}`));
      };
      return [await loginWith(''), await loginWith('own')];
    },
    kafka: ['NONE', 'SASL_AUTHENTICATION_FAILED'],
    ottla: ['NONE', 'NONE'],
  },
  {
    row: 'reset',
    claim: 'members survive a reset',
    reason: 'Kafka has nothing to compare. The suites `reset` and `reset-random` test ottla.',
  },
  {
    row: 'replicas-fit-cluster',
    claim: 'a single node with default settings gets no transaction coordinator',
    async observe(target) {
      const { node } = await target.specialNode();
      await node.coordinator(1, 'a');
      await node.caughtUp();
      await node.caughtUp();
      return errorNameOf(await node.coordinator(1, 'a'));
    },
    kafka: 'COORDINATOR_NOT_AVAILABLE',
    ottla: 'NONE',
  },
  {
    row: 'additional-settings',
    claim: 'a broker does not list ottla.strict',
    async observe(target) {
      const node = await target.node();
      return (await node.setting('ottla.strict')) !== undefined;
    },
    kafka: false,
    ottla: true,
  },
  {
    row: 'broker-loggers',
    claim: 'the class BrokerServer has a logger',
    async observe(target) {
      const node = await target.node();
      const configs = [{ name: 'kafka.server.BrokerServer', value: 'INFO', configOperation: 0 }];
      const resources = [{ resourceType: 8, resourceName: `${node.id}`, configs }];
      const request = { resources, validateOnly: true };
      return errorNameOf((await node.ask(apis.IncrementalAlterConfigs, request)).responses[0]);
    },
    kafka: 'NONE',
    ottla: 'INVALID_CONFIG',
  },
  {
    row: 'transactions-wait',
    claim: 'the first InitProducerId fails, because the broker has no ids yet',
    observe: async (target) => (await target.newNode()).producerId,
    kafka: 'COORDINATOR_LOAD_IN_PROGRESS',
    ottla: 'NONE',
  },
  {
    row: 'transactions-wait',
    claim: 'some of many simultaneous requests for one transaction fail',
    async observe(target, name) {
      const node = await target.node();
      const replicas = Array.from({ length: 10 }, () => [1]);
      await node.createTopic(name, replicas);
      const connections = await Promise.all(replicas.map(() => node.connect()));
      const errors = new Set<string>();
      for (let round = 0; round < 10; round++) {
        const producer = await node.producer(`${name}${round}`);
        const added = connections.map(async (connection, index) => {
          const request = {
            v3AndBelowTransactionalId: producer.transactionalId,
            v3AndBelowProducerId: BigInt(producer.producerId),
            v3AndBelowProducerEpoch: producer.producerEpoch,
            v3AndBelowTopics: [{ name, partitions: [index] }],
          };
          const response = await connection.ask(apis.AddPartitionsToTxn, request, 3);
          const result = response.resultsByTopicV3AndBelow[0]?.resultsByPartition[0];
          errors.add(errorNameOf({ errorCode: result?.partitionErrorCode ?? -1 }));
        });
        await Promise.all(added);
      }
      return [...errors].sort();
    },
    kafka: ['CONCURRENT_TRANSACTIONS', 'NONE'],
    ottla: ['NONE'],
  },
  {
    row: 'earlier-background-work',
    claim: 'retention begins 30 s after the start, whatever its interval is',
    async observe(target, name) {
      const { node, ageMs } = await target.specialNode();
      await untilRetentionRan(node, name);
      return ageMs() >= 30_000;
    },
    kafka: true,
    ottla: false,
  },
  {
    row: 'earlier-background-work',
    claim: 'internal topics are compacted later',
    reason: 'Kafka would need 100 MiB of commits before it starts a segment.',
  },
  {
    row: 'rare-sequences',
    claim: 'some sequences block a transactional id, a group or a reassignment',
    reason: 'They need a race or a failure inside Kafka, which requests cannot cause.',
  },
  {
    row: 'formatting-and-keys',
    claim: 'a broker does not start with an empty directory',
    observe: (target) => startOf(target, {}, /meta\.properties/),
    kafka: 'refuses',
    ottla: 'starts',
  },
  {
    row: 'formatting-and-keys',
    claim: 'OAUTHBEARER accepts a known key, but not the first token with a new one',
    async observe(target) {
      const { sasl, keys } = await target.specialNode();
      const isAccepted = async (token: string) => {
        const say = await login(sasl, 'OAUTHBEARER');
        // A refusal is a challenge with the reason (RFC 7628).
        const { errorCode, authBytes } = await say(`n,,\x01auth=Bearer ${token}\x01\x01`);
        return errorCode === 0 && authBytes.length === 0;
      };
      const known = await isAccepted(keys.firstToken);
      await sleep(200);
      return [known, await isAccepted(keys.tokenWithNewKey())];
    },
    kafka: [true, false],
    ottla: [true, true],
  },
  {
    row: 'same',
    claim: 'a node with a properties file has the defaults of Kafka',
    async observe(target) {
      const names = ['group.initial.rebalance.delay.ms', 'group.consumer.heartbeat.interval.ms'];
      const valuesOf = (node: Node) => Promise.all(names.map((name) => node.setting(name)));
      if (target.kind === 'kafka') return valuesOf(await target.node());
      const { server, port } = await target.launch({});
      await waitForPort(port, server);
      return valuesOf(new Node(port));
    },
    kafka: ['3000', '5000'],
    ottla: ['3000', '5000'],
  },
  {
    row: 'same',
    claim: 'a record that is too large after decompression is invalid',
    async observe(target, name) {
      const node = await target.node();
      await node.createTopic(name, [[1]], { 'max.decompressed.message.bytes': '1000' });
      await node.caughtUp();
      const records = [{ timestamp: Date.now(), value: Buffer.alloc(2000) }];
      return errorNameOf(await node.tryToWrite(name, buildBatch(records, { compression: 'gzip' })));
    },
    kafka: 'INVALID_RECORD',
    ottla: 'INVALID_RECORD',
  },
];
