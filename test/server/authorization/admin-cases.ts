/** The cases for metadata, topics, settings and delegation tokens. */
import { RESOURCE_TYPES } from '../../../src/metadata/image/config-resources';
import * as apis from '../../../src/protocol/apis';
import { bothIf, type Case, caseOf, LATEST, NONE, OPEN, type Scene, TOPICS } from './case';
import { topicsWhere } from './record-cases';

const NAMED_TOPICS = TOPICS.map((name) => ({ name }));
const SHOWS_OPERATIONS =
  'DESCRIBE on the cluster, for the operations that the client may use on it';

const findCoordinators = (keyType: number, type: 'group' | 'transactionalId') =>
  (async (scene, ask) => {
    const keys = scene.names(type);
    const coordinators = [];
    if (scene.version >= 4) {
      coordinators.push(...(await ask({ keyType, coordinatorKeys: keys })).coordinators);
    } else {
      for (const key of keys) coordinators.push({ ...(await ask({ keyType, key })), key });
    }
    const found = coordinators.filter(({ host }) => host !== '');
    return scene.mentioned(type, found);
  }) satisfies Case<typeof apis.FindCoordinator>['run'];

const METADATA_CASES = [
  caseOf(apis.Metadata, {
    title: 'for topic names',
    rules: { 'DESCRIBE on each requested topic': OPEN },
    async run(scene, ask) {
      const request = { topics: NAMED_TOPICS, includeTopicAuthorizedOperations: true };
      const described = (await ask(request)).topics.filter(
        (topic) => topic.partitions.length > 0 || topic.topicAuthorizedOperations >= 0,
      );
      return scene.mentioned('topic', described);
    },
  }),
  caseOf(apis.Metadata, {
    title: 'for topic ids',
    versions: [12, LATEST],
    rules: { 'DESCRIBE on each requested topic': OPEN },
    async run(scene, ask) {
      const { topics } = await ask({ topics: scene.topics({ name: null }) });
      const described = topics.filter(({ name, partitions }) => name || partitions.length > 0);
      return scene.mentioned('topic', described);
    },
  }),
  caseOf(apis.Metadata, {
    title: 'for all topics',
    rules: { 'DESCRIBE on each topic, if all are requested': OPEN },
    run: async (scene, ask) =>
      scene.mentioned('topic', await ask({ topics: scene.version === 0 ? [] : null })),
  }),
  caseOf(apis.Metadata, {
    title: 'for missing topics',
    rules: {
      'DESCRIBE on each requested topic': OPEN,
      'CREATE on the cluster or on the topic, before a missing topic is created': OPEN,
    },
    async run(scene, ask) {
      await ask({ topics: scene.names('topic').map((name) => ({ name })) });
      return scene.where('topic', (name) => scene.hasTopic(name));
    },
  }),
  caseOf(apis.Metadata, {
    title: 'with the operations on the cluster',
    versions: [8, 10],
    rules: { [SHOWS_OPERATIONS]: NONE },
    async run(_scene, ask) {
      const response = await ask({ topics: [], includeClusterAuthorizedOperations: true });
      return bothIf(response.clusterAuthorizedOperations !== 0);
    },
  }),
  caseOf(apis.DescribeCluster, {
    title: 'with the operations on the cluster',
    listener: 'broker',
    rules: { [SHOWS_OPERATIONS]: NONE },
    async run(_scene, ask) {
      const response = await ask({ includeClusterAuthorizedOperations: true });
      return bothIf(response.clusterAuthorizedOperations !== 0);
    },
  }),
  caseOf(apis.DescribeCluster, {
    title: 'for controllers',
    listener: 'controller',
    versions: [1, LATEST],
    rules: { 'ALTER on the cluster, on the listener of a controller': NONE },
    run: async (_scene, ask) => bothIf((await ask({ endpointType: 2 })).brokers.length > 0),
  }),
  caseOf(apis.DescribeTopicPartitions, {
    title: 'for named topics',
    rules: { 'DESCRIBE on each requested topic': OPEN },
    run: async (scene, ask) =>
      topicsWhere(scene, (await ask({ topics: NAMED_TOPICS })).topics, () => true),
  }),
  caseOf(apis.DescribeTopicPartitions, {
    title: 'for all topics',
    rules: { 'DESCRIBE on each topic, if all are requested': OPEN },
    run: async (scene, ask) => scene.mentioned('topic', await ask({ topics: [] })),
  }),
  caseOf(apis.FindCoordinator, {
    title: 'for groups',
    rules: { 'DESCRIBE on the group': OPEN },
    run: findCoordinators(0, 'group'),
  }),
  caseOf(apis.FindCoordinator, {
    title: 'for transactions',
    versions: [1, LATEST],
    rules: { 'DESCRIBE on the transactional id': OPEN },
    run: findCoordinators(1, 'transactionalId'),
  }),
  caseOf(apis.FindCoordinator, {
    title: 'for a share partition',
    versions: [6, LATEST],
    rules: { 'CLUSTER_ACTION on the cluster, for a share partition': NONE },
    async run(scene, ask) {
      const coordinatorKeys = [`group:${scene.idOf('topic-open')}:0`];
      const { coordinators } = await ask({ keyType: 2, coordinatorKeys });
      return bothIf(coordinators.some(({ host }) => host !== ''));
    },
  }),
];

const newTopics = (scene: Scene) => ({
  topics: scene.names('topic').map((name) => ({ name, numPartitions: 1, replicationFactor: 1 })),
  timeoutMs: 1000,
});

const deleteTopics = (identify: (scene: Scene, name: string) => object) =>
  (async (scene, ask) => {
    const topicNames = scene.names('topic');
    await scene.createTopics(topicNames);
    const topics = topicNames.map((name) => identify(scene, name));
    await ask({ topicNames, topics, timeoutMs: 1000 });
    return scene.where('topic', (name) => !scene.hasTopic(name));
  }) satisfies Case<typeof apis.DeleteTopics>['run'];

const TOPIC_CASES = [
  caseOf(apis.CreateTopics, {
    rules: { 'CREATE on the cluster or on the topic': OPEN },
    // Creating a topic needs no ACL for its settings, but the response reports that it is missing.
    alsoNeeds: 'DESCRIBE_CONFIGS on the topic',
    async run(scene, ask) {
      await ask(newTopics(scene));
      return scene.where('topic', (name) => scene.hasTopic(name));
    },
  }),
  caseOf(apis.CreateTopics, {
    title: 'with the settings in the response',
    versions: [5, LATEST],
    rules: { 'DESCRIBE_CONFIGS on the topic': OPEN },
    alsoNeeds: 'CREATE on the topic',
    async run(scene, ask) {
      const { topics } = await ask({ ...newTopics(scene), validateOnly: true });
      expect(topics.map(({ errorCode }) => errorCode)).toEqual([0, 0]);
      const described = topics.filter((one) => one.configs?.length || one.numPartitions > 0);
      return scene.mentioned('topic', described);
    },
  }),
  caseOf(apis.DeleteTopics, {
    title: 'by name',
    rules: { 'DELETE on the cluster or on the topic': OPEN, 'DESCRIBE on the topic': OPEN },
    alsoDenied: 'DELETE on the cluster',
    run: deleteTopics((_scene, name) => ({ name })),
  }),
  caseOf(apis.DeleteTopics, {
    title: 'by id',
    versions: [6, LATEST],
    rules: { 'DELETE on the cluster or on the topic': OPEN },
    run: deleteTopics((scene, name) => ({ name: null, topicId: scene.idOf(name) })),
  }),
  caseOf(apis.CreatePartitions, {
    rules: { 'ALTER on the topic': OPEN },
    async run(scene, ask) {
      await scene.createTopics(scene.names('topic'));
      const topics = scene.names('topic').map((name) => ({ name, count: 2, assignments: null }));
      await ask({ topics, timeoutMs: 1000 });
      const countOf = (name: string) => scene.services.image().topicByName(name)?.partitions.length;
      return scene.where('topic', (name) => countOf(name) === 2);
    },
  }),
];

/** A setting of each type of resource, and the names of the resources that a run uses. */
const SETTINGS = {
  topic: { setting: 'file.delete.delay.ms', names: () => TOPICS },
  group: { setting: 'consumer.session.timeout.ms', names: (scene: Scene) => scene.names('group') },
  broker: { setting: 'log.cleaner.backoff.ms', names: () => ['', '1'] },
  clientMetrics: { setting: 'interval.ms', names: () => ['one', 'other'] },
  brokerLogger: { setting: 'root', names: () => ['1'] },
};
type ConfigType = keyof typeof SETTINGS;

/** Topics and groups have ACLs of their own. The cluster's ACLs protect all other settings. */
function configCase(type: ConfigType, operation: string, ofCluster: string) {
  const hasOwnAcls = type === 'topic' || type === 'group';
  const rule = `${operation} on the ${hasOwnAcls ? type : `cluster, for ${ofCluster}`}`;
  return {
    title: `for ${type} settings`,
    rules: { [rule]: hasOwnAcls ? OPEN : NONE },
    resourcesOf: (scene: Scene) =>
      SETTINGS[type]
        .names(scene)
        .map((resourceName) => ({ resourceType: RESOURCE_TYPES[type], resourceName })),
    reached: (scene: Scene, resources: readonly object[]) =>
      hasOwnAcls ? scene.mentioned(type, resources) : bothIf(resources.length > 0),
  };
}

function describeConfigs(type: ConfigType): Case {
  const { resourcesOf, reached, ...rest } = configCase(
    type,
    'DESCRIBE_CONFIGS',
    'brokers, loggers and client metrics',
  );
  return caseOf(apis.DescribeConfigs, {
    ...rest,
    async run(scene, ask) {
      const configurationKeys = [SETTINGS[type].setting];
      const resources = resourcesOf(scene).map((resource) => ({ ...resource, configurationKeys }));
      const { results } = await ask({ resources });
      const described = results.filter(({ configs }) => configs.length > 0);
      return reached(scene, described);
    },
  });
}

function alterConfigs(
  api: typeof apis.AlterConfigs | typeof apis.IncrementalAlterConfigs,
  type: ConfigType,
  ofCluster: string,
): Case {
  const { resourcesOf, reached, ...rest } = configCase(type, 'ALTER_CONFIGS', ofCluster);
  return caseOf(api as typeof apis.AlterConfigs, {
    ...rest,
    async run(scene, ask) {
      const { setting } = SETTINGS[type];
      const value = String(45_000 + scene.id);
      const configs = [{ name: setting, value }];
      const resources = resourcesOf(scene).map((resource) => ({ ...resource, configs }));
      await ask({ resources });
      const image = scene.services.image();
      const changed = resources.filter(
        ({ resourceName: name }) => image.configOf({ type, name }).get(setting) === value,
      );
      return reached(scene, changed);
    },
  });
}

const changeLogLevel: Case<typeof apis.IncrementalAlterConfigs>['run'] = async (scene, ask) => {
  const { levels } = scene.services.logger;
  levels.set('raft', 'warn');
  const configs = [{ name: 'org.apache.kafka.raft.KafkaRaftClient', value: 'ERROR' }];
  const resourceType = RESOURCE_TYPES.brokerLogger;
  await ask({ resources: [{ resourceType, resourceName: '1', configs }] });
  return bothIf(levels.get('raft') === 'error');
};

const STORED_TYPES = ['topic', 'group', 'broker', 'clientMetrics'] as const;

const CONFIG_CASES = [
  ...[...STORED_TYPES, 'brokerLogger' as const].map(describeConfigs),
  ...STORED_TYPES.flatMap((type) => [
    alterConfigs(apis.AlterConfigs, type, 'brokers and client metrics'),
    alterConfigs(apis.IncrementalAlterConfigs, type, 'brokers, loggers and client metrics'),
  ]),
  caseOf(apis.IncrementalAlterConfigs, {
    title: 'for the loggers of a broker',
    listener: 'broker',
    rules: { 'ALTER_CONFIGS on the cluster, for brokers, loggers and client metrics': NONE },
    run: changeLogLevel,
  }),
  caseOf(apis.IncrementalAlterConfigs, {
    title: 'for the loggers of a controller',
    listener: 'controller',
    rules: { 'CLUSTER_ACTION on the cluster, for loggers on the listener of a controller': NONE },
    run: changeLogLevel,
  }),
];

const tokenFor = (ownerPrincipalName: string) => ({
  ownerPrincipalType: 'User',
  ownerPrincipalName,
  maxLifetimeMs: -1n,
});

const DESCRIBES_TOKENS =
  'DESCRIBE on the delegation token or DESCRIBE_TOKENS on its owner, for tokens of other users';

const TOKEN_CASES = [
  caseOf(apis.CreateDelegationToken, {
    listener: 'broker',
    versions: [3, LATEST],
    rules: { 'CREATE_TOKENS on the user, if the token is for another user': OPEN },
    async run(scene, ask) {
      for (const user of scene.names('user')) await ask(tokenFor(user));
      const owners = [...scene.services.image().tokensById.values()].map(({ owner }) => owner);
      return scene.where('user', (name) => owners.includes(`User:${name}`));
    },
  }),
  ...[false, true].map((namesOwners) =>
    caseOf(apis.DescribeDelegationToken, {
      title: namesOwners ? 'for named owners' : 'for all owners',
      listener: 'broker',
      rules: {
        [DESCRIBES_TOKENS]: OPEN,
      },
      async run(scene, ask) {
        const users = scene.names('user');
        for (const user of users) await scene.admin.ask(apis.CreateDelegationToken, tokenFor(user));
        const owners = users.map((principalName) => ({ principalType: 'User', principalName }));
        const { tokens } = await ask({ owners: namesOwners ? owners : null });
        return scene.where('user', (name) => tokens.some((one) => one.principalName === name));
      },
    }),
  ),
];

export const ADMIN_CASES: readonly Case[] = [
  ...METADATA_CASES,
  ...TOPIC_CASES,
  ...CONFIG_CASES,
  ...TOKEN_CASES,
];
