/** What the helpers need from the nodes that they work on. `embed` implements it. */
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

/** A single broker is a cluster of one. */
export interface TestCluster {
  /** The real platform, which no kill, pause or `advanceTime` affects. */
  readonly platform: Platform;
  /** Undefined if the data is on disk. */
  readonly memory: MemoryAccount | undefined;
  readonly traffic: Traffic;
  readonly time: BrokerTime;
  readonly clients: LiveClients;
  readonly leftoverTopics: LeftoverTopics;
  /** The metadata at startup, with the topics of the option `topics`. */
  readonly initialMetadata: SavedMetadata;
  readonly nodes: readonly TestNode[];
  /** The brokers that are neither stopped nor paused. */
  readonly running: readonly TestableNode[];
  /** The same for all nodes, including those that are only controllers. */
  readonly runningQuorums: readonly TestableNode['quorum'][];
  readonly isStopped: boolean;
  /** Whether a node is stopped, paused or disconnected from another node. */
  readonly hasOutage: boolean;
  /** The link with the token. Undefined if the console is off. */
  readonly consoleUrl: string | undefined;
  /** Undefined without a schema registry. */
  readonly registryUrl: string | undefined;
  /** Undefined if the registry is an external one, or if there is none. */
  readonly ownRegistry: { deleteSubjects(): Promise<void> } | undefined;
  /** The methods of the control port, for the console. Undefined without that port. */
  controls: ((method: string, args: object) => Promise<unknown>) | undefined;
  /** What a node's `restart()` awaits once it accepts clients. Undefined without the helpers. */
  afterRestart: ((nodeId: number) => Promise<void>) | undefined;
  /** The cluster's own schema registry, in process, or else that of `ottla.registry.url`. */
  registry(): Send | undefined;
  /** Throws if the cluster has no such node. */
  node(nodeId: number): TestNode;
  /** Restarts, resumes and reconnects all nodes that need it. */
  repair(): Promise<void>;
  stop(): Promise<void>;
}

export interface TestNode extends ClusterNode {
  /** Undefined while the node is stopped. Each restart creates a new one. */
  readonly broker: TestableNode | undefined;
}

export interface SavedMetadata {
  readonly image: MetadataImage;
  /** The topics to restore. The image can have others. */
  readonly topics: readonly Topic[];
}
