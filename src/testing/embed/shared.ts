/** What `startBroker` and `startCluster` have in common. */
import { workerFile } from '../../broker/worker-file';
import { openLogFile } from '../../platform/logging/log-file';
import { nodePlatform } from '../../platform/node';
import type { BrokerOptions } from '../options/types';
import type { ClientSecurity, TopicOptions } from '../types';
import type { WithHelpers } from '../with-helpers';

export interface Running extends WithHelpers {
  /** `host:port` of every broker, running or not: the `brokers` option of KafkaJS. */
  readonly brokers: string[];
  /** The same as one string: the `bootstrap.servers` option of other clients. */
  readonly bootstrapServers: string;
  /** What clients need to connect. */
  readonly security: ClientSecurity;
  /** The id that clients see in the cluster's metadata. */
  readonly clusterId: string;
  /** Rejects if a node stops because of a bug, or a full or broken disk. Never resolves. */
  readonly failed: Promise<never>;
  /** Creates topics. A string like `orders:6` includes the number of partitions. */
  createTopics(topics: readonly (string | TopicOptions)[]): Promise<void>;
}

export const clusterOptionsFor = ({ dataDir, logLevel }: BrokerOptions) => ({
  isInMemory: dataDir === undefined,
  printsWarnings: logLevel === undefined,
});

export const platformFor = ({ logLevel, logFile, onLog }: BrokerOptions) =>
  nodePlatform({
    level: logLevel ?? (logFile === undefined ? 'silent' : 'info'),
    onLog: logFile === undefined ? onLog : openLogFile(logFile),
    workerFile,
    keepsProcessAlive: false,
  });
