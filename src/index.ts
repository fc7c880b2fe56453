/** The API of the package: starts a broker or a cluster inside the caller's process. */

export { connectBroker } from './embed/connect-broker';
export type { RemoteBroker } from './embed/control/client';
export type { ClusterNode } from './embed/embedded-node';
export type {
  Fault,
  FaultEvent,
  FaultHandle,
  Group,
  JournalEntry,
  Message,
  NewMessage,
  TestHelpers,
} from './embed/helpers/types';
export {
  type RunnerOptions,
  type RunningBroker,
  type StartBrokerOptions,
  startBroker,
} from './embed/start-broker';
export {
  type RunningCluster,
  type StartClusterOptions,
  startCluster,
} from './embed/start-cluster';
export type { AdvanceTimeOptions, Snapshot } from './embed/state/types';
export type { TopicOptions } from './embed/topics';
