/**
 * What the test helpers need from the nodes that they work on. `embed/` implements these
 * interfaces, so that the helpers do not depend on how nodes are started.
 */
import type { NodeId } from '../base/ids';
import type { TestableNode } from '../broker/testable-node';
import type { MetadataImage } from '../metadata/image/image';
import type { Topic } from '../metadata/image/topics';
import type { MemoryAccount } from '../platform/disk/memory-account';
import type { Platform } from '../platform/platform';
import type { Send } from '../tools/schemas/client';
import type { LeftoverTopics } from './clients/leftover-topics';
import type { LiveClients } from './clients/live-clients';
import type { BrokerTime } from './state/broker-time';
import type { Traffic } from './traffic/traffic';
import type { ClusterNode } from './types';

/** The election of a partition's preferred leader during a reset. */
export interface ResetElection {
  readonly formerLeader: NodeId;
  /** The leader epoch that the election has begun. */
  readonly leaderEpoch: number;
}

/** The nodes in this process, and the state that they share. A single broker is a cluster too. */
export interface TestCluster {
  /** The real platform, which no kill, pause or `advanceTime` affects. */
  readonly platform: Platform;
  /** Counts the bytes that the nodes store in memory. Undefined if the data is on disk. */
  readonly memory: MemoryAccount | undefined;
  /** Intercepts the requests of clients, for the journal and for faults. */
  readonly traffic: Traffic;
  /** The time of the brokers, which `advanceTime` moves. */
  readonly time: BrokerTime;
  /** Keeps connected clients working through a reset. */
  readonly clients: LiveClients;
  /** The topics that a reset could not delete, because a consumer was still reading them. */
  readonly leftoverTopics: LeftoverTopics;
  /** By `toPartitionKey`, the order of the replicas before the first `moveLeader()`. */
  readonly replicasBeforeMove: Map<string, readonly NodeId[]>;
  /** By `toPartitionKey`, the last election with which a reset has moved the leadership back. */
  readonly resetElections: Map<string, ResetElection>;
  /** The metadata at startup, with the topics of the option `topics`. */
  readonly initialMetadata: SavedMetadata;
  /** All nodes, whether they are running or not. */
  readonly nodes: readonly NodeHandle[];
  /** The brokers that are neither stopped nor paused. */
  readonly runningBrokers: readonly TestableNode[];
  /** The running brokers, without those that lack metadata because `partition` cut them off. */
  readonly connectedBrokers: readonly TestableNode[];
  /** The Raft state of each running node, including those that are only controllers. */
  readonly runningQuorums: readonly TestableNode['quorum'][];
  /** Whether `stop` has been called. */
  readonly isStopped: boolean;
  /** Whether a node is stopped, paused or disconnected from another node. */
  readonly hasOutage: boolean;
  /** The link to the web console, with its token. Undefined if the console is off. */
  readonly consoleUrl: string | undefined;
  /** The URL of the schema registry, if there is one. */
  readonly registryUrl: string | undefined;
  /** The cluster's own schema registry. Undefined if it uses an external one, or none. */
  readonly ownRegistry: { deleteSubjects(): Promise<void> } | undefined;
  /** Lets the console call a method of the control API. Undefined until the control port opens. */
  callControlMethod: ((method: string, args: object) => Promise<unknown>) | undefined;
  /** What a node's `restart()` awaits once it accepts clients. The helpers of a cluster set it. */
  afterRestart: ((nodeId: NodeId) => Promise<void>) | undefined;
  /**
   * Returns a function that sends requests to the cluster's own schema registry, or else to that of
   * `ottla.registry.url`. Returns undefined if there is neither.
   */
  getRegistrySender(): Send | undefined;
  /** Returns the node with this id, and throws if there is none. */
  node(nodeId: NodeId): NodeHandle;
  /** Restarts, resumes and reconnects all nodes that need it. */
  repair(): Promise<void>;
  /** Stops all nodes for good. */
  stop(): Promise<void>;
}

/** Stands for a node across its restarts, and gives access to its internals. */
export interface NodeHandle extends ClusterNode {
  /** The current instance, even if it is only a controller. Undefined while the node is stopped. */
  readonly broker: TestableNode | undefined;
}

/** The metadata to which a reset or a restore returns. */
export interface SavedMetadata {
  readonly image: MetadataImage;
  /** The topics to restore. The image can have others. */
  readonly topics: readonly Topic[];
}
