/**
 * Everything that handlers may use besides their request. The broker module implements these
 * interfaces; tests implement only the ones that a handler needs.
 */
import type { BrokerEpoch, NodeId, ProducerEpoch, ProducerId, TopicPartition } from '../base/ids';
import type { MetadataImage } from '../metadata/image/image';
import type { Clock, Disk, Logger, Offload } from '../platform/platform';
import type { AnyApi, RequestDraft, RequestOf, ResponseDraft, ResponseOf } from '../protocol/api';
import type { Envelope } from '../protocol/apis/envelope';
import type { ErrorCode } from '../protocol/errors';
import type { QuorumRequest } from '../raft/core/messages';
import type { QuorumStatus } from '../raft/core/raft';
import type { ServedResponse } from '../raft/pending-requests';
import type { FetchSessionCache } from '../replication/fetch-session-cache';
import type { AppendOutcome, Partition } from '../replication/partition/partition';
import type { TxnMarkerEntry } from '../replication/partition/transaction-marker';
import type { Purgatory } from '../replication/purgatory';
import type { ReplicaManager } from '../replication/replica-manager';
import type { Authorizer } from '../security/authorizer/authorizer';
import type { Settings } from '../settings/settings';
import type { DeadLetters, Persister, SummaryReader } from '../share/persister';
import type { ClientObserver } from './client-observer';
import type { RequestContext } from './context';
import type { GroupCoordinator, ShareCoordinators, TransactionCoordinator } from './coordinators';
import type { Counters } from './counters';
import type { EncodedResponse } from './forwarding/encoded-response';
import type { LeniencyWarnings } from './leniency-warnings';
import type { ClientQuotas } from './quotas/client-quotas';
import type { EndOffsets, GroupStates } from './share/group-states';
import type { SharePartitionManager } from './share/share-partition-manager';
import type { ClientMetricsManager } from './telemetry/client-metrics-manager';

export interface Services {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly warnings: LeniencyWarnings;
  /** Runs long computations on another thread. */
  readonly offload: Offload;
  readonly disk: Pick<
    Disk,
    'space' | 'descriptorLimit' | 'syncDurations' | 'hasPageCache' | 'memory'
  >;
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly settings: Settings;
  /** Says why the listeners could not work with changed settings; undefined if they can. */
  readonly listeners: { problemOf(settings: Settings): string | undefined };
  /** Undefined while no client has a quota. */
  readonly quotas: ClientQuotas | undefined;
  /** Undefined if everyone may do everything. Handlers call `context.session.isAllowed`. */
  readonly authorizer: Authorizer | undefined;
  readonly counters: Counters;
  readonly observer: ClientObserver | undefined;
  readonly interceptor?: AppendInterceptor | undefined;
  /** Lets test helpers make a Produce write to another node. Use `resolveLeaderServices`. */
  readonly findLeaderServices?: (topic: string, index: number) => Services | undefined;
  /** The bytes of responses that wait in memory until their clients read them. */
  unsentBytes(): number;
  /** The current metadata image. */
  image(): MetadataImage;
  readonly controller: ControllerAccess;
  readonly forwardedRequests: ForwardedRequests;
  /** Undefined unless the node is a controller. */
  readonly heartbeats: BrokerHeartbeats | undefined;
  readonly quorum: QuorumAccess;
  readonly apiVersionManager: ApiVersionManager;

  // Only a broker has the following services. On another node, reading them fails an invariant.
  /** The partitions that have a replica on this node. */
  readonly replicas: ReplicaManager;
  readonly purgatory: Purgatory;
  readonly fetchSessions: FetchSessionCache;
  readonly producerIds: ProducerIdManager;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionServices;
  readonly clientMetrics: ClientMetricsManager;
  /** Reading it loads the code of share groups. */
  readonly share: ShareServices;
}

export interface ShareServices {
  readonly coordinator: ShareCoordinators;
  readonly groupStates: GroupStates;
  readonly endOffsets: EndOffsets;
  readonly persister: Persister;
  /** For admin requests. However large they are, no acknowledgement waits behind them. */
  readonly summaries: SummaryReader;
  readonly deadLetters: DeadLetters;
  readonly leader: SharePartitionManager;
}

/**
 * Sends requests to the active controller. It responds to a change as soon as all unfenced brokers
 * have applied it.
 */
export interface ControllerAccess {
  /** Handles the request on this node. NOT_CONTROLLER if another node is the active controller. */
  handleLocally<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: Pick<RequestContext, 'apiVersion' | 'clientId' | 'session'>,
  ): Promise<ResponseDraft<A>>;
  /**
   * Forwards a client's request unchanged to the active controller on any node. REQUEST_TIMED_OUT
   * if none responds within the timeout of the request. Pass the handler's `services`: if this node
   * is the active controller, it handles the request with them.
   */
  forward<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: RequestContext,
    services: Services,
  ): Promise<ResponseDraft<A> | EncodedResponse>;
  /** Like `forward`, for a request that this broker has created or changed for the client. */
  send<A extends AnyApi>(
    api: A,
    request: RequestDraft<A>,
    context: RequestContext,
    services: Services,
    apiVersion?: number,
  ): Promise<ResponseOf<A>>;
  /**
   * Sends a request of this node itself, not of a client. Use the purpose `client` for requests
   * that may take long, so that they do not delay others.
   */
  sendAsNode<A extends AnyApi>(
    api: A,
    request: RequestDraft<A>,
    purpose?: 'node' | 'client',
    apiVersion?: number,
  ): Promise<ResponseOf<A>>;
  /** The active controller, if this node knows it. */
  readonly leaderId: NodeId | undefined;
}

/** Handles requests that brokers forwarded to this node as the active controller. */
export interface ForwardedRequests {
  /** A request that this node forwarded to itself for the client in `context`. */
  handle<A extends AnyApi>(
    api: A,
    request: RequestOf<A>,
    context: RequestContext,
    services: Services,
    apiVersion?: number,
  ): Promise<ResponseDraft<A>>;
  /** A request from another broker. */
  handleEnvelope(
    envelope: RequestOf<typeof Envelope>,
    context: RequestContext,
    services: Services,
  ): Promise<ResponseDraft<typeof Envelope>>;
}

export interface BrokerHeartbeats {
  /** The controller has accepted a heartbeat. */
  onHeartbeat(broker: NodeId, epoch: BrokerEpoch, context: RequestContext): void;
}

/** This node's part in the metadata quorum. */
export interface QuorumAccess {
  /** Handles a request from another node or a tool. */
  request(request: QuorumRequest): Promise<ServedResponse>;
  /** Undefined unless this node is the quorum's leader. */
  status(): QuorumStatus | undefined;
  readonly kraftVersion: number;
}

export interface ProducerIdManager {
  /** A new producer id with epoch 0. A promise while the controller allocates a block of ids. */
  next(): NewProducer | Promise<NewProducer>;
  /** Resolves when an id is available. Undefined if one is available now. */
  ready(): Promise<void> | undefined;
}

export interface NewProducer {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
}

/** What ApiVersions reports. */
export interface ApiVersionManager {
  apis(listener: 'broker' | 'controller', isOldClient: boolean): readonly ApiVersionRange[];
  readonly supportedFeatures: readonly {
    readonly name: string;
    readonly minVersion: number;
    readonly maxVersion: number;
  }[];
}

export interface ApiVersionRange {
  readonly apiKey: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

export interface TransactionServices {
  readonly coordinator: TransactionCoordinator;
  readonly markers: TransactionMarkers;
  readonly verifier: TransactionVerifier;
}

export interface TransactionMarkers {
  /**
   * Writes a commit or abort marker to a partition that this node leads. Resolves when all in-sync
   * replicas have it, or with the error that prevented it. INVALID_TOPIC_EXCEPTION if transactions
   * cannot write to the topic.
   */
  write(marker: TxnMarkerEntry, partition: TopicPartition): Promise<ErrorCode>;
}

export interface TransactionalProducer {
  readonly transactionalId: string;
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
}

export interface TransactionVerifier {
  /**
   * Asks the transaction's coordinator, on any node, whether partitions belong to the producer's
   * open transaction (`verify`), or adds them to it (`add`, KIP-890). Resolves with the
   * coordinator's error code for each partition, in the same order: TRANSACTION_ABORTABLE if it
   * does not belong to the transaction, NETWORK_EXCEPTION if the coordinator did not respond. Never
   * rejects.
   */
  addOrVerify(
    how: 'add' | 'verify',
    producer: TransactionalProducer,
    partitions: readonly TopicPartition[],
  ): Promise<readonly ErrorCode[]>;
}

/** Lets test helpers change what Produce appends, also for requests without a connection. */
export interface AppendInterceptor {
  /** How many times `append` writes each record of the batch, which may be invalid. */
  countCopies(topic: string, batch: Buffer): number;
  /** Runs instead of `appendAsLeader`, unless it returns undefined. */
  append(partition: Partition, batch: Buffer, isAllAcks: boolean): AppendOutcome | undefined;
}
