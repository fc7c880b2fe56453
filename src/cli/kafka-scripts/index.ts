/** Kafka's scripts, and those of its images, by name. A tool is loaded only when it runs. */
import type { Tool } from './tool';

const utilityBelt = () =>
  (require('./utility-belt') as typeof import('./utility-belt')).UTILITY_BELT;

export const KAFKA_TOOLS: Readonly<Record<string, () => Tool>> = {
  'kafka-acls': () => (require('./acls') as typeof import('./acls')).ACLS,
  'kafka-configs': () => (require('./configs') as typeof import('./configs')).CONFIGS,
  'kafka-consumer-groups': () => (require('./groups') as typeof import('./groups')).GROUPS,
  'kafka-share-groups': () =>
    (require('./share-groups') as typeof import('./share-groups')).SHARE_GROUPS,
  'kafka-streams-groups': () =>
    (require('./streams-groups') as typeof import('./streams-groups')).STREAMS_GROUPS,
  'kafka-features': () => (require('./features') as typeof import('./features')).FEATURE_TOOL,
  'kafka-storage': () => (require('./storage') as typeof import('./storage')).STORAGE,
  'kafka-cluster': () => (require('./cluster') as typeof import('./cluster')).CLUSTER,
  'kafka-topics': () => (require('./topics') as typeof import('./topics')).TOPICS,
  'kafka-broker-api-versions': () =>
    (require('./api-versions') as typeof import('./api-versions')).API_VERSIONS,
  'kafka-console-producer': () =>
    (require('./console-producer') as typeof import('./console-producer')).PRODUCER,
  'kafka-console-consumer': () =>
    (require('./console-consumer') as typeof import('./console-consumer')).CONSUMER,
  'kafka-console-share-consumer': () =>
    (require('./console-share-consumer') as typeof import('./console-share-consumer'))
      .SHARE_CONSUMER,
  'kafka-get-offsets': () =>
    (require('./get-offsets') as typeof import('./get-offsets')).GET_OFFSETS,
  'kafka-metadata-quorum': () => (require('./cluster') as typeof import('./cluster')).QUORUM,
  'kafka-run-class': () =>
    (require('./run-class') as typeof import('./run-class')).runClass(KAFKA_TOOLS),
  cub: utilityBelt,
  dub: utilityBelt,
  ub: utilityBelt,
  rpk: () => (require('./rpk') as typeof import('./rpk')).RPK,
  'zookeeper-server-start': () => zookeeper().SERVER_START,
  'zookeeper-shell': () => zookeeper().shell(false),
  zkCli: () => zookeeper().shell(true),
  zkServer: () => zookeeper().ZK_SERVER,
};

const zookeeper = (): typeof import('./zookeeper') => require('./zookeeper');
