/** What differs between brokers and controllers. Apache Kafka 4.4 behaves in the same way. */
import { ZERO_UUID } from '../../src/base/ids';
import {
  ApiVersions,
  DeleteTopics,
  DescribeCluster,
  IncrementalAlterConfigs,
  Metadata,
  UnregisterController,
  UpdateFeatures,
} from '../../src/protocol/apis';
import { errorName } from '../../src/protocol/errors';
import { BrokerCluster, CONTROLLER_PORT } from '../support/broker-cluster';

const ROLES = ['controller', 'broker', 'broker'] as const;
const [CONTROLLER, BROKER] = [1, 2];
const SOFTWARE = { clientSoftwareName: 'test', clientSoftwareVersion: '1' };
const topics = [{ name: 't', topicId: ZERO_UUID }];

test.each([
  [{}, 5, 2],
  [{ 'num.partitions': '3' }, 3, 2],
  [{ 'default.replication.factor': '1' }, 5, 1],
  [{ 'num.partitions': '1', 'default.replication.factor': '1' }, 1, 1],
])(
  'an automatically created topic gets the defaults of the controller, unless the broker sets %j',
  async (ofBroker, partitionCount, replicaCount) => {
    const ofController = { 'num.partitions': '5', 'default.replication.factor': '2' };
    const settingsOfNodes = { [CONTROLLER]: ofController, [BROKER]: ofBroker };
    const cluster = await BrokerCluster.start({ roles: ROLES, settingsOfNodes });
    await cluster.ask(BROKER, Metadata, { topics, allowAutoTopicCreation: true });
    const response = await cluster.ask(BROKER, Metadata, { topics });
    const replicaCounts = response.topics[0]?.partitions.map((each) => each.replicaNodes.length);
    expect(replicaCounts).toEqual(Array(partitionCount).fill(replicaCount));
  },
);

test.each([
  [CONTROLLER, 'TOPIC_DELETION_DISABLED'],
  [BROKER, 'NONE'],
])('only delete.topic.enable of the controller counts: off on node %d', async (id, error) => {
  const settingsOfNodes = { [id]: { 'delete.topic.enable': 'false' } };
  const cluster = await BrokerCluster.start({ roles: ROLES, settingsOfNodes });
  await cluster.ask(BROKER, Metadata, { topics, allowAutoTopicCreation: true });
  const { responses } = await cluster.ask(BROKER, DeleteTopics, { topics, timeoutMs: 1_000 });
  expect(responses.map(({ errorCode }) => errorName(errorCode))).toEqual([error]);
});

test.each([
  [true, 1],
  [false, undefined],
])('brokers and controllers report the same features (dynamic: %s)', async (isDynamic, level) => {
  const cluster = await BrokerCluster.start({ roles: ROLES, isDynamic });
  const ofBroker = await cluster.ask(BROKER, ApiVersions, SOFTWARE);
  const ofController = await cluster.ask(CONTROLLER, ApiVersions, SOFTWARE, CONTROLLER_PORT);
  expect(ofController.supportedFeatures).toEqual(ofBroker.supportedFeatures);
  expect(ofController.finalizedFeatures).toEqual(ofBroker.finalizedFeatures);
  const kraft = ofController.finalizedFeatures.find(({ name }) => name === 'kraft.version');
  expect(kraft?.maxVersionLevel).toBe(level);
});

test('only brokers tell a client that expects another node to rebootstrap', async () => {
  const cluster = await BrokerCluster.start({ roles: ROLES });
  const request = { ...SOFTWARE, clusterId: 'other', nodeId: 9 };
  const ofBroker = await cluster.ask(BROKER, ApiVersions, request);
  const ofController = await cluster.ask(CONTROLLER, ApiVersions, request, CONTROLLER_PORT);
  expect(errorName(ofBroker.errorCode)).toBe('REBOOTSTRAP_REQUIRED');
  expect(errorName(ofController.errorCode)).toBe('NONE');
});

test.each([
  ['3.6', 'UNSUPPORTED_VERSION'],
  ['3.7', 'NONE'],
])(
  'DescribeCluster on a controller with metadata.version %s: %s',
  async (releaseVersion, error) => {
    const cluster = await BrokerCluster.start({ roles: ROLES, releaseVersion });
    const request = { includeClusterAuthorizedOperations: false, endpointType: 2 };
    const { errorCode } = await cluster.ask(CONTROLLER, DescribeCluster, request, CONTROLLER_PORT);
    expect(errorName(errorCode)).toBe(error);
  },
);

describe('with three controllers', () => {
  const roles = ['controller', 'controller', 'controller', 'broker'] as const;
  const broker = 4;

  test('the active one does not unregister itself, but it unregisters a stopped one', async () => {
    const cluster = await BrokerCluster.start({ roles });
    const registered = () => [...cluster.broker(broker).quorum.metadata.image.controllers.keys()];
    await cluster.until(() => registered().length === 3);
    const active = cluster.activeController.nodeId;
    const unregister = async (controllerId: number, id: number, port?: number) =>
      errorName((await cluster.ask(id, UnregisterController, { controllerId }, port)).errorCode);
    expect(await unregister(active, broker)).toBe('INVALID_REQUEST');
    expect(await unregister(active, active, CONTROLLER_PORT)).toBe('INVALID_REQUEST');
    expect(registered()).toContain(active);
    const other = (active % 3) + 1;
    await cluster.stop(other);
    expect(await unregister(other, broker)).toBe('NONE');
    expect(registered()).not.toContain(other);
  });

  test('they register when metadata.version is raised to 3.7', async () => {
    const cluster = await BrokerCluster.start({ roles, releaseVersion: '3.6' });
    const featureUpdates = [{ feature: 'metadata.version', maxVersionLevel: 15, upgradeType: 1 }];
    await cluster.ask(broker, UpdateFeatures, { featureUpdates });
    await cluster.until(() => cluster.broker(broker).quorum.metadata.image.controllers.size === 3);
    const rejections = cluster.lines.filter(({ event }) => /registration was rejected/.test(event));
    expect(rejections.filter(({ nodeId }) => nodeId !== broker)).toEqual([]);
  });

  test('each voter can get settings, also before controllers register', async () => {
    const cluster = await BrokerCluster.start({ roles, releaseVersion: '3.6' });
    const configs = [{ name: 'max.connections', configOperation: 0, value: '100' }];
    const resources = ['1', '2', '3', '9'].map((resourceName) => ({
      resourceType: 4,
      resourceName,
      configs,
    }));
    const { responses } = await cluster.ask(
      cluster.activeController.nodeId,
      IncrementalAlterConfigs,
      { resources, validateOnly: false },
      CONTROLLER_PORT,
    );
    const errors = responses.map(({ errorCode }) => errorName(errorCode));
    expect(errors).toEqual(['NONE', 'NONE', 'NONE', 'BROKER_ID_NOT_REGISTERED']);
  });
});

test.each([
  'replicas',
  'purgatory',
  'fetchSessions',
  'producerIds',
  'groups',
  'transactions',
  'clientMetrics',
] as const)('code that reads the service %s on a controller fails at once', async (name) => {
  const cluster = await BrokerCluster.start({ roles: ROLES });
  expect(cluster.broker(BROKER).services[name]).toBeDefined();
  expect(() => cluster.broker(CONTROLLER).services[name]).toThrow('only a broker has');
});
