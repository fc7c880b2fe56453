/** The cases for records and transactions. */
import * as apis from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { buildBatch } from '../../../src/protocol/records/builder';
import { messages } from '../../support/message-sets';
import {
  type Access,
  BOTH,
  bothIf,
  type Case,
  caseOf,
  LATEST,
  NONE,
  OPEN,
  type Scene,
} from './case';

/** Writes a record to each of the shared topics. */
export function produce(scene: Scene, producer?: Parameters<typeof buildBatch>[1]) {
  return scene.admin.ask(apis.Produce, produceRequest(scene, producer));
}

function produceRequest(scene: Scene, producer?: Parameters<typeof buildBatch>[1]) {
  const records = buildBatch([{ timestamp: scene.services.clock.wallMs(), value: 'v' }], producer);
  const topicData = scene.topics({ partitionData: [{ index: 0, records }] });
  return { acks: -1, timeoutMs: 1000, topicData };
}

/** Writes a record to each of the shared topics, and returns a request for these records. */
async function fetchRequest(scene: Scene) {
  await produce(scene);
  const topics = scene.topics((topic) => {
    const fetchOffset = BigInt(scene.logOf(topic).endOffset - 1);
    return { partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1000 }] };
  });
  return { topics };
}

const fromReplica = (replicaId: number) => ({
  replicaId,
  replicaState: { replicaId, replicaEpoch: -1 },
});

/** The topics in a response that have a partition for which the condition holds. */
export function topicsWhere<Partition>(
  scene: Scene,
  topics: readonly { readonly partitions: readonly Partition[] }[],
  holds: (partition: Partition) => boolean,
) {
  return scene.mentioned(
    'topic',
    topics.filter(({ partitions }) => partitions.some(holds)),
  );
}

const hasRecords = ({ records }: { readonly records: { readonly length: number } | null }) =>
  (records?.length ?? 0) > 0;

export async function initTransactions(scene: Scene, access?: Access) {
  const transactionalId = scene.name('transactionalId', access);
  const request = { transactionalId, transactionTimeoutMs: 600_000 };
  const { producerId, producerEpoch } = await scene.admin.ask(apis.InitProducerId, request);
  return { transactionalId, producerId: BigInt(producerId), producerEpoch };
}

type Producer = Awaited<ReturnType<typeof initTransactions>>;

/** Adds the shared topics to the producer's transaction, in any version. */
function addRequest(scene: Scene, producer: Producer) {
  const topics = scene.topics({ partitions: [0] });
  return {
    transactions: [{ ...producer, topics }],
    v3AndBelowTransactionalId: producer.transactionalId,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: topics,
  };
}

async function beginTransaction(scene: Scene, access?: Access): Promise<Producer> {
  const producer = await initTransactions(scene, access);
  await scene.admin.ask(apis.AddPartitionsToTxn, addRequest(scene, producer), 3);
  return producer;
}

const addPartitions: Case<typeof apis.AddPartitionsToTxn>['run'] = async (scene, ask) => {
  const producer = await initTransactions(scene);
  await ask(addRequest(scene, producer));
  const request = { transactionalIds: [producer.transactionalId] };
  return scene.mentioned('topic', await scene.admin.ask(apis.DescribeTransactions, request));
};

export const RECORD_CASES: readonly Case[] = [
  caseOf(apis.Produce, {
    rules: { 'WRITE on the topic': OPEN },
    run(scene, ask) {
      const request = produceRequest(scene);
      const oldData = scene.topics({ partitionData: [{ index: 0, records: messages(0) }] });
      const topicData = scene.version < 3 ? oldData : request.topicData;
      return scene.changedLogs(() => ask({ ...request, topicData }));
    },
  }),
  caseOf(apis.Produce, {
    title: 'in a transaction',
    versions: [3, LATEST],
    rules: {
      'WRITE on the topic': OPEN,
      'WRITE on the transactional id, if the records belong to a transaction': NONE,
    },
    async run(scene, ask) {
      const { transactionalId, producerId, producerEpoch } = await beginTransaction(scene);
      const producer = { producerId: Number(producerId), producerEpoch, baseSequence: 0 };
      const request = produceRequest(scene, { ...producer, isTransactional: true });
      return scene.changedLogs(() => ask({ ...request, transactionalId }));
    },
  }),
  ...Object.entries({ consumer: -1, 'debugging consumer': -2 }).map(([who, replicaId]) =>
    caseOf(apis.Fetch, {
      title: `of a ${who}`,
      listener: 'broker',
      rules: { 'READ on the topic, for consumers': OPEN },
      async run(scene, ask) {
        const request = { ...(await fetchRequest(scene)), ...fromReplica(replicaId) };
        return topicsWhere(scene, (await ask(request)).responses, hasRecords);
      },
    }),
  ),
  caseOf(apis.Fetch, {
    title: 'for all partitions of a session',
    listener: 'broker',
    versions: [7, LATEST],
    rules: { 'READ on the topic, for consumers': OPEN },
    async run(scene, ask) {
      const { sessionId } = await ask({ ...(await fetchRequest(scene)), sessionEpoch: 0 });
      await produce(scene);
      const { responses } = await ask({ sessionId, sessionEpoch: 1, topics: [] });
      return topicsWhere(scene, responses, hasRecords);
    },
  }),
  caseOf(apis.Fetch, {
    title: 'of a follower',
    listener: 'broker',
    versions: [4, LATEST],
    rules: { 'CLUSTER_ACTION on the cluster, for followers': NONE },
    async run(scene, ask) {
      const { responses } = await ask({ ...(await fetchRequest(scene)), ...fromReplica(2) });
      // The node has no followers, so even an allowed request gets no records.
      const isAllowed = ({ errorCode }: { errorCode: number }) =>
        errorCode !== Errors.TOPIC_AUTHORIZATION_FAILED;
      return topicsWhere(scene, responses, isAllowed);
    },
  }),
  caseOf(apis.ListOffsets, {
    rules: { 'DESCRIBE on the topic': OPEN },
    async run(scene, ask) {
      const partitions = [{ partitionIndex: 0, timestamp: -1n }];
      const { topics } = await ask({ replicaId: -1, topics: scene.topics({ partitions }) });
      return topicsWhere(scene, topics, (one) => one.offset >= 0 || one.oldStyleOffsets.length > 0);
    },
  }),
  caseOf(apis.OffsetForLeaderEpoch, {
    rules: { 'CLUSTER_ACTION on the cluster or DESCRIBE on the topic': OPEN },
    async run(scene, ask) {
      const partitions = [{ partition: 0, leaderEpoch: 0 }];
      const { topics } = await ask({ topics: scene.topics({ partitions }) });
      return topicsWhere(scene, topics, ({ endOffset }) => endOffset >= 0);
    },
  }),
  caseOf(apis.DeleteRecords, {
    rules: { 'DELETE on the topic': OPEN },
    async run(scene, ask) {
      await produce(scene);
      const topics = scene.topics({ partitions: [{ partitionIndex: 0, offset: -1n }] });
      return scene.changedLogs(() => ask({ topics, timeoutMs: 1000 }));
    },
  }),
  caseOf(apis.DescribeProducers, {
    rules: { 'READ on the topic': OPEN },
    async run(scene, ask) {
      await produce(scene, { producerId: 1e6 + scene.id, producerEpoch: 0, baseSequence: 0 });
      const { topics } = await ask({ topics: scene.topics({ partitionIndexes: [0] }) });
      return topicsWhere(scene, topics, ({ activeProducers }) => activeProducers.length > 0);
    },
  }),

  caseOf(apis.InitProducerId, {
    title: 'of an idempotent producer',
    rules: {
      'Without a transactional id: IDEMPOTENT_WRITE on the cluster or WRITE on any topic': NONE,
    },
    run: async (_scene, ask) => bothIf((await ask({ transactionalId: null })).producerId >= 0),
  }),
  caseOf(apis.InitProducerId, {
    title: 'of a transactional producer',
    rules: { 'WRITE on the transactional id, if there is one': NONE },
    async run(scene, ask) {
      const transactionalId = scene.name('transactionalId');
      return bothIf((await ask({ transactionalId, transactionTimeoutMs: 1000 })).producerId >= 0);
    },
  }),
  caseOf(apis.AddPartitionsToTxn, {
    title: 'of a client',
    versions: [0, 3],
    rules: {
      'Version 0 to 3: WRITE on the transactional id': NONE,
      'Version 0 to 3: WRITE on the topic': NONE,
    },
    run: addPartitions,
  }),
  caseOf(apis.AddPartitionsToTxn, {
    title: 'of a broker',
    versions: [4, LATEST],
    rules: { 'Version 4 and later: CLUSTER_ACTION on the cluster': NONE },
    run: addPartitions,
  }),
  caseOf(apis.WriteTxnMarkers, {
    rules: { 'ALTER or CLUSTER_ACTION on the cluster': NONE },
    run(scene, ask) {
      const topics = scene.topics({ partitionIndexes: [0] });
      return scene.changedLogs(() => ask({ markers: [{ producerId: 1e6 + scene.id, topics }] }));
    },
  }),
  caseOf(apis.DescribeTransactions, {
    title: 'for several ids',
    rules: { 'DESCRIBE on the transactional id': OPEN },
    async run(scene, ask) {
      for (const access of BOTH) await initTransactions(scene, access);
      const { transactionStates } = await ask({ transactionalIds: scene.names('transactionalId') });
      const described = transactionStates.filter(({ transactionState }) => transactionState !== '');
      return scene.mentioned('transactionalId', described);
    },
  }),
  caseOf(apis.DescribeTransactions, {
    title: 'with the topics of a transaction',
    rules: { 'DESCRIBE on the transactional id': NONE, 'DESCRIBE on the topic': OPEN },
    async run(scene, ask) {
      const { transactionalId } = await beginTransaction(scene);
      return scene.mentioned('topic', await ask({ transactionalIds: [transactionalId] }));
    },
  }),
  ...[null, 'transactionalId-.*'].map((transactionalIdPattern) =>
    caseOf(apis.ListTransactions, {
      title: transactionalIdPattern === null ? 'without a filter' : 'with a pattern',
      rules: { 'DESCRIBE on the transactional id': OPEN },
      async run(scene, ask) {
        for (const access of BOTH) await initTransactions(scene, access);
        return scene.mentioned('transactionalId', await ask({ transactionalIdPattern }));
      },
    }),
  ),
];
