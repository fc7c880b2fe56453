/** What `startBroker` and `startCluster` share: most of their result, and the way they log. */
import { workerFile } from '../../broker/worker-file';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import type { Platform } from '../../platform/platform';
import type { BrokerOptions } from '../options/types';
import type { ClientSecurity, TopicOptions } from '../types';
import type { WithHelpers } from '../with-helpers';
import type { ClusterOptions } from './embedded-cluster';

/** The log directory of a node whose disk is in memory. It does not exist on the real disk. */
export const IN_MEMORY_DATA_DIR = '/ottla';

/** The members that a running broker and a running cluster both have. */
export interface Running extends WithHelpers {
  /** `host:port` of every broker, running or not: the `brokers` option of KafkaJS. */
  readonly brokers: string[];
  /** The `brokers`, joined with commas: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  /** The passwords and the certificate that clients need with the options `users` and `tls`. */
  readonly security: ClientSecurity;
  /** The id that clients see in the cluster's metadata. */
  readonly clusterId: string;
  /** Rejects if a node stops because of a bug, or a full or broken disk. Never resolves. */
  readonly failed: Promise<never>;
  /**
   * Creates topics. A string like `orders:6` includes the number of partitions.
   *
   * @example
   * await broker.createTopics(['refunds:6', { topic: 'audit', ifNotExists: true }]);
   */
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
}

/** Decides where the cluster keeps its data, and where it warns about the memory limit. */
export function toClusterOptions({ dataDir, logLevel }: BrokerOptions): ClusterOptions {
  return { isInMemory: dataDir === undefined, printsWarnings: logLevel === undefined };
}

/**
 * Creates the platform for nodes inside the user's process. It logs nothing unless the options ask
 * for it, and a forgotten `stop()` does not keep the process running.
 */
export function createPlatform({ logLevel, logFile, onLog }: BrokerOptions): Platform {
  const defaultLevel = logFile === undefined ? 'silent' : 'info';
  return nodePlatform({
    level: logLevel ?? defaultLevel,
    onLog: logFile === undefined ? onLog : openLogFile(logFile),
    workerFile,
    keepsProcessAlive: false,
  });
}
