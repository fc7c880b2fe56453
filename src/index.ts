/**
 * The public API of the npm package. `startBroker` and `startCluster` run ottla inside the caller's
 * process, and `connectBroker` gives the same test helpers for a broker that runs elsewhere.
 */

export { connectBroker } from './testing/connect-broker';
export type { RemoteBroker } from './testing/control/client';
export type {
  DeliveryHelpers,
  GuaranteeCheck,
  GuaranteeReport,
  Hold,
  HoldFilter,
  RebalanceOptions,
  Sink,
} from './testing/delivery/types';
export {
  type RunningBroker,
  startBroker,
} from './testing/embed/start-broker';
export {
  type RunningCluster,
  startCluster,
} from './testing/embed/start-cluster';
export type {
  ApiName,
  ExpectOptions,
  Explanation,
  Fault,
  FaultEvent,
  FaultHandle,
  Group,
  IdleOptions,
  JournalEntry,
  KafkaErrorName,
  Message,
  MessagePattern,
  MessagesOptions,
  NewMessage,
  ProduceOptions,
  SchemaOptions,
  TestHelpers,
  WaitForIdleOptions,
} from './testing/helpers/types';
export type {
  RunnerOptions,
  StartBrokerOptions,
  StartClusterOptions,
} from './testing/options/types';
export type { AdvanceTimeOptions, ResetOptions, Snapshot } from './testing/state/types';
export type { ClusterNode, TopicOptions } from './testing/types';
