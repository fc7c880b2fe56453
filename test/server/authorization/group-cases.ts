/** The cases for groups of all types, and for their offsets. */
import type { AnyApi, ResponseOf } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { ACKNOWLEDGE_TYPES } from '../../../src/share/record-state';
import { streamsJoin } from '../../support/topologies';
import { FETCH_DEFAULTS } from '../support/share-member';
import {
  type Ask,
  BOTH,
  bothIf,
  type Case,
  caseOf,
  LATEST,
  NONE,
  OPEN,
  type Scene,
  TOPICS,
} from './case';
import { initTransactions, produce, topicsWhere } from './record-cases';

const committedTopics = (scene: Scene) =>
  scene.topics({ partitions: [{ partitionIndex: 0, committedOffset: 7n }] });

/** Creates both groups of the run, each with offsets for both shared topics. */
async function commitOffsets(scene: Scene): Promise<void> {
  for (const groupId of scene.names('group')) {
    await scene.admin.ask(apis.OffsetCommit, { groupId, topics: committedTopics(scene) });
  }
}

async function topicsWithOffsets(scene: Scene, groupId: string) {
  const request = { groups: [{ groupId, topics: null }] };
  return scene.mentioned('topic', await scene.admin.ask(apis.OffsetFetch, request));
}

/** The topics of the only group, in any version. */
const fetchedTopics = ({ groups, topics }: ResponseOf<typeof apis.OffsetFetch>) =>
  groups[0]?.topics ?? topics;

const consumerJoin = (groupId: string, subscription: object) => ({
  groupId,
  memberId: 'member',
  memberEpoch: 0,
  rebalanceTimeoutMs: 30_000,
  topicPartitions: [],
  ...subscription,
});

/** How a member joins each type of group that has its own APIs for heartbeats and descriptions. */
const GROUP_TYPES = [
  {
    heartbeat: apis.ConsumerGroupHeartbeat,
    heartbeatRule: 'DESCRIBE on each subscribed topic',
    describe: apis.ConsumerGroupDescribe,
    describeRule: 'DESCRIBE on each assigned topic',
    join: (groupId: string, topics: string[]) =>
      consumerJoin(groupId, { subscribedTopicNames: topics }),
  },
  {
    heartbeat: apis.ShareGroupHeartbeat,
    heartbeatRule: 'DESCRIBE on each subscribed topic',
    describe: apis.ShareGroupDescribe,
    describeRule: 'DESCRIBE on each assigned topic',
    join: (groupId: string, topics: string[]) =>
      consumerJoin(groupId, { subscribedTopicNames: topics }),
  },
  {
    heartbeat: apis.StreamsGroupHeartbeat,
    heartbeatRule: 'DESCRIBE on each topic of the topology',
    describe: apis.StreamsGroupDescribe,
    describeRule: 'DESCRIBE on each topic of the topology',
    join: (groupId: string, topics: string[]) => ({ ...streamsJoin(topics.join('|')), groupId }),
  },
];

const casesOfGroupType = (type: (typeof GROUP_TYPES)[number]): Case[] => [
  caseOf(type.heartbeat as typeof apis.ShareGroupHeartbeat, {
    rules: { 'READ on the group': NONE, [type.heartbeatRule]: NONE },
    async run(scene, ask) {
      const request = type.join(scene.name('group'), [...TOPICS].reverse());
      return bothIf((await ask(request)).memberEpoch > 0);
    },
  }),
  caseOf(type.describe as typeof apis.ShareGroupDescribe, {
    rules: { 'DESCRIBE on the group': OPEN, [type.describeRule]: OPEN },
    async run(scene, ask) {
      const join = (groupId: string, topics: string[]) =>
        scene.admin.ask(type.heartbeat as AnyApi, type.join(groupId, topics));
      await join(scene.name('group', 'secret'), [...TOPICS].reverse());
      await join(scene.name('group', 'open'), ['topic-open']);
      const { groups } = await ask({ groupIds: scene.names('group') });
      const described = groups.filter(
        (group) => group.members.length > 0 || scene.mentioned('topic', group).length > 0,
      );
      return scene.mentioned('group', described);
    },
  }),
];

const shareOffsets = (scene: Scene) =>
  scene.topics((topic) => ({
    partitions: [{ partitionIndex: 0, startOffset: BigInt(scene.logOf(topic).endOffset) }],
  }));

/** Creates a share group for which each of the shared topics has one record. */
async function createShareGroup(scene: Scene, groupId = scene.name('group')): Promise<string> {
  await scene.admin.ask(apis.AlterShareGroupOffsets, { groupId, topics: shareOffsets(scene) });
  await produce(scene);
  return groupId;
}

async function describeShareOffsets(scene: Scene, groupId: string) {
  const request = { groups: [{ groupId, topics: null }] };
  const { groups } = await scene.admin.ask(apis.DescribeShareGroupOffsets, request);
  return groups[0]?.topics ?? [];
}

/** Fetches twice, because the first response can come before all partitions have their state. */
async function fetchShares(scene: Scene, groupId: string, ask: Ask<typeof apis.ShareFetch>) {
  const request = { ...FETCH_DEFAULTS, groupId, memberId: 'member', maxWaitMs: 20 };
  const topics = scene.topics({ partitions: [{ partitionIndex: 0 }] });
  const first = await ask({ ...request, shareSessionEpoch: 0, topics });
  const second = await ask({ ...request, shareSessionEpoch: 1 });
  return [...first.responses, ...second.responses];
}

/** The tested client accepts records that the admin has fetched in the same session. */
const acknowledge: Case<typeof apis.ShareAcknowledge>['run'] = async (scene, ask) => {
  const groupId = await createShareGroup(scene);
  await fetchShares(scene, groupId, (draft) => scene.admin.ask(apis.ShareFetch, draft));
  const topics = scene.topics((topic) => {
    const offset = BigInt(scene.logOf(topic).endOffset - 1);
    const acknowledgeTypes = [ACKNOWLEDGE_TYPES.indexOf('accept')];
    const acknowledgementBatches = [{ firstOffset: offset, lastOffset: offset, acknowledgeTypes }];
    return { partitions: [{ partitionIndex: 0, acknowledgementBatches }] };
  });
  await ask({ groupId, memberId: 'member', shareSessionEpoch: 2, topics });
  return topicsWhere(scene, await describeShareOffsets(scene, groupId), ({ lag }) => lag === 0);
};

const READS_GROUP_AND_TOPIC = { 'READ on the group': NONE, 'READ on the topic': OPEN };

export const GROUP_CASES: readonly Case[] = [
  caseOf(apis.OffsetCommit, {
    rules: READS_GROUP_AND_TOPIC,
    async run(scene, ask) {
      const groupId = scene.name('group');
      await ask({ groupId, topics: committedTopics(scene) });
      return topicsWithOffsets(scene, groupId);
    },
  }),
  caseOf(apis.TxnOffsetCommit, {
    rules: { 'WRITE on the transactional id': NONE, ...READS_GROUP_AND_TOPIC },
    async run(scene, ask) {
      const groupId = scene.name('group');
      const producer = await initTransactions(scene);
      await scene.admin.ask(apis.AddOffsetsToTxn, { ...producer, groupId });
      await ask({ ...producer, groupId, topics: committedTopics(scene) });
      await scene.admin.ask(apis.EndTxn, { ...producer, committed: true });
      await scene.settle();
      return topicsWithOffsets(scene, groupId);
    },
  }),
  caseOf(apis.OffsetFetch, {
    title: 'for named topics',
    rules: { 'DESCRIBE on the group': NONE, 'DESCRIBE on each requested topic': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      const topics = scene.topics({ partitionIndexes: [0] });
      const group = { groupId: scene.name('group'), topics };
      const response = await ask({ ...group, groups: [group] });
      return topicsWhere(scene, fetchedTopics(response), (one) => one.committedOffset === 7n);
    },
  }),
  caseOf(apis.OffsetFetch, {
    title: 'for all topics',
    versions: [2, LATEST],
    rules: { 'DESCRIBE on the group': NONE, 'DESCRIBE on each topic, if all are requested': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      const group = { groupId: scene.name('group'), topics: null };
      return scene.mentioned('topic', await ask({ ...group, groups: [group] }));
    },
  }),
  caseOf(apis.OffsetFetch, {
    title: 'for several groups',
    versions: [8, LATEST],
    rules: { 'DESCRIBE on the group': OPEN },
    alsoNeeds: 'DESCRIBE on the topic',
    async run(scene, ask) {
      await commitOffsets(scene);
      const requested = scene.names('group').map((groupId) => ({ groupId, topics: null }));
      const { groups } = await ask({ groups: requested });
      const withOffsets = groups.filter(({ topics }) => topics.length > 0);
      return scene.mentioned('group', withOffsets);
    },
  }),
  caseOf(apis.OffsetDelete, {
    rules: { 'DELETE on the group': NONE, 'READ on the topic': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      const groupId = scene.name('group');
      await ask({ groupId, topics: scene.topics({ partitions: [{ partitionIndex: 0 }] }) });
      const remaining = await topicsWithOffsets(scene, groupId);
      return BOTH.filter((access) => !remaining.includes(access));
    },
  }),
  caseOf(apis.DescribeGroups, {
    rules: { 'DESCRIBE on the group': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      const { groups } = await ask({ groups: scene.names('group') });
      const described = groups.filter(({ groupState }) => groupState === 'Empty');
      return scene.mentioned('group', described);
    },
  }),
  caseOf(apis.ListGroups, {
    rules: { 'DESCRIBE on the cluster or on the group': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      return scene.mentioned('group', await ask({}));
    },
  }),
  caseOf(apis.DeleteGroups, {
    rules: { 'DELETE on the group': OPEN },
    async run(scene, ask) {
      await commitOffsets(scene);
      await ask({ groupsNames: scene.names('group') });
      const request = { groups: scene.names('group') };
      const { groups } = await scene.admin.ask(apis.DescribeGroups, request);
      const deleted = groups.filter(({ groupState }) => groupState === 'Dead');
      return scene.mentioned('group', deleted);
    },
  }),

  ...GROUP_TYPES.flatMap(casesOfGroupType),
  caseOf(apis.ConsumerGroupHeartbeat, {
    title: 'with a regular expression',
    versions: [1, LATEST],
    rules: {
      'READ on the group': NONE,
      'DESCRIBE on each topic that matches a regular expression': OPEN,
    },
    async run(scene, ask) {
      const request = consumerJoin(scene.name('group'), { subscribedTopicRegex: TOPICS.join('|') });
      return scene.mentioned('topic', await ask(request));
    },
  }),
  caseOf(apis.StreamsGroupHeartbeat, {
    title: 'with internal topics',
    rules: {
      'READ on the group': NONE,
      'DESCRIBE on each topic of the topology': NONE,
      'CREATE on the cluster, or on all missing internal topics': NONE,
    },
    async run(scene, ask) {
      const changelogs = scene.names('topic').map((name) => `+${name}`);
      await ask({ ...streamsJoin(`topic-open,${changelogs}`), groupId: scene.name('group') });
      await scene.settle();
      return scene.where('topic', (name) => scene.hasTopic(name));
    },
  }),

  caseOf(apis.DescribeShareGroupOffsets, {
    title: 'for named topics',
    rules: { 'DESCRIBE on the group': NONE, 'DESCRIBE on the topic': OPEN },
    async run(scene, ask) {
      const groupId = await createShareGroup(scene);
      const topics = scene.topics({ partitions: [0] });
      const { groups } = await ask({ groups: [{ groupId, topics }] });
      return topicsWhere(scene, groups[0]?.topics ?? [], ({ startOffset }) => startOffset >= 0);
    },
  }),
  caseOf(apis.DescribeShareGroupOffsets, {
    title: 'for all topics',
    rules: { 'DESCRIBE on the group': NONE, 'DESCRIBE on the topic': OPEN },
    omitsSilently: 'DESCRIBE on the topic',
    async run(scene, ask) {
      const groupId = await createShareGroup(scene);
      return scene.mentioned('topic', await ask({ groups: [{ groupId, topics: null }] }));
    },
  }),
  caseOf(apis.AlterShareGroupOffsets, {
    rules: READS_GROUP_AND_TOPIC,
    async run(scene, ask) {
      const groupId = scene.name('group');
      await ask({ groupId, topics: shareOffsets(scene) });
      return scene.mentioned('topic', await describeShareOffsets(scene, groupId));
    },
  }),
  caseOf(apis.DeleteShareGroupOffsets, {
    rules: { 'DELETE on the group': NONE, 'READ on the topic': OPEN },
    async run(scene, ask) {
      const groupId = await createShareGroup(scene);
      await ask({ groupId, topics: scene.topics({}) });
      const remaining = scene.mentioned('topic', await describeShareOffsets(scene, groupId));
      return BOTH.filter((access) => !remaining.includes(access));
    },
  }),
  caseOf(apis.ShareFetch, {
    rules: READS_GROUP_AND_TOPIC,
    async run(scene, ask) {
      const responses = await fetchShares(scene, await createShareGroup(scene), ask);
      return topicsWhere(scene, responses, ({ acquiredRecords }) => acquiredRecords.length > 0);
    },
  }),
  caseOf(apis.ShareFetch as AnyApi as typeof apis.ShareAcknowledge, {
    title: 'with acknowledgements',
    rules: READS_GROUP_AND_TOPIC,
    run: acknowledge,
  }),
  caseOf(apis.ShareAcknowledge, { rules: READS_GROUP_AND_TOPIC, run: acknowledge }),
];
