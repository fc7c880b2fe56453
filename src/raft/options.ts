/** The options of a `RaftClient`. */
import type { NodeId } from '../base/ids';
import type { Platform } from '../platform/platform';
import type { LogDir } from '../storage/log-dir/log-dir';
import type { InboundResponse, OutboundRequest } from './core/messages';
import type { Destination, Endpoint } from './core/voter-set';
import type { RaftListener, RecordSerde } from './listener';

/** Kafka's `controller.quorum.*` and `metadata.*` settings, in milliseconds and bytes. */
export interface QuorumSettings {
  readonly electionTimeoutMs: number;
  readonly electionBackoffMaxMs: number;
  readonly fetchTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  readonly fetchMaxBytes: number;
  readonly fetchSnapshotMaxBytes: number;
  readonly autoJoinIsEnabled: boolean;
  readonly logSegmentBytes: number;
  readonly logSegmentMs: number;
  readonly maxRecordBytesBetweenSnapshots: number;
  readonly maxSnapshotIntervalMs: number;
  readonly maxRetentionBytes: number;
  readonly maxRetentionMs: number;
}

/** Sends requests to other nodes. `send` rejects if there is no response. */
export interface NetworkChannel {
  send(to: Destination, request: OutboundRequest): Promise<InboundResponse>;
  close(): void;
}

export interface RaftClientOptions<R> {
  readonly platform: Pick<Platform, 'clock' | 'random' | 'disk' | 'log'>;
  /** The log directory `metadata.log.dir`, formatted and locked. */
  readonly dir: LogDir;
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** `process.roles` contains controller: this node can become a voter. */
  readonly isController: boolean;
  /** The first of `controller.listener.names`. The voters use it among themselves. */
  readonly listenerName: string;
  /** The advertised controller listeners of this node; empty on a node that is only a broker. */
  readonly endpoints: readonly Endpoint[];
  /** `controller.quorum.voters`. Empty for a dynamic quorum. */
  readonly staticVoters: readonly Destination[];
  /** `controller.quorum.bootstrap.servers`. If empty, the static voters are used instead. */
  readonly bootstrapServers: readonly { readonly host: string; readonly port: number }[];
  readonly settings: QuorumSettings;
  readonly serde: RecordSerde<R>;
  readonly listener: RaftListener<R>;
  /** Undefined if this node is the only voter. */
  readonly transport: NetworkChannel | undefined;
  /** The owner calls `RaftClient.applied`. Default: false. */
  readonly reportsAppliedOffset?: boolean;
}
