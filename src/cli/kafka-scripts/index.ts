/**
 * Lists the scripts of Kafka and of its container images that ottla replaces. Every start of
 * `ottla` imports this file, so a tool is loaded with `require` only when it runs.
 */
import type { ToolLoaders } from './tool';

const loadUtilityBelt = (): typeof import('./utility-belt') => require('./utility-belt');
const loadZooKeeper = (): typeof import('./zookeeper') => require('./zookeeper');

export const KAFKA_TOOLS: ToolLoaders = {
  'kafka-acls': () => (require('./acls') as typeof import('./acls')).ACLS,
  'kafka-configs': () => (require('./configs') as typeof import('./configs')).CONFIGS,
  'kafka-consumer-groups': () =>
    (require('./groups/consumer') as typeof import('./groups/consumer')).CONSUMER_GROUPS,
  'kafka-share-groups': () =>
    (require('./groups/share') as typeof import('./groups/share')).SHARE_GROUPS,
  'kafka-streams-groups': () =>
    (require('./groups/streams') as typeof import('./groups/streams')).STREAMS_GROUPS,
  'kafka-features': () => (require('./features') as typeof import('./features')).FEATURE_TOOL,
  'kafka-storage': () => (require('./storage') as typeof import('./storage')).STORAGE,
  'kafka-cluster': () => (require('./cluster') as typeof import('./cluster')).CLUSTER,
  'kafka-topics': () => (require('./topics') as typeof import('./topics')).TOPICS,
  'kafka-broker-api-versions': () =>
    (require('./api-versions') as typeof import('./api-versions')).API_VERSIONS,
  'kafka-console-producer': () =>
    (require('./console/producer') as typeof import('./console/producer')).PRODUCER,
  'kafka-console-consumer': () =>
    (require('./console/consumer') as typeof import('./console/consumer')).CONSUMER,
  'kafka-console-share-consumer': () =>
    (require('./console/share-consumer') as typeof import('./console/share-consumer'))
      .SHARE_CONSUMER,
  'kafka-get-offsets': () =>
    (require('./get-offsets') as typeof import('./get-offsets')).GET_OFFSETS,
  'kafka-metadata-quorum': () => (require('./cluster') as typeof import('./cluster')).QUORUM,
  'kafka-run-class': () =>
    (require('./run-class') as typeof import('./run-class')).createRunClassTool(KAFKA_TOOLS),
  cub: () => loadUtilityBelt().UTILITY_BELT,
  dub: () => loadUtilityBelt().UTILITY_BELT,
  ub: () => loadUtilityBelt().UTILITY_BELT,
  rpk: () => (require('./rpk') as typeof import('./rpk')).RPK,
  'zookeeper-server-start': () => loadZooKeeper().SERVER_START,
  'zookeeper-shell': () => loadZooKeeper().ZOOKEEPER_SHELL,
  zkCli: () => loadZooKeeper().ZK_CLI,
  zkServer: () => loadZooKeeper().ZK_SERVER,
};
